// What a peer measures of OpenID providers, under the names of the reference. An issuer is named by `sha256:` and the
// digest of its URL.
import { gauge, histogram } from '../../base/metrics.ts'

export const tokenSeconds = histogram(
  'apiserver_authentication_jwt_authenticator_latency_seconds',
  'Time to judge a token of an OpenID provider; result is success or failure.',
  [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
  ['result', 'jwt_issuer_hash'],
)

export const keysFetchedSeconds = gauge(
  'apiserver_authentication_jwt_authenticator_jwks_fetch_last_timestamp_seconds',
  "When an OpenID provider's keys were last asked for, with success and with failure.",
  ['result', 'jwt_issuer_hash'],
)

export const keySetInfo = gauge(
  'apiserver_authentication_jwt_authenticator_jwks_fetch_last_key_set_info',
  'Always 1; hash is the digest of the keys that this peer has of an OpenID provider.',
  ['jwt_issuer_hash', 'hash'],
)
