// Sets up and takes down the volumes of storage drivers, call by call: attached, staged once for the machine, published
// for each Pod, and back. Each step is on disk before the driver hears of it (places.ts), and each may be repeated: CSI
// demands that of drivers. What happens to one volume happens in order, and to others meanwhile.
import { mkdir, stat } from 'node:fs/promises'
import { type Clock, delay, timestamp } from '../../../base/clock.ts'
import type { EventRecorder } from '../../../client/event-recorder.ts'
import type { Transport } from '../../../client/types.ts'
import type { Secret, SecretReference } from '../../../objects/generated/core-v1.ts'
import type { CSIDriver, VolumeAttachment } from '../../../objects/generated/storage-v1.ts'
import { attachedName, attachmentName, isAttachable } from '../../../objects/volumes/attachments.ts'
import { ifMissing } from '../../../platform/failures.ts'
import { csiFailed, pluginCallFailed } from '../../errors.ts'
import { csiAttachLookMs, csiDriverLookMs } from '../../limits.ts'
import { readObject } from '../../objects-reader.ts'
import { oneByOne } from '../../one-by-one.ts'
import { identityOf, type Refusal } from '../../view.ts'
import { giveToGroup, tellOfPassedOver } from '../group-ownership.ts'
import { roomAt, typeOfPath } from '../guarded-paths.ts'
import type { Room } from '../guarded-paths.ts'
import { isMountPoint, mountsIn } from '../mount-table.ts'
import type { TokenKeeper } from '../tokens.ts'
import type { PodVolume } from '../types.ts'
import { isFinal, isVolumeMissing, resourceExhausted } from './driver.ts'
import type { CsiDriver, PublishRequest, StageRequest, Texts, VolumeUsage } from './driver.ts'
import { type CsiDrivers, readDeclaration } from './drivers.ts'
import { InOrder } from '../../in-order.ts'
import type { CsiPlaces, PlacedVolume } from './places.ts'
import { capabilityOf, checkLifecycle, groupToGive, podAttributes } from './requests.ts'
import type { CsiSource } from './requests.ts'
import type { UsedVolumes } from './used-volumes.ts'

export interface CsiVolumesDeps {
  readonly transport: Transport
  readonly clock: Clock
  readonly tokens: TokenKeeper
  readonly recorder?: EventRecorder | undefined
  readonly drivers: Pick<CsiDrivers, 'get' | 'expect' | 'recount'>
  readonly used: Pick<UsedVolumes, 'take' | 'isAttached' | 'release'>
  readonly places: CsiPlaces
  /** Ends a Pod that can never start here, so that its controller makes another. */
  readonly refuse?: ((podUid: string, refusal: Refusal) => void) | undefined
}

/** Says what a set-up waits for; asked only if somebody wants to know. */
export type Report = (doing: () => Promise<string>) => void

/** On a CSIDriver or a PersistentVolume: the driver provides a plain folder or a link, and mounts nothing. */
const allowUnmounted = 'shoal.dev/allow-unmounted'

/** Ends the name of a folder among those of Pods that only records volumes which remain to be unstaged. */
const unstageSuffix = '-unstage'

const keyOf = ({ driver, handle }: Pick<CsiSource, 'driver' | 'handle'>): string => `${driver} ${handle}`

export class CsiVolumes {
  readonly #deps: CsiVolumesDeps
  readonly #nodeName: string
  readonly #order = new InOrder()

  constructor(deps: CsiVolumesDeps, nodeName: string) {
    this.#deps = deps
    this.#nodeName = nodeName
  }

  /** Where the volume lies, once it is all there for the Pod; undefined until then. */
  async find(wanted: PodVolume, source: CsiSource): Promise<string | undefined> {
    const placed = placedVolume(wanted, source)
    const target = this.#deps.places.target(placed)
    const isThere =
      (await this.#deps.places.published(placed)) === 'done' &&
      (source.isDevice || (await this.#isFolderThere(wanted, source)))
    return isThere ? target : undefined
  }

  /**
   * Makes the volume ready for the Pod. Rejects with volumeFailed, csiFailed, pluginCallFailed, or the signal's reason.
   */
  async setUp(wanted: PodVolume, source: CsiSource, signal: AbortSignal, report: Report): Promise<void> {
    const declared = await this.declared(source.driver)
    checkLifecycle(wanted.volume.name, source, declared)
    const attachedAs =
      source.isInline || !isAttachable(declared)
        ? undefined
        : attachedName({ driver: source.driver, volumeHandle: source.handle })
    const placed = { ...placedVolume(wanted, source), attachedAs }
    report(async () => 'another operation on this volume is in progress on this node')
    await this.#order.run(keyOf(source), async () => {
      signal.throwIfAborted()
      // The Pod may name it twice.
      if ((await this.find(wanted, source)) !== undefined) return
      const { places } = this.#deps
      const driver = this.#driver(source.driver, identityOf(wanted.pod).uid)
      await places.begin(placed)
      const publishContext =
        attachedAs === undefined ? {} : await this.#attached(wanted, source, attachedAs, signal, report)
      const isStaging = !source.isInline && driver.can('STAGE_UNSTAGE_VOLUME')
      const request = {
        volumeId: source.handle,
        publishContext,
        volumeContext: source.attributes,
        volumeCapability: capabilityOf(wanted.pod, source, driver),
        stagingTargetPath: isStaging ? places.staging(placed) : '',
      }
      // Somebody may have unmounted it since. A driver that mounts nothing there is asked once more for each Pod, which
      // it allows.
      const isStaged =
        (await places.staged(placed)) === 'done' && (source.isDevice || (await isMountPoint(request.stagingTargetPath)))
      if (isStaging && !isStaged) {
        const secrets = await this.secrets(source.stageSecret)
        report(async () => `${driver.name} has not answered NodeStageVolume yet`)
        await this.#stage(driver, placed, { ...request, secrets }, signal)
      }
      const publish = {
        ...request,
        ...(await this.#publishFields(wanted, source, declared)),
        targetPath: places.target(placed),
      }
      report(async () => `${driver.name} has not answered NodePublishVolume yet`)
      await places.notePublished(placed, 'begun')
      await driver.act('NodePublishVolume', publish, signal)
      await this.#checkPublished(wanted, source)
      const group = groupToGive(wanted.pod, source, declared, driver)
      report(async () => `the volume's files are being assigned to the group ${group}`)
      const onlyOnMismatch = wanted.pod.spec?.securityContext?.fsGroupChangePolicy === 'OnRootMismatch'
      const passedOver = group === undefined ? undefined : await giveToGroup(publish.targetPath, group, onlyOnMismatch)
      tellOfPassedOver(this.#deps.recorder, wanted.pod, wanted.volume.name, passedOver)
      await places.notePublished(placed, 'done')
    })
  }

  async #stage(driver: CsiDriver, volume: PlacedVolume, request: StageRequest, signal: AbortSignal): Promise<void> {
    const { places } = this.#deps
    const isFirst = (await places.staged(volume)) === 'none'
    await mkdir(request.stagingTargetPath, { recursive: true, mode: 0o750 })
    await places.noteStaged(volume, 'begun')
    try {
      await driver.act('NodeStageVolume', request, signal)
    } catch (error) {
      // A driver that refuses a volume may refuse to unstage it too, which would keep its Pod for ever.
      const isUntouched = isFirst && isFinal(error) && (await mountsIn(request.stagingTargetPath)).length === 0
      if (isUntouched) await places.noteStaged(volume, 'none')
      throw error
    }
    await places.noteStaged(volume, 'done')
  }

  /** A driver may mount where nobody else sees it: then the Pod would write to this machine's own disk, and lose it. */
  async #checkPublished(wanted: PodVolume, source: CsiSource): Promise<void> {
    const target = this.#deps.places.target(placedVolume(wanted, source))
    const isThere = source.isDevice
      ? (await stat(target).catch(ifMissing(undefined)))?.isBlockDevice() === true
      : await this.#isFolderThere(wanted, source)
    if (isThere) return
    const missing = source.isDevice ? 'there is no device' : 'nothing is mounted'
    const remedy = "the driver's container must mount the folder above with mountPropagation Bidirectional"
    const other = source.isDevice
      ? ''
      : `. If the driver never mounts, annotate its CSIDriver with ${allowUnmounted}=true`
    throw csiFailed.make({
      reason: `${source.driver} reports that the volume is ready, but ${missing} at ${target}: ${remedy}${other}`,
    })
  }

  async #isFolderThere(wanted: PodVolume, source: CsiSource): Promise<boolean> {
    const target = this.#deps.places.target(placedVolume(wanted, source))
    if (await isMountPoint(target)) return true
    const objects = [wanted.persistent, await this.declared(source.driver)]
    const isAllowed = objects.some((object) => object?.metadata.annotations?.[allowUnmounted] === 'true')
    return isAllowed && (await typeOfPath(target)) === 'folder'
  }

  /** Publishes a volume that is ready once more, with new tokens, if its driver has asked for that. */
  async refresh(wanted: PodVolume, source: CsiSource, signal: AbortSignal): Promise<void> {
    const declared = await this.declared(source.driver)
    if (declared?.spec.requiresRepublish !== true) return
    await this.#order.run(keyOf(source), async () => {
      signal.throwIfAborted()
      const { places } = this.#deps
      const placed = placedVolume(wanted, source)
      const driver = this.#driver(source.driver, identityOf(wanted.pod).uid)
      const publishContext =
        source.isInline || !isAttachable(declared)
          ? {}
          : ((await this.#attachment(source))?.status?.attachmentMetadata ?? {})
      await driver.act(
        'NodePublishVolume',
        {
          volumeId: source.handle,
          publishContext,
          volumeCapability: capabilityOf(wanted.pod, source, driver),
          targetPath: places.target(placed),
          stagingTargetPath: !source.isInline && driver.can('STAGE_UNSTAGE_VOLUME') ? places.staging(placed) : '',
          ...(await this.#publishFields(wanted, source, declared)),
        },
        signal,
      )
    })
  }

  /** Has the driver grow the volume's file system to `bytes`, if it has to do with that. */
  async grow(wanted: PodVolume, source: CsiSource, bytes: number, signal: AbortSignal): Promise<void> {
    await this.#order.run(keyOf(source), async () => {
      signal.throwIfAborted()
      const { places } = this.#deps
      const driver = this.#driver(source.driver, identityOf(wanted.pod).uid)
      if (!driver.can('EXPAND_VOLUME')) return
      const placed = placedVolume(wanted, source)
      await driver.act(
        'NodeExpandVolume',
        {
          volumeId: source.handle,
          volumePath: places.target(placed),
          stagingTargetPath: driver.can('STAGE_UNSTAGE_VOLUME') ? places.staging(placed) : '',
          capacityRange: { requiredBytes: bytes },
          volumeCapability: capabilityOf(wanted.pod, source, driver),
          secrets: await this.secrets(source.expandSecret),
        },
        signal,
      )
    })
  }

  /** The volume's room as the driver counts it, or else its file system; undefined if neither can. */
  async measure(wanted: PodVolume, source: CsiSource): Promise<Room | undefined> {
    const { places, drivers } = this.#deps
    const placed = placedVolume(wanted, source)
    const driver = drivers.get(source.driver)
    if (driver?.can('GET_VOLUME_STATS') !== true) return source.isDevice ? undefined : roomAt(places.target(placed))
    const usage = await driver.usage(
      source.handle,
      places.target(placed),
      source.isInline || !driver.can('STAGE_UNSTAGE_VOLUME') ? '' : places.staging(placed),
    )
    const of = (wantedUnit: string): VolumeUsage =>
      usage.find(({ unit }) => unit === wantedUnit) ?? { unit: wantedUnit, total: 0, used: 0, available: 0 }
    const [bytes, inodes] = [of('BYTES'), of('INODES')]
    return {
      bytes: bytes.total,
      freeBytes: bytes.total - bytes.used,
      availableBytes: bytes.available,
      inodes: inodes.total,
      freeInodes: inodes.available,
    }
  }

  /** Takes down all volumes of the Pod, whichever daemon has set them up. */
  async tearDown(podUid: string): Promise<void> {
    const volumes = await this.#deps.places.ofPod(podUid)
    const ends = volumes.map((volume) => this.#order.run(keyOf(volume), () => this.#takeDown(volume)))
    // All have their turn, also those behind one that fails.
    await Promise.allSettled(ends)
    await oneByOne(ends, (end) => end)
  }

  async #takeDown(volume: PlacedVolume): Promise<void> {
    const { places } = this.#deps
    const { driver, handle: volumeId } = volume
    if ((await places.published(volume)) !== 'none') {
      const targetPath = places.target(volume)
      await this.#driver(driver, volume.podUid)
        .act('NodeUnpublishVolume', { volumeId, targetPath })
        .catch((error: unknown) => ifNothingIsLeft(error, targetPath))
    }
    if (await places.endUse(volume))
      await this.#unstage(volume).catch((error: unknown) => this.#unstageLater(volume, error))
    await places.end(volume)
  }

  async #unstage(volume: PlacedVolume): Promise<void> {
    const { places, used } = this.#deps
    if ((await places.staged(volume)) !== 'none') {
      const stagingTargetPath = places.staging(volume)
      const driver = this.#driver(volume.driver, volume.podUid)
      try {
        await driver.act('NodeUnstageVolume', { volumeId: volume.handle, stagingTargetPath })
      } catch (error) {
        // It may be half done, so the next Pod must stage it again.
        await places.noteStaged(volume, 'begun')
        await ifNothingIsLeft(error, stagingTargetPath)
      }
    }
    await places.removeHome(volume)
    if (volume.attachedAs !== undefined) used.release(volume.attachedAs)
  }

  /**
   * Lets the Pod go although the driver failed to unstage its volume, if nothing is mounted any more. The volume is
   * recorded as that of a Pod that does not exist, which the kubelet tries to clean up until it succeeds.
   */
  async #unstageLater(volume: PlacedVolume, error: unknown): Promise<void> {
    const { places } = this.#deps
    if (!pluginCallFailed.is(error) || volume.podUid.endsWith(unstageSuffix)) throw error
    if (volume.isDevice || (await mountsIn(places.staging(volume))).length > 0) throw error
    const leftover = { ...volume, podUid: volume.podUid + unstageSuffix }
    await places.begin(leftover)
    await places.endUse(leftover)
  }

  /** How the driver wants to be treated, as far as anybody has said so. */
  declared(driver: string): Promise<CSIDriver | undefined> {
    return readDeclaration(this.#deps.transport, driver)
  }

  /** What is in the Secret; nothing without a reference. */
  async secrets(reference: SecretReference | undefined): Promise<Texts> {
    if (reference === undefined) return {}
    const { namespace = '', name = '' } = reference
    const secret = await readObject<Secret>(
      this.#deps.transport,
      `/api/v1/namespaces/${encodeURIComponent(namespace)}/secrets/${encodeURIComponent(name)}`,
    )
    if (secret === undefined)
      throw csiFailed.make({ reason: `the Secret ${namespace}/${name} that the driver needs is missing` })
    return Object.fromEntries(
      Object.entries(secret.data ?? {}).map(([key, value]) => [key, Buffer.from(value, 'base64').toString()]),
    )
  }

  #driver(name: string, podUid: string): CsiDriver {
    const driver = this.#deps.drivers.get(name)
    this.#deps.drivers.expect(name, podUid)
    if (driver === undefined)
      throw csiFailed.make({
        reason: `driver name ${name} not found in the list of registered CSI drivers: its node plugin is not running on this node, or has not registered yet`,
      })
    return driver
  }

  async #publishFields(
    wanted: PodVolume,
    source: CsiSource,
    declared: CSIDriver | undefined,
  ): Promise<Pick<PublishRequest, 'readonly' | 'secrets' | 'volumeContext'>> {
    const tokens = await this.#tokens(wanted, declared)
    const secrets = await this.secrets(source.publishSecret)
    const volumeContext = { ...source.attributes, ...podAttributes(wanted.pod, source, declared) }
    // Drivers keep secrets out of their logs.
    if (declared?.spec.serviceAccountTokenInSecrets === true)
      return { readonly: source.readOnly, secrets: { ...secrets, ...tokens }, volumeContext }
    return { readonly: source.readOnly, secrets, volumeContext: { ...volumeContext, ...tokens } }
  }

  async #tokens({ pod }: PodVolume, declared: CSIDriver | undefined): Promise<Texts> {
    const wishes = declared?.spec.tokenRequests ?? []
    if (wishes.length === 0) return {}
    const tokens = await Promise.all(
      wishes.map(async (wish) => {
        const { token, expiresMs } = await this.#deps.tokens.held(pod, wish)
        return [wish.audience, { token, expirationTimestamp: timestamp(expiresMs) }] as const
      }),
    )
    return { 'csi.storage.k8s.io/serviceAccount.tokens': JSON.stringify(Object.fromEntries(tokens)) }
  }

  /**
   * Waits until the volume is attached to this machine; answers what the driver's controller has to say to its node
   * plugin.
   */
  async #attached(
    wanted: PodVolume,
    source: CsiSource,
    name: string,
    signal: AbortSignal,
    report: Report,
  ): Promise<Texts> {
    const { used, clock } = this.#deps
    report(async () => {
      const error = (await this.#attachment(source))?.status?.attachError?.message
      return error === undefined
        ? 'the volume is not attached to this node yet'
        : `the volume cannot be attached to this node: ${error}`
    })
    await used.take(name)
    let driverLookMs = clock.bootMs()
    for (;;) {
      const { status } = ((await used.isAttached(name)) ? await this.#attachment(source) : undefined) ?? {}
      if (status?.attached === true) return status.attachmentMetadata ?? {}
      if (clock.bootMs() >= driverLookMs) {
        // The CSIDriver may be created after the Pod.
        const declared = await this.declared(source.driver)
        if (!isAttachable(declared)) {
          used.release(name)
          return {}
        }
        if (declared?.spec.nodeAllocatableUpdatePeriodSeconds !== undefined) await this.#giveUpIfFull(wanted, source)
        driverLookMs = clock.bootMs() + csiDriverLookMs
      }
      await delay(clock, csiAttachLookMs)
      signal.throwIfAborted()
    }
  }

  /**
   * A driver whose limit of volumes changes may find the machine full after the Pod was put there. Then the scheduler
   * must learn the new limit.
   */
  async #giveUpIfFull({ pod }: PodVolume, source: CsiSource): Promise<void> {
    if ((await this.#attachment(source))?.status?.attachError?.errorCode !== resourceExhausted) return
    await this.#deps.drivers.recount(source.driver)
    const message = `Node has reached its volume attachment limit, rejecting pod: no room for the volume ${source.name}`
    this.#deps.refuse?.(identityOf(pod).uid, { reason: 'VolumeAttachmentLimitExceeded', message })
    throw csiFailed.make({ reason: message })
  }

  #attachment({ driver, handle }: CsiSource): Promise<VolumeAttachment | undefined> {
    return readObject<VolumeAttachment>(
      this.#deps.transport,
      `/apis/storage.k8s.io/v1/volumeattachments/${attachmentName({ driver, volumeHandle: handle }, this.#nodeName)}`,
    )
  }
}

const placedVolume = ({ pod }: PodVolume, { name, driver, handle, isDevice }: CsiSource): PlacedVolume => ({
  podUid: identityOf(pod).uid,
  name,
  driver,
  handle,
  isDevice,
})

/** A volume that does not exist any more has nothing to be taken down, unless it is still mounted. */
async function ifNothingIsLeft(error: unknown, path: string): Promise<void> {
  if (!isVolumeMissing(error) || (await isMountPoint(path))) throw error
}
