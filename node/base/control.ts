// What daemon and command say to each other over the daemon's socket; `shoal status --json` prints ClusterStatus as it is.
import type { OriginReport } from './restoring/status.ts'
import type { AvailabilityReport } from './availability.ts'
import type { PeerRole } from '../../protocol/base/roles.ts'
import type { NatKind, PathKind } from '../../protocol/paths/types.ts'
import type { ClusterNetwork } from './cluster-network.ts'
import type { NodeExposure } from './findings/exposure.ts'
import type { FindingLine, ReportedFinding } from './findings/finding.ts'
import type { Advice } from './findings/protection.ts'
import type { TrialRestore, VolumesStatus } from './volume-status.ts'

/** One peer as `shoal status` shows it. */
export interface PeerStatus {
  readonly name: string
  readonly peerId: string
  /** Under which people reach its machine. */
  readonly address: string
  /** Its InternalIP, if it is in the tunnel. */
  readonly tunnelAddress?: string
  /** Absent while it has none. */
  readonly zone?: string
  /** Where the API answers on it; empty for a witness, which has none. A guest leads to a full peer. */
  readonly apiServer: string
  /** Of the daemon, in the PID namespace of who asks; undefined where it cannot be known. From the daemon itself: in its own. */
  readonly pid?: number
  /** Of the machine's first process, where `shoal up` made the machine. */
  readonly machinePid?: number
  /** `peer`: a full peer of which the asked one, a guest, does not know more. `follower`: trusted, and without the state. */
  readonly role: 'leader' | 'voter' | 'learner' | 'mirror' | 'follower' | 'witness' | 'guest' | 'peer'
  readonly state: 'alive' | 'suspect' | 'dead' | 'left'
  /** Log entries that it is known to lack; undefined where nobody knows. */
  readonly lag?: number
  /** Of Shoal. Known of the peer that answers, from 0.2.0 on, and of those on which Shoal is installed. */
  readonly version?: string
  /** Container runtime and version. */
  readonly runtime: string
  readonly rootless: boolean
  /** What keeps it from doing its part, as far as the asked peer knows; undefined when nothing does. */
  readonly trouble?: string
  /** The same with its code. Absent from daemons up to 0.2.0. */
  readonly finding?: ReportedFinding
  /** Where it stands in the turns to reboot; undefined unless it waits for one or has it. */
  readonly reboot?: string
}

/** How far back `shoal diff` and `shoal undo` reach on one peer. */
export interface JournalStatus {
  /** RFC 3339; absent while nothing was changed. */
  readonly since?: string
  readonly sizeBytes: number
  readonly mostBytes: number
}

export interface ClusterStatus {
  readonly cluster: string
  /** 1 until the cluster is recovered without a majority. */
  readonly incarnation: number
  readonly term: number
  /** Name of the leader; empty when none is known. */
  readonly leader: string
  /** 0 where the asked one does not know it, as a guest. */
  readonly revision: number
  /** What all peers know and may use; 0 until the first level was agreed. */
  readonly featureLevel: number
  /** During the rehearsal of a restore: when the backup was made. */
  readonly rehearses?: string
  /** The peer that answers was removed from the cluster; everything else is as it was when that happened. */
  readonly removed: boolean
  /** Where the API answers whichever peers live, `https://` and a load balancer address; absent without an address pool. */
  readonly sharedApi?: string
  /** What the asked peer knows of past changes; absent where it keeps no journal. */
  readonly journal?: JournalStatus
  readonly peers: readonly PeerStatus[]
  readonly works: readonly { readonly work: string; readonly peer: string; readonly epoch: number }[]
  /** Backups on a schedule; absent without one. */
  readonly backup?: BackupStatus
  /** Absent without any, and from guests and witnesses. */
  readonly volumes?: VolumesStatus | undefined
  /** Absent unless the cluster's keys are being replaced. */
  readonly rotation?: Pick<RotationView, 'stage' | 'ends'>
  /** Daemons of earlier versions do not say it. */
  readonly network?: ClusterNetwork
  /** The command adds it, in a cluster with a tunnel. */
  readonly paths?: PathsReport
  /** The command adds it: lost logs, nodes that were set back, and a fork. */
  readonly history?: readonly ReportedFinding[]
}

/** The path between two machines. */
export interface PairStatus {
  readonly between: readonly [string, string]
  readonly kind: PathKind
  /** Name of the relay. */
  readonly via?: string
  readonly roundTripMs?: number
  /** The largest packet of a Pod that is sent on it. */
  readonly mtu: number
}

/** The tunnel, as the machines that answer see it. */
export interface PathsReport {
  readonly pairs: readonly PairStatus[]
  /** `isMapped`: its router has mapped WireGuard's port. */
  readonly machines: readonly { readonly name: string; readonly nat: NatKind; readonly isMapped: boolean }[]
}

/** What came of one question of `shoal overlay`. */
export type MoveProgress =
  | { readonly kind: 'done' | 'again' }
  | { readonly kind: 'step'; readonly did: string }
  | { readonly kind: 'wait'; readonly name: string; readonly why: string }

/** How the cluster's backups on a schedule stand. */
export interface BackupStatus {
  readonly to: string
  readonly every: string
  /** When the newest one succeeded. */
  readonly saved?: string
  readonly name?: string
  readonly sizeBytes?: number
  /** How many volumes it has the data of, if it was to have any. */
  readonly volumes?: number
  /** Names the host folders that the schedule neither includes nor excludes. */
  readonly uncovered?: string
  /** One phrase for each claim whose data it did not try to save. */
  readonly skipped?: readonly string[] | undefined
  /** Why older backups were not removed after it. */
  readonly unthinned?: string
  /** When the newest attempt failed, or made a backup that lacks volumes. */
  readonly failed?: string
  readonly reason?: string
  readonly trial?: TrialRestore
  /** The credentials may not read backups, so there are no trial restores. */
  readonly isWriteOnly?: true
  /** The bucket has versioning, so pruning frees no space. */
  readonly keepsDeleted?: true
}

/** How a daemon stands before and after it belongs to a cluster. */
export interface DaemonState {
  readonly state: 'fresh' | 'joining' | 'member' | 'left'
  readonly name: string
  /** In the daemon's own PID namespace. */
  readonly pid: number
  /** Why a daemon that is joining is no member yet, where it has to wait. */
  readonly waitsFor?: string
  /** True while the edge process of this daemon's build has yet to start or to take over. */
  readonly awaitsEdge?: boolean
}

/** Code of the refusal by which a member that starts says so; another peer may answer in its place. */
export const memberStartsCode = 'SHOAL_MEMBER_STARTS'

/** Code of the refusal by which a guest says that it may not do something; any full peer does it. */
export const guestOnlyCode = 'SHOAL_GUEST_ONLY'

/** An invitation as `shoal token list` shows it; the secret is shown once, when it is made. */
export interface InvitationSummary {
  readonly id: string
  readonly expires: string
  readonly usesLeft: number
  readonly role: PeerRole
  /** By the cluster's time; daemons of earlier releases do not say. */
  readonly hasExpired?: boolean
}

/** How far a rotation of the cluster's keys is: the newest one, and what it ends. */
export interface RotationView {
  /** `none`: the keys are those of the cluster's first day. */
  readonly stage: 'none' | 'wished' | 'moving' | 'done'
  /** When the keys that were replaced open nothing any more; unless that is past, or still open. */
  readonly ends?: string
  /** Secrets with a token of an account, `namespace/name`: they get a new one, and whoever copied the old one needs it. */
  readonly tokenSecrets: readonly string[]
  /** Certificates of people go on to hold, since each was noted when it was signed. */
  readonly keepsKubeconfigs?: boolean
}

/** What the removal of a peer ended besides. */
export interface RemovalView {
  /** The cluster replaces its keys, which lie on the disk of that peer. */
  readonly rotates: boolean
  /** Users whose certificates that peer had signed: these count no more. */
  readonly ended: readonly string[]
}

/** What was tried from the Pod network of one machine, or why nothing was. */
export type PodNetworkCheck =
  | { readonly node: string; readonly unchecked: string }
  | {
    readonly node: string
    readonly dns: boolean
    readonly service: boolean
    /** The largest packets that reached a Pod on each of these machines, and came back. */
    readonly pods: readonly { readonly node: string; readonly packets: 'large' | 'small' | 'none' }[]
  }

/** What `shoal doctor` found. */
export interface DoctorReport {
  /** The worst first; empty when nothing is wrong. */
  readonly findings: readonly (ReportedFinding | FindingLine)[]
  /** In a large cluster: how many machines were not asked, and are not in `views`. */
  readonly unasked?: number
  /** Who sees whom, by name. */
  readonly views: readonly { readonly name: string; readonly answers: boolean; readonly sees: readonly string[]; readonly misses: readonly string[] }[]
  /** In a cluster with a tunnel. */
  readonly paths?: PathsReport
  /** Absent without any, and from guests and witnesses. */
  readonly volumes?: VolumesStatus
  /** Its failures are among the findings too. Absent from witnesses and daemons of earlier versions. */
  readonly podNetwork?: readonly PodNetworkCheck[] | undefined
  /** What can be reached from outside the cluster. Absent from daemons of 0.2.0 and earlier. */
  readonly exposure?: readonly NodeExposure[] | undefined
  /** The versions of each machine's programs, by package. Absent from daemons of earlier versions. */
  readonly programs?: readonly { readonly machine: string; readonly versions: { readonly [name: string]: string } }[]
  /** Single points of failure. Absent from guests, witnesses and daemons of earlier versions. */
  readonly availability?: AvailabilityReport | undefined
  /** What is unprotected. Absent from guests, witnesses and daemons of 0.2.0 and earlier. */
  readonly advice?: readonly Advice[] | undefined
}

/** One field that a change has changed; `hidden` for what is in a Secret. */
export interface FieldChange {
  readonly path: string
  readonly before?: unknown
  readonly after?: unknown
  readonly hidden?: true
}

/** What became of an object. */
export interface ChangedObject {
  readonly verb: 'created' | 'changed' | 'deleted' | 'passing'
  readonly kind: string
  /** Empty for what is in none. */
  readonly namespace: string
  readonly name: string
  /** The cluster did it, because of what somebody did. */
  readonly follows: boolean
  /** Only where one was asked for. */
  readonly fields?: readonly FieldChange[]
}

/** What somebody did in one go, as `shoal diff` shows it. */
export interface ChangeView {
  readonly id: string
  /** RFC 3339. */
  readonly time: string
  /** Empty for the cluster itself. */
  readonly user: string
  /** `kubectl apply`, or what the program calls itself. */
  readonly by: string
  readonly objects: readonly ChangedObject[]
}

export interface ChangesView {
  /** Of the peer that was asked: each has its own journal. */
  readonly peer: string
  readonly journal: JournalStatus
  /** Spans in which that peer was away or no member, so that it does not know what was changed. */
  readonly missed: readonly { readonly from: string; readonly to: string }[]
  /** Oldest first. */
  readonly changes: readonly ChangeView[]
}

/** One object in a plan to undo something, or in what became of it. */
export interface UndoStep {
  readonly verb: 'create' | 'change' | 'delete'
  readonly kind: string
  readonly namespace: string
  readonly name: string
  readonly fields?: readonly FieldChange[]
  /** What is not as it was. */
  readonly note?: string
  /** Why it failed. */
  readonly error?: string
}

/** An object that is not taken back, and why. */
export interface UndoLeft {
  readonly kind: string
  readonly namespace: string
  readonly name: string
  readonly why: string
}

export interface UndoView {
  /** The changes that are taken back. */
  readonly changes: readonly ChangeView[]
  readonly steps: readonly UndoStep[]
  /** Changed by somebody else since. */
  readonly conflicts: readonly UndoLeft[]
  /** What cannot come back. */
  readonly left: readonly UndoLeft[]
  /** Still being deleted, `Namespace/shop`: nothing can be done before they are gone. */
  readonly going: readonly string[]
}

/** A claim and where its data lies, as `shoal volume list` shows it. */
export interface VolumeSummary {
  /** `namespace/name`. */
  readonly claim: string
  readonly uid: string
  readonly phase: string
  /** Empty while the claim is not bound. */
  readonly volume: string
  readonly size: string
  readonly storageClass: string
  readonly reclaimPolicy: string
  readonly age: string
  /** The one peer that has the data; empty when it is not tied to one. */
  readonly peer: string
  readonly peerState: 'alive' | 'gone' | 'removed' | 'any'
  readonly pods: readonly { readonly name: string; readonly node: string }[]
}

/** A machine that an upgrade leaves as it is, because the package is for another type of processor. */
export interface OtherProcessor {
  readonly name: string
  /** Its own type, such as `arm64`. */
  readonly processor: string
}

/** An upgrade as `shoal upgrade` shows it. */
export interface UpgradeStatus {
  readonly id: string
  /** That of the package. */
  readonly version: string
  /** `back` when the machines return to what they ran before. */
  readonly aim: 'forward' | 'back'
  /** Nobody who is there has anything left to do. */
  readonly over: boolean
  /** Why they return. */
  readonly why?: string
  /** What the next step waits for. */
  readonly waitsFor?: string
  readonly machines: readonly { readonly name: string; readonly standing: string; readonly failed: boolean; readonly isOff?: boolean }[]
  /** Peers of older builds do not say it, and upgrade no such cluster. */
  readonly otherProcessors?: readonly OtherProcessor[]
}

/** What a restore did, or would do. */
export interface RestoreReport {
  /** When the backup was made, and whether by another cluster. */
  readonly made: string
  readonly isOther: boolean
  /** Nothing was done yet, for objects that are there would be set back: ask, and say so. */
  readonly asks: boolean
  /** Objects that come back, that are set back to what they were, and that stay as they are. */
  readonly counts: { readonly made: number; readonly changed: number; readonly kept: number }
  /** The first two kinds, one line each: `+ apps/deployments shop/web`, `~ core/configmaps shop/settings (data.color)`. */
  readonly lines: readonly string[]
  /** What is not as it was, for people. */
  readonly notes: readonly string[]
  /** Objects that did not come back, and why. */
  readonly failed: readonly string[]
  /** Claims that get their data from a copy. */
  readonly volumes?: readonly RestoredVolume[]
  /** A project's objects and data all come from the backup, so no newer migration counts as done. */
  readonly isProject?: boolean
  /** The progress of a restore that goes on only if the same request is sent again. */
  readonly waiting?: readonly string[]
  /** Only for the backup of another cluster. */
  readonly origin?: OriginReport | undefined
  /** The keys of the workloads that were asked for. */
  readonly workloads?: readonly string[]
}

/** A claim that gets its data from a copy. */
export interface RestoredVolume {
  /** `namespace/name`. */
  readonly claim: string
  /** The instant of the copy. */
  readonly at: string
  /** Why the backup has no newer one. */
  readonly lack?: string | undefined
}

/** A restored claim that does not have its data yet. */
export interface FillingVolume {
  readonly claim: string
  /** Undefined until the claim has a volume. */
  readonly peer?: string | undefined
  /** Why the last attempt to fill it failed. */
  readonly failure?: string | undefined
}

/** A claim or host folder that a backup can include. */
export interface BackupSource {
  /** `namespace/name`, or an absolute path. */
  readonly name: string
  readonly node: string
  readonly namespaces: readonly string[]
  readonly sizeBytes?: number | undefined
}

/** A single backup with volumes that was made. */
export interface SavedReport {
  readonly name: string
  readonly sizeBytes: number
  readonly objects: number
  readonly newest: string
  readonly volumes: readonly { readonly claim: string; readonly at: string; readonly sizeBytes: number; readonly isLive?: boolean | undefined }[]
  /** Names the host folders that were neither included nor excluded. */
  readonly uncovered?: string | undefined
  /** One phrase for each claim whose data it did not try to save. */
  readonly skipped?: readonly string[] | undefined
  /** One phrase for each volume that it lacks. */
  readonly lacks: readonly string[]
  /** How many images it has, and one phrase for each that it lacks. Older versions save none, and say neither. */
  readonly images?: number | undefined
  readonly imageLacks?: readonly string[]
}

/** Carries the folder or bucket that a backup is restored from, with what opens it, encoded as the query of an URL. */
export const placeHeader = 'x-shoal-place'

/** Carries the passphrase of a backup, encoded as a part of an URL. */
export const passphraseHeader = 'x-shoal-passphrase'

/** A field of a request's body, if it is an object. */
export const fieldOf = (body: unknown, field: string): unknown => (typeof body === 'object' && body !== null ? Reflect.get(body, field) : undefined)

/** In every answer on the control socket. An edge process gives its ports up to a daemon that lacks it. */
export const edgeHeader = 'shoal-edge'

/** Below this path the API server serves the routes of the socket. */
export const controlPrefix = '/shoal/control'

/** The path of the one route that an edge process asks. */
export const statePath = '/state'

/** What the API server knows of a route. */
export interface RouteAccess {
  /** Its method and path. A final `*` stands for one segment. */
  readonly name: string
  /** A session of the dashboard may call it too, with the same rights. Only for routes that take no input. */
  readonly isForDashboard?: true
  /**
   * Who may call it, besides whoever can open the control socket:
   *
   * - `socket`: nobody.
   * - `reader`: whoever RBAC allows to `get` it. It shows no credential, and no content of an object or a volume.
   * - `administrator`: whoever may do everything in the cluster.
   * - `owner`: the holder of a client certificate in system:masters. The route gives or does something that would
   *   outlast the revocation of any other credential.
   */
  readonly access: 'socket' | 'reader' | 'administrator' | 'owner'
  /** Without a quorum, the API server refuses it even to the owner. */
  readonly needsQuorum?: true
}

/** Who sends a request to a route. */
export interface ControlCaller {
  readonly name: string
  /** Came over the socket or with the admin certificate. */
  readonly isOwner: boolean
  /** The ID that `shoal user list` shows for the caller's credential. Root on a node has none. */
  readonly credential?: string | undefined
}

/** Whoever may open the socket. */
export const socketCaller: ControlCaller = { name: 'shoal-admin', isOwner: true }

/** Something that a drain waits for. The command gives up if the same wait lasts longer than its limit. */
export interface DrainWait {
  readonly what: string
  readonly limitMs: number
}

/** The answer to a step. The drain is complete when `proceed` reports no claims, obstacles or waits. */
export interface DrainReport {
  /** The workloads that have had a Ready Pod on the node, as `namespace/uid`. Absent if there is nothing to drain. */
  readonly serving?: readonly string[]
  /** Volumes that cannot leave the node. */
  readonly claims?: readonly string[]
  /** Other reasons why the node cannot leave. */
  readonly obstacles?: readonly string[]
  readonly warnings?: readonly string[]
  readonly waits?: readonly DrainWait[]
}
