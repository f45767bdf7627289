// What one machine may have of another's kubelet. A certificate is valid for months, and who belongs to the cluster may
// change any minute: so a certificate only says who asks, and the agreed table what he is now. Pure.
import { type PeerRole, type Standing, type StoredRole, storedRole } from '../../protocol/base/roles.ts'
import { isNodeCertificateOf, type CertificateNames } from './certificates.ts'

/** What a kubelet does for others, in the words of its server (node/kubelet/server/requests.ts). */
export type KubeletDeed =
  | 'containerLogs'
  | 'logHistory'
  | 'exec'
  | 'attach'
  | 'portForward'
  | 'pods'
  | 'runningPods'
  | 'healthz'
  | 'metrics'
  | 'containerMetrics'
  | 'healthMetrics'
  | 'probeMetrics'
  | 'resourceMetrics'
  | 'statsSummary'
  | 'statsPast'
  | 'ingressTraffic'
  | 'endpointOut'
  | 'loadImage'
  | 'sendImage'
  | 'sendImagePart'
  | 'heldImages'
  | 'keepImage'
  | 'sendPackage'
  | 'volumeContent'
  | 'dockerData'
  | 'volumeCopies'
  | 'command'

/** As what a machine belongs to the cluster. */
export type MachineKind = PeerRole

/** An entry of the agreed table. */
export interface Machine extends Standing {
  readonly peer: string
  readonly name: string
}

/** `own`: of what Pods of its Node name. A follower may what a full peer may, unless the row says otherwise. */
type Row = { readonly [kind in MachineKind]: boolean | 'own' } & { readonly follower?: boolean }

/** Every peer serves the API, and asks for users whom it has authorized. */
const forUsers: Row = { peer: true, witness: false, guest: false }

/** Each deed, and who may ask for it. Whoever is not in the agreed table may ask for nothing. */
const deeds: { readonly [deed in KubeletDeed]: Row } = {
  containerLogs: forUsers,
  logHistory: forUsers,
  exec: forUsers,
  attach: forUsers,
  portForward: forUsers,
  pods: forUsers,
  runningPods: forUsers,
  healthz: forUsers,
  metrics: forUsers,
  containerMetrics: forUsers,
  healthMetrics: forUsers,
  probeMetrics: forUsers,
  resourceMetrics: forUsers,
  statsSummary: forUsers,
  statsPast: forUsers,
  ingressTraffic: forUsers,
  // Before it ends a Pod it waits until nobody's rules lead there.
  endpointOut: { peer: true, witness: false, guest: true },
  loadImage: { peer: true, witness: false, guest: false },
  sendImage: { peer: true, witness: false, guest: 'own' },
  sendImagePart: { peer: true, witness: false, guest: 'own' },
  heldImages: { peer: true, witness: false, guest: false },
  keepImage: { peer: true, witness: false, guest: false },
  volumeContent: forUsers,
  dockerData: forUsers,
  // The holder keeps a guest to the repositories of its own volumes (node/copies/holding/guest-rights.ts).
  volumeCopies: { peer: true, witness: false, guest: true },
  // Every machine takes part in upgrades.
  sendPackage: { peer: true, witness: true, guest: true },
  // Not for full peers: their API servers show their certificates for users who may only use kubelets.
  command: { peer: false, witness: false, guest: false, follower: true },
}

const rightOf = (row: Row, role: StoredRole): boolean | 'own' =>
  role === 'follower' ? (row.follower ?? row.peer) : row[role]

/**
 * Why the holder of a certificate may not have this of a kubelet now; undefined if he may. The certificate's signature
 * was checked before. `isOwn`: whether what is asked for is named by a Pod of the asker's Node.
 */
export function refusedDeed(
  certificate: CertificateNames,
  deed: KubeletDeed,
  machines: readonly Machine[],
  isOwn: (node: string) => boolean,
): string | undefined {
  const machine = machines.find(({ name, peer }) => isNodeCertificateOf(certificate, name, peer))
  if (machine === undefined)
    return `the certificate of ${certificate.commonName} is of no machine that belongs to the cluster now`
  const role = storedRole(machine)
  const right = rightOf(deeds[deed], role)
  if (right === 'own' && !isOwn(machine.name))
    return `${machine.name} is a ${role}, which may only ask for what its own Pods need`
  return right === false ? `${machine.name} is a ${role}, which may not ask for this` : undefined
}
