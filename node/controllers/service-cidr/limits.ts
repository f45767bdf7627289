// How long the controllers of ServiceCIDRs wait.

/** A deleted ServiceCIDR stays so long at least: a peer that is behind may still give out one of its addresses. */
export const serviceCidrGraceMs = 10_000

/** How soon it is tried again to make the cluster's own ServiceCIDR while the kind is not served. */
export const newKindsLookMs = 10_000
