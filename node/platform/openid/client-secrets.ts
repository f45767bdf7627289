// Where the cluster stores the secrets of its OpenID clients: in one Secret in kube-system, with a key for each client.
import { hash } from 'node:crypto'

/** The name of the Secret. */
export const clientSecretsName = 'shoal-oidc-clients'

/** The key of a client's secret. It depends on the issuer, so a new provider is never sent the old one's secret. */
export const clientSecretKey = (issuer: string, clientId: string): string =>
  `v1.${hash('sha256', `${issuer} ${clientId}`)}`
