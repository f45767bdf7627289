// Named limits of identity: life times of certificates and invitations, and sizes of what strangers may send us.
// What happens at each limit stands beside it; nothing here depends on the size of the cluster.

/** The end of a certificate that has none (RFC 5280, 4.1.2.5). The CA's has none: it ends when the keys are rotated. */
export const neverMs = Date.UTC(9999, 11, 31, 23, 59, 59)

/** The start of certificates that no clock is to take for not valid yet. */
export const alwaysMs = 0

/** A CA certificate that ends sooner is replaced. Kubeconfigs that know only this one end within a year, so none outlives it. */
export const caRenewDays = 2 * 365

/** Life of a peer's certificates. They renew while running, so this bounds only how long a stolen one serves. */
export const certificateLifeDays = 90

/** Life of the administrator's certificate in a kubeconfig; a new kubeconfig is one command away. */
export const adminLifeDays = 365

/** A command renews that certificate from this age on, and warns in its last days if it cannot. */
export const adminRenewAfterDays = 90
export const adminWarnDays = 30

/** Longest life of a service account's token; who asks for more gets this. Programs that never read theirs again live with it for a year. */
export const tokenMostSeconds = 365 * 24 * 3600

/** That of one that is bound to a Secret, and ends when somebody deletes that: 136 years. */
export const endlessSeconds = 2 ** 32

/**
 * The cluster's own certificates and tokens start this long before they are signed. What a machine whose clock is hours ahead signs must serve
 * at once on all others, or a wrong clock would take away more than the machine that has it. A start in the past gives
 * nobody anything: what was not signed yet cannot be shown.
 */
export const backdateMs = 24 * 3_600_000

/** The same for a CertificateSigningRequest, as in Kubernetes: clients plan their renewal by the start and the end. */
export const requestedBackdateMs = 5 * 60_000

/** A certificate is renewed after this share of its life at the earliest, at `renewLatestShare` at the latest. */
export const renewEarliestShare = 0.5
export const renewLatestShare = 0.8

/** An invitation carries at most this many addresses; the rest is left out. */
export const invitationMaxAddresses = 16

/** A node name is a DNS subdomain name (RFC 1123) of at most this length; longer ones are refused. */
export const nodeNameMaxChars = 253
