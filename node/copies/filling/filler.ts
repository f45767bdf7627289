// Fills the volumes of this machine that begin as a copy: from the first of those that they name that can be read. It
// says on the volume how far it is. No Pod gets a volume before `copiedAt` stands on it, so a daemon may be killed
// anywhere, and the next one begins again.
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { type Clock, delay, timestamp } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import { unlessAborted } from '../../base/unless-aborted.ts'
import { WorkQueue, type WorkResult } from '../../base/work-queue.ts'
import type { Client } from '../../client/client.ts'
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts'
import { persistentVolumes } from '../../client/resource-types.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { type Copy, sourcesOf } from '../model/copies.ts'
import { holderWords } from '../model/names.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { filling, fillNested, isToBeFilled, replaces } from '../../objects/volumes/replacement.ts'
import { instantOf } from '../model/replacing/choices.ts'
import { type Filling, fillingAnnotation, fillingOf, orderOf } from '../model/replacing/filling.ts'
import { isFilledOnlyIfMissing } from '../model/restoring.ts'
import { copiedAt } from '../../objects/volumes/snapshots.ts'
import { ifMissing } from '../../platform/failures.ts'
import { unpack, type Unpacking, type VolumeFolders } from './unpacking.ts'

/**
 * The copies of one instant are tried so often, with a pause between, before an older instant is: a holder may only
 * restart.
 */
const triesOfInstant = 3
const pauseMs = 2000
/** A volume that nobody can give another copy is tried again after this. */
const againMs = 30_000
const queueLimits = { capacity: 10_000, concurrency: 2, backoffBaseMs: 500, backoffMostMs: againMs }

export interface FillerDeps {
  /** This machine's Node. */
  readonly self: string
  /** As somebody who may read this machine's volumes and say how they are filled. */
  readonly client: Client
  readonly clock: Clock
  readonly logger: Logger
  readonly recorder: Pick<EventRecorder, 'event'>
  readonly repositories: { open(volume: string, copy: Copy, signal: AbortSignal): Promise<Pick<Unpacking, 'restic'>> }
  readonly folders: VolumeFolders
  readonly volumesDirectory: string
  /** The volumes, as this machine knows them. */
  readonly volumes: { get(name: string): PersistentVolume | undefined; list(): readonly PersistentVolume[] }
}

/**
 * Whether a controller waits for the answer, and decides what follows. Otherwise the volume is open to Pods as soon as
 * it is filled.
 */
const isSuccessor = ({ metadata }: PersistentVolume): boolean => metadata.annotations?.[replaces] !== undefined

export class Filler {
  readonly #deps: FillerDeps
  readonly #queue: WorkQueue
  /** What the folders of volumes hold that no Pod has had yet, by name. */
  readonly #held = new Map<string, Copy>()
  readonly #running = new Map<string, { readonly order: string; readonly abort: AbortController }>()

  constructor(deps: FillerDeps) {
    this.#deps = deps
    this.#queue = new WorkQueue(
      {
        clock: deps.clock,
        run: (name, signal) => this.#look(name, signal),
        failed: (volume, error) => deps.logger.debug('the filling of a volume was broken off', { volume, error }),
        // The last pass of a move, for which Pods are stopped.
        isUrgent: (name) => this.#held.has(name),
        overflowed: () => deps.volumes.list().forEach((volume) => this.consider(volume)),
      },
      queueLimits,
    )
  }

  /** Ends what runs. */
  stop(): Promise<void> {
    return this.#queue.stop()
  }

  /** A volume has changed, or is gone. */
  consider({ metadata: { name = '' } }: PersistentVolume): void {
    const volume = this.#deps.volumes.get(name)
    const running = this.#running.get(name)
    if (volume === undefined || !this.#isMine(volume)) {
      running?.abort.abort()
      this.#held.delete(name)
      return
    }
    if (running !== undefined && running.order !== orderOf(volume)) running.abort.abort()
    if (running?.order !== orderOf(volume) && this.#isDue(volume)) this.#queue.add(name)
  }

  #isMine(volume: PersistentVolume): boolean {
    return (
      isOwnVolume(volume) &&
      homeOf(volume) === this.#deps.self &&
      isToBeFilled(volume) &&
      volume.metadata.deletionTimestamp === undefined
    )
  }

  #isDue(volume: PersistentVolume | undefined): volume is PersistentVolume {
    if (volume === undefined || !this.#isMine(volume) || sourcesOf(volume).length === 0) return false
    return !isSuccessor(volume) || (fillingOf(volume)?.state ?? 'working') === 'working'
  }

  async #look(name: string, stopping: AbortSignal): Promise<WorkResult> {
    // What this machine knows may be from before the volume got its Pods, whose data would be replaced. A guest may
    // list its volumes, not get them.
    const {
      items: [volume],
    } = await this.#deps.client.resource(persistentVolumes).list({ fieldSelector: `metadata.name=${name}` }, stopping)
    if (!this.#isDue(volume)) return {}
    const abort = new AbortController()
    this.#running.set(name, { order: orderOf(volume), abort })
    try {
      return await this.#answer(volume, await this.#fill(volume, AbortSignal.any([stopping, abort.signal])))
    } finally {
      this.#running.delete(name)
    }
  }

  async #fill(volume: PersistentVolume, signal: AbortSignal): Promise<Filling> {
    const sources = sourcesOf(volume)
    const held = sources.find(({ id }) => id === this.#held.get(volume.metadata.name ?? '')?.id)
    if (held !== undefined) return { state: 'filled', copy: held }
    // A machine that has kept its disk has newer data than any backup.
    const [first] = sources
    const isThere = (): Promise<boolean> =>
      stat(join(this.#deps.volumesDirectory, volume.metadata.name ?? '')).then(() => true, ifMissing(false))
    if (first !== undefined && isFilledOnlyIfMissing(volume) && (await isThere()))
      return { state: 'filled', copy: first }
    const reasons = new Map<string, string>()
    for (const copies of Map.groupBy(sources, instantOf).values()) {
      for (let tries = 0; tries < triesOfInstant; tries++) {
        if (tries > 0) await unlessAborted(delay(this.#deps.clock, pauseMs), signal)
        for (const copy of copies) {
          try {
            await this.#unpack(volume, copy, signal)
            return { state: 'filled', copy }
          } catch (error) {
            signal.throwIfAborted()
            reasons.set(holderWords(copy.holder), messageOf(error))
          }
        }
      }
    }
    return { state: 'failed', message: [...reasons].map(([holder, reason]) => `from ${holder}: ${reason}`).join('; ') }
  }

  async #unpack(volume: PersistentVolume, copy: Copy, signal: AbortSignal): Promise<void> {
    const { repositories, folders, clock, logger, volumesDirectory } = this.#deps
    const { name = '' } = volume.metadata
    const held = this.#held.get(name)
    this.#held.delete(name)
    const what =
      held === undefined ? `unpacks the copy that ${holderWords(copy.holder)} holds` : 'unpacks what has changed'
    let saying = Promise.resolve()
    const say = (message: string): void => {
      saying = saying
        .then(() => this.#say(volume, fillingAnnotation(volume, { state: 'working', message })))
        .catch((error: unknown) =>
          logger.debug('the progress of a volume could not be written', { volume: name, error }),
        )
    }
    say(what)
    try {
      const { restic } = await repositories.open(name, copy, signal)
      const report = (percent: number): void => say(`${what}: ${percent} %`)
      await unpack(folders, clock, {
        restic,
        copy,
        held,
        isNested: volume.metadata.annotations?.[fillNested] !== undefined,
        folder: join(volumesDirectory, name),
        workshop: folders.workshop(name),
        report,
        signal,
      })
      this.#held.set(name, copy)
    } finally {
      // The answer must be the last word.
      await saying
    }
  }

  async #answer(volume: PersistentVolume, outcome: Filling): Promise<WorkResult> {
    const { recorder, clock } = this.#deps
    if (isSuccessor(volume)) await this.#say(volume, fillingAnnotation(volume, outcome))
    else if (outcome.state === 'filled')
      await this.#say(volume, { [filling]: null, [copiedAt]: timestamp(clock.wallMs()) })
    else {
      recorder.event(
        referenceTo(persistentVolumes, volume),
        'Warning',
        'ProvisioningFailed',
        `The volume cannot be filled yet: ${outcome.message}`,
      )
      return { againAfterMs: againMs }
    }
    return {}
  }

  async #say(
    { metadata: { name = '', uid } }: PersistentVolume,
    annotations: { readonly [name: string]: string | null },
  ): Promise<void> {
    await this.#deps.client.resource(persistentVolumes).patch(name, undefined, { metadata: { uid, annotations } })
  }
}
