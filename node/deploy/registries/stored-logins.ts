// A project's registry logins in the cluster: one pull Secret for each registry. They belong to no revision, so a new
// password restarts nothing, and a rollback does not bring back an old one.
import type { Client } from '../../client/client.ts'
import { ifNotFound, isAlreadyExists } from '../../client/errors.ts'
import { secrets } from '../../client/resource-types.ts'
import { loginSecretName } from '../../images/model/lookup.ts'
import { type Login, loginIn, parseLogins } from './local-logins.ts'

/** A project's namespace. */
export interface LoginPlace {
  readonly client: Client
  readonly namespace: string
}

const loginLabel = 'shoal.dev/registry-login'
const field = '.dockerconfigjson'

/** The stored login for a registry, if there is one. Throws loginUnreadable. */
export async function readStoredLogin({ client, namespace }: LoginPlace, registry: string): Promise<Login | undefined> {
  const name = loginSecretName(registry)
  const secret = await client.resource(secrets).get(name, namespace).catch(ifNotFound(undefined))
  const text = Buffer.from(secret?.data?.[field] ?? '', 'base64').toString()
  return loginIn(parseLogins(text, `the Secret ${name}`, registry), registry)
}

/** Creates or replaces the login for a registry. */
export async function storeLogin({ client, namespace }: LoginPlace, registry: string, login: Login): Promise<void> {
  const api = client.resource(secrets)
  const secret = {
    metadata: { name: loginSecretName(registry), namespace, labels: { [loginLabel]: 'true' } },
    type: 'kubernetes.io/dockerconfigjson',
    data: { [field]: Buffer.from(JSON.stringify({ auths: { [registry]: login } })).toString('base64') },
  }
  try {
    await api.create(secret)
  } catch (error) {
    if (!isAlreadyExists(error)) throw error
    await api.update(secret)
  }
}

/** Deletes all logins of a project. */
export async function deleteLogins({ client, namespace }: LoginPlace): Promise<void> {
  const api = client.resource(secrets)
  const { items } = await api.list({ namespace, labelSelector: loginLabel })
  for (const { metadata } of items) await api.delete(metadata.name ?? '', namespace).catch(ifNotFound(undefined))
}
