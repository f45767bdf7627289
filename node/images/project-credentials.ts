// The registry credentials with which a peer pulls on behalf of a project.
import type { Client } from '../client/client.ts'
import { ifNotFound } from '../client/errors.ts'
import { secrets, serviceAccounts } from '../client/resource-types.ts'
import { credentialsFor } from '../kubelet/images/credentials.ts'
import type { PullCredentials } from '../kubelet/images/pull-rights.ts'
import type { Secret } from '../objects/generated/core-v1.ts'
import { loginSecretName } from './model/lookup.ts'
import { registryOf } from '../objects/images/names.ts'

/** Where credentials come from. */
export interface CredentialSources {
  readonly client: Client
  readonly nodeCredentials: () => Promise<readonly Secret[]>
}

/** Those that a Pod of the project would get: its stored login or else those of its account, and the machine's. */
export async function projectCredentials(
  { client, nodeCredentials }: CredentialSources,
  namespace: string,
  image: string,
): Promise<readonly PullCredentials[]> {
  const read = (name: string): Promise<Secret | undefined> =>
    client.resource(secrets).get(name, namespace).catch(ifNotFound(undefined))
  const login = await read(loginSecretName(registryOf(image)))
  const account = await client.resource(serviceAccounts).get('default', namespace).catch(ifNotFound(undefined))
  const names = (account?.imagePullSecrets ?? []).flatMap(({ name }) => name || [])
  const own = login === undefined ? await Promise.all(names.map(read)) : [login]
  return credentialsFor(image, [...own.filter((secret) => secret !== undefined), ...(await nodeCredentials())])
}
