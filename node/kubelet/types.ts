// What the kubelet is given and what it offers: its dependencies, its options and its face towards the composition root.
import type { Clock } from '../base/clock.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import type { Metrics } from '../base/metrics.ts'
import type { LeaseView, TakeoverView } from '../base/views.ts'
import type { Transport } from '../client/types.ts'
import type { Random } from '../../protocol/base/random.ts'
import type { Readable } from 'node:stream'
import type { ResolverSettings } from '../objects/docker/network-settings.ts'
import type { Secret } from '../objects/generated/core-v1.ts'
import type { Images } from './images/images.ts'
import type { ImageSources, PulledImageRequest } from './images/types.ts'
import type { LocalReporter } from './pod/local-reporter.ts'
import type { StoppablePod } from './pod/shutdown.ts'
import type { NodeStatus, Pod } from '../objects/generated/core-v1.ts'
import type { Runtime } from './runtime/types.ts'
import type { MachineRefusal, ServeCommand, ServeCopies } from './server/access.ts'
import type { VolumeInstants } from './volumes/instant/types.ts'
import type { UndoReach } from './volumes/kept/folder-keeper.ts'
import type { CopyWithData } from './volumes/types.ts'

export interface KubeletDeps {
  /** How many machines the cluster has; few when absent. */
  readonly machines?: () => number
  /** As `system:node:<name>`, in the group `system:nodes`. */
  readonly transport: Transport
  /** As somebody who may read all volumes and write their finalizers: a node's own rights do not reach so far. */
  readonly volumeTransport: Transport
  readonly runtime: Runtime
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly random: Random
  /** This peer's lease, and what the leader says about those of others. */
  readonly lease: LeaseView
  readonly takeover: TakeoverView
  /** Resolves when the live peers' rules no longer lead to these addresses; rejecting or taking long is no harm. */
  readonly endpointsWithdrawn: (addresses: readonly string[], timeoutMs: number) => Promise<void>
  /** Whether clients wait for a server in the network of this process; if it is not given, an ending Pod does not wait for them. */
  readonly hasUnreadConnections?: (pid: number) => Promise<boolean>
  /** Resolves once this peer's rules are those of this life of the daemon, or after `timeoutMs`. */
  readonly rulesInForce: (timeoutMs: number) => Promise<void>
  /** Resolves true when this peer's own rules no longer lead to the address, false after `timeoutMs`. */
  readonly waitEndpointOut: (address: string, timeoutMs: number) => Promise<boolean>
  /** Resolves to undefined when network policies hold for a new Pod with these addresses, and to why they don't otherwise: then its containers wait. */
  readonly admitPod: (uid: string, addresses: readonly string[], needsIsolation: boolean) => Promise<string | undefined>
  /** Whether the cluster rehearses a restore, in which no Pod may act on the outside. */
  readonly isRehearsal: () => Promise<boolean>
  /** Tells this machine's network how its Pods are. */
  readonly localReporter?: LocalReporter
  /** Resolves when the local copy of the state, as it is now, would survive a power cut. */
  readonly flushState: () => Promise<unknown>
  /** The IPv4 ranges of Pods and Services. */
  readonly clusterRanges?: readonly string[] | undefined
  /** The next sandbox should get this address, if it is free. */
  readonly preferAddress?: (address: string) => void
  /** Chooses the next sandbox's addresses: the `wanted` ones if they are free, else others that are not `avoided`. */
  readonly nextAddresses?: (
    wanted: readonly string[],
    avoided: readonly string[],
  ) => { readonly addresses: readonly string[]; readonly areGiven: () => boolean }
  /** Writes an archive of an image that was loaded on another peer into `file`; false when no peer that was asked has it. */
  readonly imageFromPeers?: (image: string, file: string, from?: string, pulled?: PulledImageRequest) => Promise<boolean>
  /** Where uploaded images come from. */
  readonly imageSources?: ImageSources
  /** Why another machine may not have what it asks of this kubelet's server now; undefined if it may. Without it none may have anything. */
  readonly machineRefusal?: MachineRefusal
  /** Where a package of Shoal lies that other peers may have; undefined when it is not here. */
  readonly packageFile?: (hash: string) => string | undefined
  /** Tells how long the folders of deleted volumes are needed. */
  readonly undoReach: UndoReach
  readonly copyWithData: CopyWithData
  /** Answers requests for the repositories that have copies of volumes. Without it this machine holds none. */
  readonly serveCopies?: ServeCopies
  /** Answers the commands of followers. Without it this machine does not hold the state. */
  readonly serveCommand?: ServeCommand | undefined
  /** The counters or the access log of this machine's Ingress proxy. */
  readonly ingressTraffic?: (query: URLSearchParams) => Promise<readonly object[]>
  /** Whether the Pod network of this peer is set up. */
  readonly networkReady: () => boolean
  /** Resolves when a Pod with DNS servers of its own has a resolver. Without it, such a Pod does not start. */
  readonly ensureResolver?: (settings: ResolverSettings, podFolder: string) => Promise<void>
  /** Awaited before a container becomes ready by its probe: resolves when clients can reach the Pod at these addresses. */
  readonly whenReachable?: (pod: Pod, addresses: readonly string[]) => Promise<void>
  /** Where the machine is now; asked whenever the Node's status is looked at. */
  readonly place?: () => NodePlace
  /** Adds to the Node's status what only the daemon knows of the machine. */
  readonly amendNode?: (status: NodeStatus, old: NodeStatus | undefined) => NodeStatus
  /** Further annotations of the Node. */
  readonly annotations?: () => { readonly [name: string]: string | null }
  /** While the machine shuts down, nothing starts. */
  readonly isShuttingDown: () => boolean
}

/** What of a Node may change when its machine moves. */
export interface NodePlace {
  /** Beside its InternalIPs. */
  readonly addresses: readonly { readonly type: string; readonly address: string }[]
  /** Of a machine in the tunnel: its addresses outside it, with their prefixes. */
  readonly networks: readonly string[]
  /** Empty while it has none. */
  readonly zone: string
}

/** PEM texts of the kubelet's server. */
export interface ServerCertificates {
  readonly certificate: string
  readonly key: string
  /** The cluster's CA: callers must show a certificate of it. */
  readonly ca: string
}

export interface KubeletOptions {
  readonly nodeName: string
  /** Addresses of this peer, the first is the Node's InternalIP. */
  readonly addresses: readonly string[]
  /** Labels of the Node besides the well-known ones; null for one that a former life of this machine may have left there. */
  readonly labels: { readonly [name: string]: string | null }
  /** On disk: the Pods' folders. */
  readonly dataDirectory: string
  /** Where charts look for the folders of a kubelet; it comes to lead to the data directory. */
  readonly knownDirectory: string
  /** On disk: folders that are made for claims; they outlive Pods. */
  readonly volumesDirectory: string
  /** Where this machine's peer has its keys and its state, which containers do not see; `shown` are folders in it that they may see. */
  readonly peerData?: { readonly directory: string; readonly shown: readonly string[] }
  /** On tmpfs: secrets and tokens of Pods. */
  readonly volatileDirectory: string
  /** On disk: archives of images on their way. It is emptied at the start. */
  readonly archivesDirectory: string
  readonly podLogDirectory: string
  /** How long the logs of removed containers are kept, 0 for not at all, and how much disk they may take. */
  readonly logRetentionHours: number
  readonly logRetentionMib: number
  /** Links to the logs of containers, for log collectors. */
  readonly containerLogDirectory: string
  /** On tmpfs: what the warden reads. */
  readonly wardenDirectory: string
  /** Socket of the runtime. */
  readonly criEndpoint: string
  readonly ctrPath: string
  /** Port of the HTTPS server; 0 for any. */
  readonly port: number
  /** Address on which the server listens; all addresses when absent. */
  readonly listenAddress: string | undefined
  /** Further ones, which the machine may get only later. */
  readonly moreListenAddresses?: readonly (() => string | undefined)[]
  readonly certificates: ServerCertificates | undefined
  /** Without root there are no control groups: limits are not enforced. */
  readonly rootless: boolean
  /** Control group under which Pods lie, such as `/shoal/p1/kubepods`. */
  readonly cgroupParent: string
  readonly clusterDomain: string
  readonly clusterDns: readonly string[]
  /** What this build calls itself in Node.status.nodeInfo, such as `v1.36.3+shoal`. */
  readonly version: string
  /** Sysctls that Pods may set besides the safe ones; those that end with `*` stand for all that begin so. */
  readonly allowedUnsafeSysctls: readonly string[]
  /** The longest wait before a crashed container starts again. */
  readonly maxRestartDelaySeconds: number
  /** What Pods do not get of the machine, in items such as `memory=512Mi`. */
  readonly systemReserved: readonly string[]
  /** When Pods are evicted, in items such as `memory.available<200Mi`. */
  readonly evictionHard: readonly string[]
  /** How long a condition of pressure outlasts its cause. */
  readonly evictionTransitionSeconds: number
  /** Processes of one Pod; 0 for a number that suits the machine, -1 for no limit. */
  readonly podMaxPids: number
  /** Amounts that stand in for what the machine says; for several peers on one machine. */
  readonly capacity: { readonly [name: string]: string }
}

export interface Kubelet extends Startable {
  /** The images here that no registry has. */
  readonly images: Images
  /** The registry logins of this machine. */
  nodeCredentials(): Promise<readonly Secret[]>
  /** Its volumes as of one instant, for those who copy them. */
  readonly instants: VolumeInstants
  /** Shrinks the log archive, or else removes the oldest folder of a deleted volume. False if nothing was freed. */
  makeRoom(): Promise<boolean>
  /** Loads a docker or OCI archive into this peer's runtime. Throws imageLoadFailed. */
  loadImage(archive: string | Readable): Promise<void>
  /** This peer belongs to the cluster no more: its Pods end, and nothing starts. Resolves when none is left. */
  dismiss(): Promise<void>
  /** The Pods of this machine; undefined until they are known. */
  pods(): readonly StoppablePod[] | undefined
  /** What `amendNode` says has changed. */
  reportNode(): void
  /** New certificates for new connections of the server. */
  renewCertificates(certificates: ServerCertificates): void
  /** The port that the server listens on. */
  port(): number
}
