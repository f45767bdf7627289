// Reads the secret of an OpenID client from this peer's copy of the state.
import type { Issuer } from '../../identity/model/authentication.ts'
import { clientSecretKey, clientSecretsName } from '../../platform/openid/client-secrets.ts'
import { stringIn } from '../../objects/access.ts'
import { decodeObject } from '../../objects/encoding.ts'
import { settingsNamespace } from '../../objects/team/settings.ts'
import type { StateReader } from '../../store/types.ts'

/** The secret of the cluster's client at this issuer; undefined for a public client. */
export function clientSecretOf(store: Pick<StateReader, 'get'>, { url, audiences }: Issuer): string | undefined {
  const stored = store.get(`/registry/core/secrets/${settingsNamespace}/${clientSecretsName}`)
  if (stored === undefined) return undefined
  const encoded = stringIn(decodeObject(stored.value, undefined, 0), 'data', clientSecretKey(url, audiences[0] ?? ''))
  return Buffer.from(encoded, 'base64').toString() || undefined
}
