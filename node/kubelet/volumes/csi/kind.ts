// Volumes of storage drivers (CSI) as the Pod worker knows volumes. A driver may take minutes, or hang: so the work
// goes on by itself, and the Pod's worker, which has to look after containers as well, only asks how far it is. Volumes
// of a running Pod are looked after in the same way.
import { delay } from '../../../base/clock.ts'
import { messageOf } from '../../../base/errors.ts'
import { referenceTo } from '../../../client/event-recorder.ts'
import { pods } from '../../../client/resource-types.ts'
import { volumeFailed } from '../../errors.ts'
import { csiPatienceMs } from '../../limits.ts'
import { identityOf } from '../../view.ts'
import type { Room } from '../guarded-paths.ts'
import type { PodVolume, VolumeContext, VolumeKind } from '../types.ts'
import { expandIfPending } from './expansion.ts'
import { sourceOf } from './requests.ts'
import type { CsiSource } from './requests.ts'
import type { CsiStorage } from './storage.ts'

/** A set-up on its way, or one whose end nobody has heard of yet. */
interface Attempt {
  readonly work: Promise<void>
  doing: () => Promise<string>
  /** Nobody waits for it at the moment. */
  isLeft: boolean
}

/** Makes the kind `csi`, of Pods and of persistent volumes. */
export function csiKind({ csi }: { readonly csi?: CsiStorage | undefined }): VolumeKind {
  const volumes = csi === undefined ? undefined : new CsiPodVolumes(csi)
  return {
    isReadOnly: false,
    hasDevices: true,
    isApart: true,
    serves: (wanted) => volumes !== undefined && sourceOf(wanted) !== undefined,
    setUp: async (wanted, context) => (volumes === undefined ? '' : volumes.setUp(wanted, context)),
    measure: async (wanted) => volumes?.measure(wanted),
    tearDown: async (podUid) => volumes?.tearDown(podUid),
  }
}

class CsiPodVolumes {
  readonly #csi: CsiStorage
  /** By Pod, then by the volume's name in it. */
  readonly #attempts = new Map<string, Map<string, Attempt>>()
  /** By Pod: ends what is done for it. */
  readonly #ends = new Map<string, AbortController>()

  constructor(csi: CsiStorage) {
    this.#csi = csi
  }

  async setUp(wanted: PodVolume, context: VolumeContext): Promise<string> {
    const source = sourceOf(wanted)
    if (source === undefined) throw volumeFailed.make({ volume: wanted.volume.name, reason: 'it is not a CSI volume' })
    const volumes = await this.#csi.volumes()
    const signal = AbortSignal.any([context.signal, this.#endOf(wanted).signal])
    const ready = await volumes.find(wanted, source)
    if (ready !== undefined) {
      this.#lookAfter(wanted, source, context, signal)
      return ready
    }
    await this.#wait(wanted, (report) => volumes.setUp(wanted, source, signal, report))
    const path = await volumes.find(wanted, source)
    if (path === undefined)
      throw volumeFailed.make({ volume: wanted.volume.name, reason: 'it was unmounted by another process' })
    this.#lookAfter(wanted, source, context, signal)
    return path
  }

  async measure(wanted: PodVolume): Promise<Room | undefined> {
    const source = sourceOf(wanted)
    return source === undefined ? undefined : (await this.#csi.volumes()).measure(wanted, source)
  }

  async tearDown(podUid: string): Promise<void> {
    this.#ends.get(podUid)?.abort()
    this.#ends.delete(podUid)
    // What is on its way may still write down what it does.
    await Promise.allSettled([...(this.#attempts.get(podUid)?.values() ?? [])].map(({ work }) => work))
    this.#attempts.delete(podUid)
    await (await this.#csi.volumes()).tearDown(podUid)
  }

  #endOf({ pod }: PodVolume): AbortController {
    const { uid } = identityOf(pod)
    return this.#ends.getOrInsertComputed(uid, () => new AbortController())
  }

  /**
   * Begins the work, unless it is on its way already, and waits a moment for it. Rejects with what it fails by, or with
   * what takes so long.
   */
  async #wait(
    { pod, volume }: PodVolume,
    begin: (report: (doing: () => Promise<string>) => void) => Promise<void>,
  ): Promise<void> {
    const { uid } = identityOf(pod)
    const ofPod = this.#attempts.getOrInsertComputed(uid, () => new Map<string, Attempt>())
    const attempt = ofPod.getOrInsertComputed(volume.name, () => this.#begin(uid, begin))
    attempt.isLeft = false
    const isLate = await Promise.race([
      attempt.work.then(
        () => false,
        () => false,
      ),
      delay(this.#csi.deps.clock, csiPatienceMs).then(() => true),
    ])
    if (isLate) {
      attempt.isLeft = true
      throw volumeFailed.make({ volume: volume.name, reason: await attempt.doing(), isUnderWay: true })
    }
    ofPod.delete(volume.name)
    await attempt.work
  }

  #begin(podUid: string, begin: (report: (doing: () => Promise<string>) => void) => Promise<void>): Attempt {
    let doing = async (): Promise<string> => 'it is being set up'
    const work = begin((now) => {
      doing = now
    })
    const attempt: Attempt = { work, doing: () => doing(), isLeft: false }
    const ended = (): void => {
      if (attempt.isLeft) this.#csi.deps.wake(podUid)
    }
    work.then(ended, ended)
    return attempt
  }

  /**
   * What a volume in use needs now and then. Nobody waits for it, and its failure harms nobody at once: the Pod is
   * told, and it is done again.
   */
  #lookAfter(wanted: PodVolume, source: CsiSource, context: VolumeContext, signal: AbortSignal): void {
    const { uid } = identityOf(wanted.pod)
    const ofPod = this.#attempts.getOrInsertComputed(uid, () => new Map<string, Attempt>())
    const key = `${wanted.volume.name} in use`
    if (ofPod.has(key)) return
    const work = this.#refresh(wanted, source, context, signal)
      .catch((error: unknown) => {
        if (signal.aborted) return
        this.#csi.deps.recorder.event(referenceTo(pods, wanted.pod), 'Warning', 'FailedMount', messageOf(error))
      })
      .finally(() => ofPod.delete(key))
    ofPod.set(key, { work, doing: async () => '', isLeft: false })
  }

  async #refresh(wanted: PodVolume, source: CsiSource, { objects }: VolumeContext, signal: AbortSignal): Promise<void> {
    const volumes = await this.#csi.volumes()
    await volumes.refresh(wanted, source, signal)
    const grow = (bytes: number): Promise<void> => volumes.grow(wanted, source, bytes, signal)
    await expandIfPending(this.#csi.deps, wanted, { objects, signal }, grow)
  }
}
