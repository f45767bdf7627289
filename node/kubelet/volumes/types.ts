// What the kubelet asks of a kind of volume, and what it hands to it. The Pod worker knows volumes only by this: where
// one lies on this machine, or why it cannot be had. Kinds are listed in registry.ts.
import type { Clock } from '../../base/clock.ts'
import type { EventRecorder } from '../../client/event-recorder.ts'
import type { Transport } from '../../client/types.ts'
import type { Node, PersistentVolume, Pod, Volume } from '../../objects/generated/core-v1.ts'
import type { PodObjects } from '../objects-reader.ts'
import type { DownwardContext } from '../spec/downward.ts'
import type { VolumeContents } from './contents.ts'
import type { Room } from './guarded-paths.ts'
import type { PeerData } from './peer-data.ts'
import type { TokenKeeper } from './tokens.ts'

/** One volume of one Pod. */
export interface PodVolume {
  readonly pod: Pod
  /** As the Pod declares it. */
  readonly volume: Volume
  /** What the volume's claim is bound to; undefined if the Pod itself says what the volume is made of. */
  readonly persistent?: PersistentVolume | undefined
}

/** What was read for one pass over the Pod. */
export interface VolumeContext extends DownwardContext {
  readonly objects: PodObjects
  /**
   * Given when nothing of the Pod is to start any more: a set-up that may hang ends then, and with it the wait for its
   * tear-down.
   */
  readonly signal: AbortSignal
}

export interface VolumeFolders {
  /** On disk: what Pods write. */
  readonly podsDirectory: string
  /** On disk: what is made for claims. */
  readonly volumesDirectory: string
  /** On tmpfs: secrets, tokens and config; it need not outlive a reboot. */
  readonly volatileDirectory: string
  /** What containers do not see of the machine; without it they see everything that they mount. */
  readonly peerData?: PeerData | undefined
}

export interface VolumeKindDeps {
  readonly clock: Pick<Clock, 'wallMs'>
  readonly tokens: TokenKeeper
  /** For what a volume refers to and its Pod does not. */
  readonly transport: Transport
  /** May list PersistentVolumes; `transport` if absent. */
  readonly volumeTransport?: Transport | undefined
  /** For what a Pod is told though its volume is ready. */
  readonly recorder?: EventRecorder | undefined
  readonly folders: VolumeFolders
  readonly contents: Pick<VolumeContents, 'isReplacing'>
  readonly copyWithData: CopyWithData
  /** This peer's Node, as far as it is known. */
  readonly node?: () => Node | undefined
  /** The Pod's folder on disk. */
  readonly podDirectory: (podUid: string) => string
}

/**
 * One kind of volume. A daemon may be killed at any step and its successor may find the Pod gone from the API. So a
 * kind that needs to know more than the Pod's uid to take a volume down writes it into the Pod's folder before it acts.
 */
export interface VolumeKind {
  /**
   * Whether containers may only read. This must be so if the daemon itself writes there: a container's links would lead
   * it astray.
   */
  readonly isReadOnly: boolean
  /** Whether a persistent volume of this kind can be a block device; `setUp` answers the device's path then. */
  readonly hasDevices?: boolean
  /**
   * Whether nothing else of the machine can lie in the volume. Otherwise containers do not see the data of the
   * machine's peer in it.
   */
  readonly isApart?: boolean
  /** The same for a kind where it depends on the path that `setUp` answered. */
  isApartAt?(wanted: PodVolume, path: string): boolean
  /** Whether the volume is of this kind. */
  serves(wanted: PodVolume): boolean
  /**
   * Makes the volume ready and answers where it lies on this machine. It is called again while the Pod runs, and then
   * refreshes the content. Throws volumeFailed.
   */
  setUp(wanted: PodVolume, context: VolumeContext): Promise<string>
  /** How much room the volume has, if the kind knows better than its file system; undefined if nobody knows. */
  measure?(wanted: PodVolume): Promise<Room | undefined>
  /**
   * Takes down whatever this kind has set up for the Pod, also if that was nothing or a daemon before this one did it.
   */
  tearDown(podUid: string): Promise<void>
}

/** A copy which shows that the volume had data, so that a missing folder is a loss and must not be created anew. */
export type CopyWithData = (volume: PersistentVolume) => { readonly at: string } | undefined
