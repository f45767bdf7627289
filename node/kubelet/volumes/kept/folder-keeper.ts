// Looks after the folders of this peer as a whole: keeps those of deleted volumes, has all measured, and says on the
// Node what there is. It has no timer: the kubelet has it look. A peer without volumes in a cluster without deleted
// ones writes nothing.
import type { Clock } from '../../../base/clock.ts'
import { CoalescedRun } from '../../../base/coalesced-run.ts'
import type { Logger } from '../../../base/logger.ts'
import { Slots } from '../../../base/slots.ts'
import type { Client } from '../../../client/client.ts'
import { nodes as nodeType } from '../../../client/resource-types.ts'
import type { Node, PersistentVolume } from '../../../objects/generated/core-v1.ts'
import { isOwnVolume } from '../../../objects/volumes/classes.ts'
import {
  folderReportAnnotation,
  folderReportOf,
  folderReportText,
  purgeAnnotation,
  purgeKeyOf,
  purgeKeysOf,
} from '../../../objects/volumes/deleted.ts'
import { homeOf } from '../../../objects/volumes/matching.ts'
import { isToBeFilled } from '../../../objects/volumes/replacement.ts'
import { reclaimRetryMs } from '../../limits.ts'
import { KeptFolders } from './kept-folders.ts'
import { sizesMost } from './limits.ts'
import { unwanted } from './plan.ts'
import { isFolderLost, recordFolders, recordMount } from './presence.ts'
import { expireReplaced } from './replaced.ts'
import { FolderSizes } from './sizes.ts'

/** What tells how far `shoal undo` reaches. */
export interface UndoReach {
  /** All Nodes of the cluster. */
  readonly nodes: () => readonly Node[]
  /** Where this peer's journal of changes begins; undefined without one. */
  readonly journalSinceMs: () => number | undefined
}

export interface FolderKeeperDeps extends UndoReach {
  readonly client: Client
  readonly clock: Clock
  readonly logger: Logger
  readonly volumes: { get(name: string): PersistentVolume | undefined; list(): readonly PersistentVolume[] }
  /** Whether a Pod has the folder of this volume now. */
  readonly isUsed: (volume: string) => boolean
}

export class FolderKeeper {
  readonly #deps: FolderKeeperDeps
  readonly #nodeName: string
  readonly #directory: string
  readonly #kept: KeptFolders
  readonly #sizes: FolderSizes
  readonly #removals = new Slots(1)
  readonly #tidying: CoalescedRun
  readonly #measuring: CoalescedRun
  readonly #reporting: CoalescedRun
  #isMountRecorded = false
  /** Undefined until this daemon has looked. */
  #missing: readonly string[] | undefined
  #loaded: Promise<void> | undefined

  constructor(
    deps: FolderKeeperDeps,
    { nodeName, volumesDirectory }: { readonly nodeName: string; readonly volumesDirectory: string },
  ) {
    this.#deps = deps
    this.#nodeName = nodeName
    this.#directory = volumesDirectory
    this.#sizes = new FolderSizes(deps.clock, volumesDirectory)
    const sizeOf = (volume: string): number | undefined => folderReportOf(this.#node())?.sizes.get(volume)
    const volume = (name: string): PersistentVolume | undefined => {
      const found = deps.volumes.get(name)
      return found !== undefined && homeOf(found) === nodeName ? found : undefined
    }
    this.#kept = new KeptFolders({ ...deps, volume, sizeOf }, volumesDirectory)
    const repeated = (part: string, run: () => Promise<void>): CoalescedRun =>
      new CoalescedRun(
        {
          clock: deps.clock,
          run: () => this.#load().then(run),
          failed: (error) => deps.logger.debug('the folders of volumes could not be looked after yet', { part, error }),
        },
        reclaimRetryMs,
      )
    this.#tidying = repeated('removal', () => this.#removals.run(() => this.#tidy()))
    this.#measuring = repeated('sizes', () => this.#measure())
    this.#reporting = repeated('report', () => this.#report())
  }

  /**
   * Keeps the folder of a volume that is being deleted, and says so before the volume is gone. False if it is to be
   * removed now.
   */
  async keep(volume: PersistentVolume): Promise<boolean> {
    await this.#load()
    if (!(await this.#kept.keep(volume))) return false
    this.#reporting.changed()
    // A report that fails is logged and tried again. The deletion does not wait for that.
    await this.#reporting.whenIdle()
    return true
  }

  /** Removes what is no longer wanted, measures what is due, and reports, all in the background. */
  look(): void {
    this.#tidying.changed()
    this.#measuring.changed()
  }

  /** Removes the oldest kept folders while the disk is short. Answers whether it removed any. */
  async makeRoom(shortFolder?: string): Promise<boolean> {
    await this.#load()
    const hasRemoved = await this.#removals.run(
      async () => (await this.#kept.makeRoom(shortFolder)) || this.#kept.makeRoomFromReplaced(shortFolder),
    )
    if (hasRemoved) this.#reporting.changed()
    return hasRemoved
  }

  async stop(): Promise<void> {
    this.#sizes.stop()
    await Promise.all([this.#tidying.stop(), this.#measuring.stop(), this.#reporting.stop()])
  }

  #load(): Promise<void> {
    this.#loaded ??= this.#kept.load().catch((error: unknown) => {
      this.#loaded = undefined
      throw error
    })
    return this.#loaded
  }

  #node(): Node | undefined {
    return this.#deps.nodes().find(({ metadata }) => metadata.name === this.#nodeName)
  }

  #living(): readonly string[] {
    const own = this.#deps.volumes.list().filter((volume) => isOwnVolume(volume) && homeOf(volume) === this.#nodeName)
    return own.map(({ metadata }) => metadata.name ?? '').sort()
  }

  async #tidy(): Promise<void> {
    await this.#kept.tidy()
    const own = this.#node()
    // Without its own Node this peer does not know the others yet.
    if (own === undefined) return
    const view = { kept: this.#kept.list(), own, nodes: this.#deps.nodes(), nowMs: this.#deps.clock.wallMs() }
    for (const { volume } of unwanted(view))
      await this.#kept.remove(volume, 'it was purged, or undo does not reach it any more')
    this.#reporting.changed()
    const living = this.#living()
    await recordFolders(this.#directory, living)
    if (living.length > 0 && !this.#isMountRecorded) {
      await recordMount(this.#directory)
      this.#isMountRecorded = true
    }
    await expireReplaced(this.#directory, living, view.nowMs)
  }

  async #findMissing(): Promise<readonly string[]> {
    const missing: string[] = []
    for (const name of this.#living()) {
      const volume = this.#deps.volumes.get(name)
      const isSettled = volume !== undefined && volume.metadata.deletionTimestamp === undefined && !isToBeFilled(volume)
      if (isSettled && (await isFolderLost(this.#directory, name, this.#node()))) missing.push(name)
    }
    return missing.slice(0, sizesMost)
  }

  async #measure(): Promise<void> {
    this.#missing = await this.#findMissing()
    await this.#sizes.measure(
      this.#living(),
      this.#kept.list().map(({ volume }) => volume),
    )
    this.#reporting.changed()
  }

  async #report(): Promise<void> {
    const node = this.#node()
    if (node === undefined) return
    const deleted = this.#kept.list()
    const isAnyKept =
      deleted.length > 0 || this.#deps.nodes().some((other) => (folderReportOf(other)?.deleted.length ?? 0) > 0)
    const earlier = folderReportOf(node)
    // A daemon that has just started has not opened its journal yet. To say that it has none would end all kept
    // folders.
    const journalSinceMs = this.#deps.journalSinceMs() ?? earlier?.journalSinceMs
    const text = folderReportText({
      sizes: this.#sizes.of([...this.#living(), ...deleted.map(({ volume }) => volume)], earlier?.sizes),
      missing: this.#missing ?? earlier?.missing ?? [],
      deleted,
      journalSinceMs: isAnyKept ? journalSinceMs : undefined,
    })
    const { annotations, resourceVersion } = node.metadata
    if (text !== annotations?.[folderReportAnnotation])
      return this.#patch({ annotations: { [folderReportAnnotation]: text ?? null } })
    const purged = purgeKeysOf(node)
    const isFulfilled = purged.length > 0 && !deleted.some((one) => purged.includes(purgeKeyOf(one)))
    // By the version, a wish that somebody has added meanwhile is not lost.
    if (isFulfilled) await this.#patch({ resourceVersion, annotations: { [purgeAnnotation]: null } })
  }

  async #patch(metadata: object): Promise<void> {
    await this.#deps.client.resource(nodeType).patch(this.#nodeName, undefined, { metadata })
  }
}
