// The feature level of each feature, oldest first. Each comment says what holds from that level on; level 1 brought
// sealed cluster keys and the levels themselves. See docs/internals/versions.md.
// A new level also raises `highestLevel` in node/peer/limits.ts, where released daemons look for it.

/** Nothing that a removed peer proposes is applied, and the results of its proposals are forgotten. */
export const forgettingLevel = 2

/** A proposal is applied only if its proposer has the right to it (`protocol/state/rights.ts`). */
export const rightsLevel = 3

/** A peer follows only recoveries that are proved: every build that may have made one signs it. */
export const provenLevel = 3

/** Certificates are signed for a joining peer only with proof that it asked for them. */
export const joinProofLevel = 3

/** The data key may change. Earlier builds decrypt Secrets with one key only. */
export const keyRotationLevel = 3

/** Machines may be guests. Earlier builds take them for peers, and would give them the state. */
export const guestLevel = 4

/** A cluster may have a tunnel and ranges of its own, and no member changes its own place in the tunnel. */
export const tunnelLevel = 5

/** All kinds of Gateway API 1.6 are served. Earlier builds would ignore a BackendTLSPolicy and send plain text. */
export const gatewayKindsLevel = 6

/** The cluster speaks Kubernetes 1.36 (`node/base/releases.ts`). */
export const kubernetes136Level = 7

/** Volumes may have copies. */
export const copiesLevel = 8

/** Peers tell each other of full disks. */
export const fullDiskLevel = 8

/** Every peer that may lead knows turns to reboot, and keeps upgrades apart from them. */
export const rebootsLevel = 8

/** The cluster has a time of its own (`protocol/time`), and the agreed time can be set back. */
export const timeLevel = 8

/** A cluster may be large: it has followers, entries travel along a tree, and leases are renewed in bulk. */
export const sizeLevel = 9

/** Stored settings may have any duration, such as `1h30m` or `1w`. Earlier builds read one number and one unit. */
export const durationsLevel = 10

/** Every member knows which Pods run without a lease, and keeps them running without a quorum. */
export const servingLevel = 10

/** Every member keeps a cluster passive during the rehearsal of a restore. */
export const rehearsalLevel = 11

/** Every node backs up and restores host folders, and leaves excluded files out. */
export const hostFoldersLevel = 11

/** Every member opens backups whose key was derived with little memory. */
export const lowMemoryKeysLevel = 11

/** Every member refuses revoked certificates, and the tokens that were revoked with a kubeconfig. */
export const revocationLevel = 12

/** Every member keeps a confined project within its grants. */
export const grantsLevel = 12

/** Every node that may announce the address of a dedicated Gateway serves it. */
export const dedicatedGatewaysLevel = 12

/** Every proxy identifies itself to a site check, and does not count it. */
export const siteChecksLevel = 12

/** Peers compare their histories before they take part in consensus with each other (`protocol/history`). */
export const historyLevel = 13

/** A remembered result names its command, and every transaction that writes takes a revision. */
export const exactResultsLevel = 13

/** The leader records which nodes are unhealthy (`protocol/health`), and a peer may get its lease through another. */
export const healthLevel = 13

/** Every peer that may run the backup schedule knows its time of day and its retention, and backs up on request. */
export const backupPolicyLevel = 13

/** Every member keeps a project's users within the `allow` that an administrator has fixed. */
export const fixedAllowLevel = 13

/** Every node backs up and restores the folder of a volume that was imported from k3s. */
export const importedVolumesLevel = 13

/** Services may share a load balancer address. Earlier builds would announce it once for each of them. */
export const sharedAddressesLevel = 13
