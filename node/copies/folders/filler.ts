// Restores the host folders and imported volumes of this node that ask for it, and reports on each how that went.
import { timestamp } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { WorkQueue, type WorkResult } from '../../base/work-queue.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { persistentVolumes } from '../../client/resource-types.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { outsideFolderOf } from '../../objects/volumes/imported.ts'
import { filling, isToBeFilled } from '../../objects/volumes/replacement.ts'
import { copiedAt } from '../../objects/volumes/snapshots.ts'
import type { FillerDeps } from '../filling/filler.ts'
import { type Copy, sourcesOf } from '../model/copies.ts'
import { folderFillOf } from '../model/folders.ts'
import { fillingAnnotation, orderOf } from '../model/replacing/filling.ts'
import { forgetRestore, restoreFolder } from './restore.ts'

/** One at a time, since folders may lie in each other. */
const queueLimits = { capacity: 10_000, concurrency: 1, backoffBaseMs: 1000, backoffMostMs: 30_000 }
/** A restore orders its folders before it writes their keys, so the first failures are not reported. */
const quietMs = 10_000

/** What it needs of the node. */
export interface FolderFillerDeps extends Omit<FillerDeps, 'folders'> {
  readonly instants: { whenUnused(volume: string, signal: AbortSignal, hostPath: string): Promise<void> }
}

/** A volume's order, for as long as that stays the same. */
interface Standing {
  readonly order: string
  readonly changed: AbortController
  readonly sinceMs: number
}

type Annotations = { readonly [name: string]: string | null }

/** A text that changes with what the volume asks for; empty if it asks for nothing. */
function orderIn(volume: PersistentVolume | undefined): string {
  if (volume === undefined || !isToBeFilled(volume) || volume.metadata.deletionTimestamp !== undefined) return ''
  return JSON.stringify([orderOf(volume), folderFillOf(volume)])
}

/** Follows the volumes of this node's host folders. */
export class FolderFiller {
  readonly #deps: FolderFillerDeps
  readonly #queue: WorkQueue
  readonly #standing = new Map<string, Standing>()

  constructor(deps: FolderFillerDeps) {
    this.#deps = deps
    this.#queue = new WorkQueue(
      {
        clock: deps.clock,
        run: (name, signal) => this.#look(name, signal),
        failed: (volume, error) => deps.logger.debug('a host folder was not restored', { volume, error }),
        overflowed: () => this.#standing.forEach((_standing, name) => this.#queue.add(name)),
      },
      queueLimits,
    )
  }

  /** Ends what runs. */
  stop(): Promise<void> {
    return this.#queue.stop()
  }

  /** A volume has changed, or is gone. */
  consider(volume: PersistentVolume): void {
    const { self, volumes, clock } = this.#deps
    const { name = '' } = volume.metadata
    if (outsideFolderOf(volume)?.node !== self) return
    const order = orderIn(volumes.get(name))
    if (order === this.#standing.get(name)?.order) return
    this.#standing.get(name)?.changed.abort()
    this.#standing.set(name, { order, changed: new AbortController(), sinceMs: clock.bootMs() })
    this.#queue.add(name)
  }

  /** What this node has cached may be from before the folder got its Pods. A guest may only list its volumes. */
  async #current(name: string): Promise<PersistentVolume | undefined> {
    const { items } = await this.#deps.client
      .resource(persistentVolumes)
      .list({ fieldSelector: `metadata.name=${name}` })
    return items[0]
  }

  async #look(name: string, stopping: AbortSignal): Promise<WorkResult> {
    const { clock, volumesDirectory } = this.#deps
    const standing = this.#standing.get(name)
    const volume = await this.#current(name)
    if (standing?.order !== orderIn(volume)) return {}
    const [copy] = volume === undefined || standing.order === '' ? [] : sourcesOf(volume)
    if (volume === undefined || copy === undefined) {
      await forgetRestore({ volume: name, volumesDirectory })
      return {}
    }
    const signal = AbortSignal.any([stopping, standing.changed.signal])
    try {
      await this.#say(volume, await this.#restore(volume, copy, signal))
      return {}
    } catch (error) {
      if (!signal.aborted && clock.bootMs() - standing.sinceMs >= quietMs)
        await this.#say(volume, fillingAnnotation(volume, { state: 'failed', message: messageOf(error) }))
      throw error
    }
  }

  async #restore(volume: PersistentVolume, copy: Copy, signal: AbortSignal): Promise<Annotations> {
    const { repositories, instants, recorder, clock, volumesDirectory } = this.#deps
    const { name = '' } = volume.metadata
    const path = outsideFolderOf(volume)?.path ?? ''
    const fill = folderFillOf(volume)
    const done = await restoreFolder({
      ...fill,
      volume: name,
      path,
      copy,
      volumesDirectory,
      signal,
      open: async () => (await repositories.open(name, copy, signal)).restic,
      whenUnused: () => instants.whenUnused(name, signal, path),
    })
    recorder.event(referenceTo(persistentVolumes, volume), 'Normal', 'FolderRestore', done)
    if (fill.mode === 'prepare') return fillingAnnotation(volume, { state: 'filled', copy })
    return { [filling]: null, [copiedAt]: timestamp(clock.wallMs()) }
  }

  /** The answer to one order must not pass for that to the next. */
  async #say(asked: PersistentVolume, annotations: Annotations): Promise<void> {
    const { name = '' } = asked.metadata
    const volume = await this.#current(name)
    if (orderIn(volume) !== orderIn(asked)) return
    const metadata = { resourceVersion: volume?.metadata.resourceVersion, annotations }
    await this.#deps.client.resource(persistentVolumes).patch(name, undefined, { metadata })
  }
}
