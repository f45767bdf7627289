// The extension point of Ingress for automatic certificates: what their issuer adds to the proxy's table.
import type { Challenges } from './challenges.ts'
import type { HostWorld } from './hosts/all-claims.ts'
import type { HostClaims } from './hosts/claims.ts'

/** What decides who gets certificates. */
export interface AcmeWorld extends Omit<HostWorld, 'httpRoutes' | 'otherRoutes'> {
  readonly claims: HostClaims
}

/** A certificate in a Secret whose name Shoal has chosen. */
export interface DefaultCertificate {
  readonly hosts: readonly string[]
  /** `namespace/name` of the oldest Ingress with its host. */
  readonly ingress: string
  /** The Secret's name, in the same namespace. */
  readonly secret: string
  /** PEM. */
  readonly certificate: string
  readonly key: string
}

/** The challenges that the proxy answers, and the certificates that no Ingress names. */
export interface AcmeServing {
  /** Undefined if the cluster has no account. */
  readonly challenges: Challenges | undefined
  /** To be shown as if their Ingresses named them. They outlast the account. */
  readonly certificates: readonly DefaultCertificate[]
  /** The hosts that have a certificate of Shoal's, in whichever Secret: HTTP can be redirected to HTTPS for them. */
  readonly secured: ReadonlySet<string>
  /** The hosts that Shoal orders for and has no certificate for yet: these must not be redirected. */
  readonly pending: ReadonlySet<string>
}
