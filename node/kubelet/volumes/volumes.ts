// The volumes of Pods on this machine: sets them up before the first container starts, keeps the ones made of API objects
// up to date, and takes everything down when the Pod has ended. How each is made is its kind's affair (registry.ts). What no kind
// serves is refused with its name; an empty folder is never invented in its place. Volumes of claims stay when their Pod goes.
import { join } from 'node:path'
import { AssertionError } from '../../../protocol/base/assert.ts'
import type { Clock } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Metrics } from '../../base/metrics.ts'
import type { EventRecorder } from '../../client/event-recorder.ts'
import type { Transport } from '../../client/types.ts'
import { isDeviceVolume } from '../../objects/docker/annotations.ts'
import type { Container, Node, Pod, Volume } from '../../objects/generated/core-v1.ts'
import { claimOf } from '../../objects/volumes/claims.ts'
import { containerConfigFailed, volumeFailed } from '../errors.ts'
import { volumeSeconds } from '../metrics.ts'
import { oneByOne } from '../one-by-one.ts'
import type { RuntimeDevice, RuntimeMount } from '../runtime/types.ts'
import { isRecursive } from '../spec/recursive-mounts.ts'
import { subPathOf } from '../spec/sub-paths.ts'
import { identityOf, specOf } from '../view.ts'
import { claimedVolume } from './claimed.ts'
import type { CsiStorage } from './csi/storage.ts'
import { VolumeContents } from './contents.ts'
import { ExclusiveVolumes } from './exclusive-volumes.ts'
import type { VolumeInstants } from './instant/types.ts'
import { whyNotImported } from './local/imported.ts'
import { removeFolder } from './mount-table.ts'
import { withoutPeerData } from './peer-data.ts'
import { pluginOf, ReadyVolumes } from './ready-volumes.ts'
import { refusedKind } from './refused-kinds.ts'
import { makeVolumeKinds } from './registry.ts'
import { mountSubPath } from './sub-path.ts'
import type { TokenKeeper } from './tokens.ts'
import type { CopyWithData, PodVolume, VolumeContext, VolumeFolders, VolumeKind } from './types.ts'

export interface VolumeDeps {
  readonly copyWithData: CopyWithData
  readonly tokens: TokenKeeper
  readonly transport: Transport
  /** May list PersistentVolumes; `transport` if absent. */
  readonly volumeTransport?: Transport | undefined
  readonly clock: Pick<Clock, 'bootMs' | 'wallMs'>
  readonly metrics: Metrics
  readonly recorder?: EventRecorder | undefined
  /** This peer's Node, as far as it is known. */
  readonly node: () => Node | undefined
  /** Without it there are no archives of volumes. */
  readonly instants?: VolumeInstants | undefined
  /** Without it volumes of storage drivers are not served. */
  readonly csi?: CsiStorage | undefined
}

type VolumeFailure = ReturnType<typeof volumeFailed.make>

const propagations: { readonly [mode: string]: RuntimeMount['propagation'] } = {
  HostToContainer: 'PROPAGATION_HOST_TO_CONTAINER', Bidirectional: 'PROPAGATION_BIDIRECTIONAL',
}

export class Volumes {
  readonly #deps: VolumeDeps
  readonly #folders: VolumeFolders
  readonly #kinds: readonly VolumeKind[]
  readonly #ready = new ReadyVolumes()
  readonly #exclusive: ExclusiveVolumes
  /** What is in the volumes that Shoal made. */
  readonly contents: VolumeContents

  constructor(deps: VolumeDeps, folders: VolumeFolders) {
    this.#deps = deps
    this.#folders = folders
    this.#exclusive = new ExclusiveVolumes(folders.podsDirectory)
    const isUsed = (folder: string): boolean => this.#ready.list().some(({ path }) => path === folder)
    this.contents = new VolumeContents({ isUsed, clock: deps.clock, instants: deps.instants, volumesDirectory: folders.volumesDirectory })
    this.#kinds = makeVolumeKinds({ ...deps, contents: this.contents, folders, podDirectory: (podUid) => this.podDirectory(podUid) })
  }

  /** The Pod's folder on disk. */
  podDirectory(podUid: string): string {
    return join(this.#folders.podsDirectory, podUid)
  }

  /**
   * Makes the volumes ready and answers where each lies on this machine. Safe to repeat; refreshes content. Throws volumeFailed with
   * all that failed, but only when the others are ready: a ConfigMap that was deleted must not let the token beside it expire. None waits
   * for another, whose server may be slow.
   */
  async setUp(pod: Pod, context: VolumeContext, wanted = specOf(pod).volumes ?? []): Promise<ReadonlyMap<string, string>> {
    // Images are mounted by the runtime.
    const volumes = wanted.filter(({ image }) => image === undefined)
    const results = await Promise.all(volumes.map(async (volume) => {
      try {
        return { name: volume.name, path: await this.#setUpOne(pod, volume, context) }
      } catch (error) {
        return asVolumeFailure(volume.name, error)
      }
    }))
    const failures = results.filter((result) => volumeFailed.is(result))
    const [first, ...others] = failures
    if (first === undefined) return new Map(results.flatMap((result) => (volumeFailed.is(result) ? [] : [[result.name, result.path]])))
    if (others.length === 0) throw first
    const isUnderWay = failures.every(({ details }) => details.isUnderWay === true)
    throw volumeFailed.make({ volume: first.details.volume, reason: [first.details.reason, ...others.map(messageOf)].join('; '), isUnderWay }, first)
  }

  async #setUpOne(pod: Pod, volume: Volume, context: VolumeContext): Promise<string> {
    const persistent = claimOf(pod, volume) === undefined ? undefined : claimedVolume(pod, volume, context.objects, this.#deps.node())
    const wanted: PodVolume = { pod, volume, persistent }
    const kind = this.#kindOf(wanted)
    if (kind === undefined) throw volumeFailed.make({ volume: volume.name, reason: refusedKind(wanted) })
    if (persistent?.spec?.volumeMode === 'Block' && kind.hasDevices !== true) throw volumeFailed.make({ volume: volume.name, reason: 'only volumes of kind local and csi can be block devices: use a claim with volumeMode Filesystem, under volumeMounts' })
    const reason = persistent && await whyNotImported(pod, persistent, this.#folders.volumesDirectory)
    if (reason !== undefined) throw volumeFailed.make({ volume: volume.name, reason })
    await this.#exclusive.lock(wanted)
    const { clock, metrics } = this.#deps
    const [startMs, plugin] = [clock.bootMs(), pluginOf(volume)]
    let status = 'fail-unknown'
    try {
      const path = await kind.setUp(wanted, context)
      status = 'success'
      const { namespace, uid } = identityOf(pod)
      const claim = claimOf(pod, volume)
      const isApart = kind.isApart ?? kind.isApartAt?.(wanted, path)
      this.#ready.add(uid, volume.name, {
        plugin,
        path,
        isApart,
        measure: kind.measure === undefined ? undefined : () => kind.measure?.(wanted) ?? Promise.resolve(undefined),
        claim: claim === undefined ? undefined : { namespace, name: claim.name },
        persistentName: persistent?.metadata.name,
      })
      return path
    } finally {
      metrics.histogram(volumeSeconds).observe({ volume_plugin: plugin, operation_name: 'volume_mount', status }, (clock.bootMs() - startMs) / 1000)
    }
  }

  /** What is set up for Pods now. */
  ready(): ReadyVolumes {
    return this.#ready
  }

  /**
   * The container's mounts, but those of images and devices. `paths` is what setUp answered, `canRecurse` whether the runtime can make read-only what is mounted
   * below a mount. Throws containerConfigFailed for what the container asks for and cannot have, and volumeFailed.
   */
  async mounts(pod: Pod, container: Container, paths: ReadonlyMap<string, string>, variables: ReadonlyMap<string, string>, canRecurse = false): Promise<readonly RuntimeMount[]> {
    const mounts: RuntimeMount[] = []
    for (const [index, mount] of (container.volumeMounts ?? []).entries()) {
      const volume = specOf(pod).volumes?.find((each) => each.name === mount.name)
      if (volume?.image !== undefined || isDeviceVolume(pod, mount.name)) continue
      const root = paths.get(mount.name)
      if (root === undefined) throw containerConfigFailed.make({ reason: `cannot find volume "${mount.name}" to mount into container "${container.name}"` })
      const part = subPathOf(mount, variables)
      const target = join(this.podDirectory(identityOf(pod).uid), 'volume-subpaths', mount.name, container.name, String(index))
      const whole: RuntimeMount = {
        containerPath: mount.mountPath,
        hostPath: part === '' ? root : await mountSubPath(root, part, target, { mount: mount.name, container: container.name }),
        readonly: mount.readOnly === true || (volume !== undefined && this.#isReadOnly(pod, volume)),
        propagation: propagations[mount.mountPropagation ?? ''] ?? 'PROPAGATION_PRIVATE',
        ...(isRecursive(mount, canRecurse) ? { recursiveReadOnly: true } : {}),
      }
      const { peerData } = this.#folders
      if (peerData === undefined || container.securityContext?.privileged === true || this.#ready.get(identityOf(pod).uid, mount.name)?.isApart === true) mounts.push(whole)
      else mounts.push(...await withoutPeerData(mount.name, whole, join(root, part), peerData).catch((error: unknown) => { throw asVolumeFailure(mount.name, error) }))
    }
    return mounts
  }

  /** The block devices that the container gets of volumes. Throws containerConfigFailed. */
  devices(pod: Pod, container: Container, paths: ReadonlyMap<string, string>): readonly RuntimeDevice[] {
    return (container.volumeDevices ?? []).map(({ name, devicePath }) => {
      const hostPath = paths.get(name)
      if (hostPath === undefined) throw containerConfigFailed.make({ reason: `cannot find volume "${name}" to pass into container "${container.name}"` })
      const volume = specOf(pod).volumes?.find((each) => each.name === name)
      return { containerPath: devicePath, hostPath, permissions: volume !== undefined && this.#isReadOnly(pod, volume) ? 'r' : 'mrw' }
    })
  }

  /** Takes down the volumes of a Pod that has ended, and leaves what its status is made of. Those of claims stay. */
  async free(podUid: string): Promise<void> {
    this.#ready.remove(podUid)
    const own = this.podDirectory(podUid)
    // Parts of volumes are mounts of their own, and hold the volume that they are parts of.
    await removeFolder(join(own, 'volume-subpaths'))
    await oneByOne(this.#kinds, (kind) => kind.tearDown(podUid))
    await removeFolder(join(own, 'volumes'))
  }

  /** Takes down everything of a Pod that is gone. */
  async tearDown(podUid: string): Promise<void> {
    await this.free(podUid)
    await removeFolder(this.podDirectory(podUid))
  }

  #kindOf(wanted: PodVolume): VolumeKind | undefined {
    return this.#kinds.find((kind) => kind.serves(wanted))
  }

  /** Whether no container may write there. */
  #isReadOnly(pod: Pod, volume: Volume): boolean {
    const source = claimOf(pod, volume) ?? volume.csi ?? volume.nfs ?? volume.iscsi
    return source?.readOnly ?? this.#kindOf({ pod, volume })?.isReadOnly ?? false
  }
}

/** Every failure of a kind of volume is one that the Pod is told of; a mistake of the programmer is not a kind's failure. */
function asVolumeFailure(volume: string, error: unknown): VolumeFailure {
  if (error instanceof AssertionError) throw error
  return volumeFailed.is(error) ? error : volumeFailed.make({ volume, reason: messageOf(error) }, error)
}
