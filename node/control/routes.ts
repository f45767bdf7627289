// Declares every route of the control socket, for the daemon, the API server and the command alike: its request, its
// answer, who may call it, and what it destroys or reveals. Daemons and commands of different versions work together, so
// the names on the wire never change, and a field that is added to an answer is optional.
import { peerRole } from '../../protocol/base/roles.ts'
import {
  type BackupSource,
  type ChangesView,
  type ClusterStatus,
  type DaemonState,
  type DoctorReport,
  type DrainReport,
  type FillingVolume,
  type InvitationSummary,
  type MoveProgress,
  type OtherProcessor,
  passphraseHeader,
  type PathsReport,
  placeHeader,
  type RemovalView,
  type RestoreReport,
  type RotationView,
  type SavedReport,
  statePath,
  type UndoView,
  type UpgradeStatus,
} from '../base/control.ts'
import type { RecoveryPreview } from '../base/findings/recovery-preview.ts'
import type { OriginReport, PendingHost, PendingWorkload } from '../base/restoring/status.ts'
import type { DeletedVolumeStatus } from '../base/volume-status.ts'
import type { ClaimReport, ListedVolume, MovesReport, SetAsideSummary } from '../copies/api.ts'
import { policyRoutes } from './backups/declarations.ts'
import {
  encodedText,
  encodedTextsByName,
  field,
  flag,
  numeric,
  oneOf,
  optional,
  optionalNumber,
  optionalText,
  presenceFlag,
  queryFlag,
  type SentValues,
  strictBoolean,
  text,
  texts,
  textsByName,
  withDefault,
} from './fields.ts'
import { dockerRoutes } from './volumes/docker-declarations.ts'
import { historyRoutes } from './history/declarations.ts'
import { bytes, route, value } from './route.ts'

/** What the daemon answers when a token for the dashboard is asked for. */
export interface DashboardToken {
  readonly token: string
  readonly expires: string
  /** Base address of the asked peer's API. */
  readonly address: string
}

/** An upgrade whose package the cluster has accepted. */
export interface StartedUpgrade {
  readonly version: string
  /** How many get it. */
  readonly machines: number
  /** Peers of older builds do not say it. */
  readonly otherProcessors?: readonly OtherProcessor[]
}

/** Which peers have loaded an image archive. */
export interface LoadedImages {
  readonly loaded: readonly { readonly peer: string; readonly images: readonly string[] }[]
  readonly failed: readonly { readonly peer: string; readonly error: string }[]
}

/** What the check before a move has to tell the user. Older daemons make none. */
export interface MoveNotes {
  readonly notes?: readonly string[]
}

/** The other fields are the stored history, which `readHistory` of node/notify validates. */
type ProblemHistory = { readonly featureLevel?: number }

const daySeconds = 86_400

/** `check` changes nothing, `proceed` is repeated, and `cancel` reopens the node. `serving` is from the last answer. */
export const drainFields = { step: oneOf('check', 'proceed', 'cancel'), serving: optional(texts) }

/** One step of a drain. */
export type DrainRequest = SentValues<typeof drainFields>

/** Which changes are meant. `clockMs` is the caller's time, if `sinceMs` was counted back from it. */
const changeFields = {
  what: optionalText,
  namespace: optionalText,
  sinceMs: optionalNumber,
  clockMs: optionalNumber,
  until: optionalNumber,
}

const sealFields = { passphrase: optionalText, keys: flag }

/** Whoever has the cluster's keys, or chooses them, can sign any credential. */
const ifWithKeys = ({ keys }: { readonly keys: boolean }): string | undefined => (keys ? '--keys' : undefined)

const restoreRoute = (target: '/restore' | '/restore/v2') =>
  route('POST', target, {
    access: 'administrator',
    scope: 'cluster',
    query: {
      namespace: optionalText,
      selector: optionalText,
      trial: presenceFlag,
      change: presenceFlag,
      keys: presenceFlag,
      'without-secrets': presenceFlag,
      'without-volumes': presenceFlag,
      as: optionalText,
      'replace-data': presenceFlag,
      newest: presenceFlag,
      nodes: optionalText,
      rehearse: presenceFlag,
      'unless-alive': presenceFlag,
    },
    headers: { [passphraseHeader]: optional(encodedText), [placeHeader]: optional(encodedTextsByName) },
    needsOwner: ({ query }) => ifWithKeys(query),
    destroys: "with change, what was changed since the backup; with keys, the cluster's keys",
    answer: value<RestoreReport>(),
  })

/** All routes. */
export const controlRoutes = {
  // Membership of this node.
  state: route('GET', statePath, { access: 'reader', scope: 'node', answer: value<DaemonState>() }),
  init: route('POST', '/init', {
    access: 'socket',
    scope: 'node',
    body: {
      overlay: optionalText,
      podRange: optionalText,
      serviceRange: optionalText,
      nodePorts: optionalText,
      tunnelRange: optionalText,
    },
    answer: value<DaemonState>(),
  }),
  join: route('POST', '/join', {
    access: 'socket',
    scope: 'node',
    body: { invitation: text },
    answer: value<DaemonState>(),
  }),
  moveVolumesOff: route('POST', '/volumes/move-off', {
    access: 'socket',
    scope: 'node',
    body: { begins: flag },
    answer: value<MovesReport & MoveNotes>(),
  }),
  drain: route('POST', '/leave/drain', {
    access: 'socket',
    scope: 'node',
    body: drainFields,
    destroys: "the node's Pods",
    answer: value<DrainReport>(),
  }),
  leave: route('POST', '/leave', {
    access: 'socket',
    scope: 'node',
    body: { force: flag },
    destroys: "the node's membership; with force, access to its volumes",
  }),
  shutDown: route('POST', '/shutdown', { access: 'socket', scope: 'node', destroys: "the node's running containers" }),
  cancelShutdown: route('DELETE', '/shutdown', { access: 'socket', scope: 'node' }),

  // Status and troubleshooting.
  status: route('GET', '/status', { access: 'reader', scope: 'cluster', answer: value<ClusterStatus>() }),
  paths: route('GET', '/paths', {
    access: 'reader',
    scope: 'cluster',
    answer: value<{ readonly paths?: PathsReport | undefined }>(),
  }),
  doctor: route('GET', '/doctor', { access: 'reader', scope: 'cluster', answer: value<DoctorReport>() }),
  findings: route('GET', '/findings', { access: 'socket', scope: 'cluster', answer: value<DoctorReport>() }),
  readyNodes: route('GET', '/ready-nodes', {
    access: 'socket',
    scope: 'cluster',
    answer: value<{ readonly ready: readonly string[] }>(),
  }),
  problems: route('GET', '/problems', {
    access: 'administrator',
    scope: 'cluster',
    reveals: 'the problems of all namespaces',
    answer: value<ProblemHistory>(),
  }),
  testReceiver: route('POST', '/notify/test', {
    access: 'administrator',
    scope: 'cluster',
    body: { name: text },
    answer: value<{ readonly sender: string; readonly failure: string }>(),
  }),
  changes: route('POST', '/changes', {
    access: 'administrator',
    scope: 'cluster',
    body: { ...changeFields, all: flag },
    reveals: 'the changed fields of all objects except Secrets',
    answer: value<ChangesView>(),
  }),
  undo: route('POST', '/undo', {
    access: 'administrator',
    scope: 'cluster',
    body: { ...changeFields, force: flag, do: flag },
    destroys: 'the objects and fields that the changes created',
    answer: value<UndoView>(),
  }),

  // Credentials and trust.
  kubeconfig: route('GET', '/kubeconfig', {
    access: 'owner',
    scope: 'node',
    // A peer that is cut off would renew a certificate that the others have revoked.
    needsQuorum: true,
    // With `renew` the certificate keeps the caller's ID. A `transient` one is for one command of root, and has none.
    query: { server: optionalText, renew: queryFlag, transient: queryFlag },
    reveals: 'a new admin certificate',
    answer: value<string>(),
  }),
  dashboardToken: route('POST', '/dashboard-token', {
    access: 'owner',
    scope: 'cluster',
    body: { ttlSeconds: optional(numeric) },
    reveals: "an administrator's token",
    answer: value<DashboardToken>(),
  }),
  invitations: route('GET', '/tokens', {
    access: 'administrator',
    scope: 'cluster',
    answer: value<readonly InvitationSummary[]>(),
  }),
  invite: route('POST', '/tokens', {
    access: 'administrator',
    scope: 'cluster',
    body: { uses: withDefault(numeric, 1), ttlSeconds: withDefault(numeric, daySeconds), role: field(peerRole) },
    needsOwner: ({ body }) => (body.ttlSeconds <= daySeconds ? undefined : 'an invitation for more than a day'),
    reveals: 'a new invitation',
    answer: value<{ readonly invitation: string }>(),
  }),
  deleteInvitation: route('DELETE', '/tokens/*', {
    access: 'administrator',
    scope: 'cluster',
    destroys: 'the invitation',
  }),
  trustPeer: route('PUT', '/peers/*', {
    access: 'administrator',
    scope: 'cluster',
    body: { trusted: strictBoolean },
    destroys: 'the state and keys on a node that becomes a guest',
    reveals: 'the state and keys, to a guest that becomes trusted',
    answer: value<{ readonly follows?: boolean }>(),
  }),
  removePeer: route('DELETE', '/peers/*', {
    access: 'administrator',
    scope: 'cluster',
    query: { force: queryFlag, 'keep-keys': queryFlag },
    destroys: "the node's membership and the kubeconfigs that it issued",
    answer: value<Partial<RemovalView>>(),
  }),
  rotation: route('GET', '/keys/rotation', {
    access: 'administrator',
    scope: 'cluster',
    answer: value<RotationView>(),
  }),
  rotateKeys: route('POST', '/keys/rotation', {
    access: 'administrator',
    scope: 'cluster',
    destroys: 'tokens, sessions and invitations',
  }),

  // Recovery without a quorum.
  previewRecovery: route('GET', '/recovery', {
    access: 'administrator',
    scope: 'cluster',
    answer: value<RecoveryPreview>(),
  }),
  recover: route('POST', '/recovery', {
    access: 'owner',
    scope: 'cluster',
    body: { incarnation: numeric },
    destroys: 'the writes that only missing nodes have',
    answer: value<{ readonly chosen: string }>(),
  }),
  replaceLostKeys: route('POST', '/keys', {
    access: 'socket',
    scope: 'cluster',
    destroys: 'all kubeconfigs, tokens and invitations',
  }),
  rejoin: route('POST', '/rejoin', {
    access: 'socket',
    scope: 'node',
    destroys: 'the writes that the node accepted apart from the recovered cluster',
  }),
  ...historyRoutes,
  ...dockerRoutes,

  // Backups.
  backup: route('POST', '/backup', {
    access: 'administrator',
    scope: 'cluster',
    body: sealFields,
    needsOwner: ({ body }) => ifWithKeys(body),
    reveals: "all objects; with keys, the cluster's keys",
    answer: bytes,
  }),
  backupWithVolumes: route('POST', '/backup/volumes', {
    access: 'administrator',
    scope: 'cluster',
    body: { fields: textsByName, ...sealFields, selection: optional(textsByName) },
    needsOwner: ({ body }) => ifWithKeys(body),
    reveals: "all objects, volumes and images; with keys, the cluster's keys",
    answer: value<SavedReport>(),
  }),
  backupSources: route('POST', '/backup/sources', {
    access: 'administrator',
    scope: 'cluster',
    body: { selection: textsByName },
    reveals: 'the names and sizes of volumes and host folders',
    answer: value<readonly BackupSource[]>(),
  }),
  connectFolder: route('POST', '/backup/folder', {
    access: 'administrator',
    scope: 'cluster',
    query: { address: text },
    reveals: 'what a backup writes to that folder',
    answer: bytes,
  }),
  ...policyRoutes,
  restore: restoreRoute('/restore'),
  // For requests with a field that 0.2.0 would ignore. It does not know this path, and so changes nothing.
  restoreV2: restoreRoute('/restore/v2'),
  fillingVolumes: route('GET', '/restore/volumes', {
    access: 'administrator',
    scope: 'cluster',
    answer: value<readonly FillingVolume[]>(),
  }),
  pendingWorkloads: route('POST', '/restore/workloads', {
    access: 'administrator',
    scope: 'cluster',
    body: { keys: texts },
    answer: value<readonly PendingWorkload[]>(),
  }),
  pendingHosts: route('POST', '/restore/hosts', {
    access: 'administrator',
    scope: 'cluster',
    body: { hosts: texts, adopt: flag },
    destroys: "with adopt, another cluster's DNS records",
    answer: value<readonly PendingHost[]>(),
  }),
  rehearsal: route('GET', '/rehearsal', {
    access: 'administrator',
    scope: 'cluster',
    answer: value<{ readonly origin?: OriginReport | undefined }>(),
  }),
  promote: route('DELETE', '/rehearsal', {
    access: 'administrator',
    scope: 'cluster',
    destroys: 'the isolation of a rehearsal',
  }),

  // Volumes.
  volumes: route('GET', '/volumes', {
    access: 'reader',
    scope: 'cluster',
    answer: value<{ readonly volumes: readonly ListedVolume[]; readonly setAside?: readonly SetAsideSummary[] }>(),
  }),
  deletedVolumes: route('GET', '/volumes/deleted', {
    access: 'reader',
    scope: 'cluster',
    answer: value<{ readonly deleted: readonly DeletedVolumeStatus[] }>(),
  }),
  claim: route('GET', '/volumes/claim', {
    access: 'administrator',
    scope: 'cluster',
    query: { claim: text },
    reveals: 'the objects of the claim and its volumes',
    answer: value<ClaimReport>(),
  }),
  readVolume: route('GET', '/volumes/content', {
    access: 'administrator',
    scope: 'cluster',
    query: { claim: text },
    reveals: "the volume's data",
    answer: bytes,
  }),
  copyPassword: route('GET', '/volumes/copy-password', {
    access: 'administrator',
    scope: 'cluster',
    query: { repository: text },
    reveals: "the password of a volume's copies",
    answer: value<{ readonly password: string }>(),
  }),
  readCopy: route('GET', '/volumes/copy', {
    access: 'administrator',
    scope: 'cluster',
    query: { holder: text, path: text, start: optional(numeric), end: optional(numeric) },
    reveals: "the encrypted files of a volume's copies",
    answer: bytes,
  }),
  writeVolume: route('POST', '/volumes/content', {
    access: 'administrator',
    scope: 'cluster',
    query: { claim: text },
    destroys: "the volume's data, after three days",
    answer: value<{ readonly keptMs?: number }>(),
  }),
  revertVolume: route('POST', '/volumes/revert', {
    access: 'administrator',
    scope: 'cluster',
    query: { claim: text, steps: withDefault(numeric, 1) },
    destroys: "the volume's data, after three days",
    answer: value<{ readonly replacedMs: number }>(),
  }),
  replaceVolume: route('POST', '/volumes/replace', {
    access: 'administrator',
    scope: 'cluster',
    body: { claim: text, volume: text, source: text, peer: optionalText, check: texts },
    destroys: "the claim's Pods; its volume is set aside",
    answer: value<MoveNotes>(),
  }),
  cancelReplacement: route('POST', '/volumes/cancel', {
    access: 'administrator',
    scope: 'cluster',
    body: { claim: text },
    answer: value<{ readonly isCancelled: boolean }>(),
  }),
  abandonVolume: route('POST', '/volumes/abandon', {
    access: 'administrator',
    scope: 'cluster',
    body: { claim: text, force: flag },
    destroys: "the claim's data",
  }),
  discardVolume: route('POST', '/volumes/discard', {
    access: 'administrator',
    scope: 'cluster',
    body: { volume: text },
    destroys: 'a volume that is set aside, and its copies',
  }),
  purgeVolumes: route('POST', '/volumes/purge', {
    access: 'administrator',
    scope: 'cluster',
    body: { peer: text, keys: texts },
    destroys: 'the kept data of deleted volumes',
  }),

  // Images, the network and upgrades.
  loadImage: route('POST', '/images', { access: 'administrator', scope: 'cluster', answer: value<LoadedImages>() }),
  namedImages: route('GET', '/images/named', {
    access: 'socket',
    scope: 'cluster',
    answer: value<{ readonly images: readonly string[]; readonly isCurrent: boolean }>(),
  }),
  switchOverlay: route('POST', '/overlay', {
    access: 'administrator',
    scope: 'cluster',
    body: { to: oneOf('wireguard', 'vxlan'), range: text, passedOver: texts },
    answer: value<MoveProgress>(),
  }),
  upgradeStatus: route('GET', '/upgrade', {
    access: 'reader',
    scope: 'cluster',
    answer: value<{ readonly upgrade?: UpgradeStatus | undefined }>(),
  }),
  checkUpgrade: route('GET', '/upgrade/may', {
    access: 'administrator',
    scope: 'cluster',
    answer: value<{ readonly machines: number; readonly processors?: readonly string[] }>(),
  }),
  upgrade: route('POST', '/upgrade', { access: 'administrator', scope: 'cluster', answer: value<StartedUpgrade>() }),
  abortUpgrade: route('POST', '/upgrade/abort', { access: 'administrator', scope: 'cluster' }),
}
