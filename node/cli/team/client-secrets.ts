// Stores and removes the secrets of the cluster's OpenID clients for `shoal oidc`.
import type { Client } from '../../client/client.ts'
import { ifNotFound } from '../../client/errors.ts'
import { secrets } from '../../client/resource-types.ts'
import { clientSecretKey, clientSecretsName } from '../../platform/openid/client-secrets.ts'
import { stringIn, stringsIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { settingsNamespace } from '../../objects/team/settings.ts'
import { badArgument } from '../errors.ts'
import { textOfFile } from './settings.ts'

/** The secret in a file. An empty file name gives an empty secret, which stands for a public client. */
export function readClientSecret(file: string): string {
  if (file === '') return ''
  const secret = textOfFile(file, 'the client secret').trim()
  if (/^.+$/.test(secret)) return secret
  throw badArgument.make({ argument: file, expected: 'a file with only the client secret, on one line' })
}

/** Stores the secret for a provider as /shoal/oidc lists it. An empty one removes the stored secret. */
export async function writeClientSecret(client: Client, provider: JsonObject, secret: string): Promise<void> {
  const api = client.resource(secrets)
  const key = clientSecretKey(stringIn(provider, 'issuer'), stringsIn(provider, 'audiences')[0] ?? '')
  const present = await api.get(clientSecretsName, settingsNamespace).catch(ifNotFound(undefined))
  const { [key]: _replaced, ...others } = present?.data ?? {}
  const data = secret === '' ? others : { ...others, [key]: Buffer.from(secret).toString('base64') }
  if (present === undefined)
    await api.create({ metadata: { name: clientSecretsName, namespace: settingsNamespace }, data })
  else await api.update({ ...present, data })
}

/** Removes the secrets of all clients. */
export async function removeClientSecrets(client: Client): Promise<void> {
  await client.resource(secrets).delete(clientSecretsName, settingsNamespace).catch(ifNotFound(undefined))
}
