// Notices during a round that the volume's disk was set back, and has the record spare the newer copies. Either the
// record names copies that the volume's mark does not know, or the record went back too, and only a holder has them.
import { timestamp } from '../../base/clock.ts'
import { outsideFolderOf } from '../../objects/volumes/imported.ts'
import { resticFailed } from '../errors.ts'
import { recordOf, type Snapshot } from '../model/record.ts'
import { keptUntil } from '../model/rollback.ts'
import type { Draft } from './draft.ts'
import { lastInstantBefore, type Mark, readMark, withInstant, writeMark } from './marks.ts'
import type { Destination, RoundDeps, RoundOrder } from './types.ts'

type Subject = Pick<RoundOrder, 'volume' | 'assignment'>

const latestOf = (...times: string[]): string => times.sort().at(-1) ?? ''

/** A host folder or imported volume has no mark: it may be on any disk. */
const markOf = async (volumesDirectory: string, { volume, assignment }: Subject): Promise<Mark | undefined> =>
  outsideFolderOf(volume) === undefined
    ? readMark(volumesDirectory, volume.metadata.name ?? '', assignment.key)
    : undefined

/** Tells which of the record's snapshots have data that the disk has lost. Undefined if it has lost none. */
function lostBy(mark: Mark | undefined, { volume }: Subject): ((snapshot: Snapshot) => boolean) | undefined {
  const { marked = 0, markedAt } = recordOf(volume)
  if (mark === undefined || marked === 0) return undefined
  // After a fork, the mark may have counted further on the side that was given up.
  const after = markedAt === undefined ? undefined : lastInstantBefore(mark, markedAt)
  if (after !== undefined) return ({ at }) => at > after
  return mark.round < marked ? ({ round }) => round > mark.round : undefined
}

/** The volumes that this daemon has marked since it started, by what it has learnt of them. */
const markedSinceStart = new WeakSet<RoundOrder['learnt']>()

/** Whether the record names copies that were taken after the present state of the volume's disk. */
export const isSetBack = async (volumesDirectory: string, subject: Subject): Promise<boolean> =>
  lostBy(await markOf(volumesDirectory, subject), subject) !== undefined

/** It serves one round. */
export class RollbackGuard {
  readonly #deps: Pick<RoundDeps, 'clock' | 'volumesDirectory'>
  readonly #order: RoundOrder
  readonly #draft: Draft
  #mark: Mark | undefined
  #marking: Promise<boolean> | undefined
  #markedAt: string | undefined
  #noticedAt: string | undefined

  constructor(deps: Pick<RoundDeps, 'clock' | 'volumesDirectory'>, order: RoundOrder, draft: Draft) {
    this.#deps = deps
    this.#order = order
    this.#draft = draft
  }

  get #now(): string {
    return timestamp(this.#deps.clock.wallMs())
  }

  /** One time for all that a round notices: the copies of one rollback are those with the same `setBackAt`. */
  #noticed(): string {
    return (this.#noticedAt ??= this.#now)
  }

  /** Compares the mark with the record. It comes first in a round. */
  async begin(): Promise<void> {
    const mark = await markOf(this.#deps.volumesDirectory, this.#order)
    this.#mark = mark
    const isLost = lostBy(mark, this.#order)
    if (isLost === undefined) return
    const setBackAt = this.#noticed()
    for (const { holder, name, snapshots } of this.#draft.record.repositories) {
      const spared = snapshots.map((one) => (isLost(one) ? { ...one, setBackAt: one.setBackAt ?? setBackAt } : one))
      this.#draft.change({ holder, repository: name }, { snapshots: spared, knownUntil: undefined })
    }
    this.#draft.setMarked(undefined)
    this.#tell(setBackAt)
  }

  /** Compares the mark with what a holder has, before anything is written there. Rejects as restic does. */
  async examine(destination: Destination): Promise<void> {
    const { files, repository, restic, learnt } = destination
    const { snapshots, knownUntil = this.#firstKnownUntil(destination) } = this.#draft.repository(destination)
    const names = (await files.list(repository, 'snapshots')).map(({ name }) => name)
    const isNew = (name: string): boolean =>
      learnt.examined?.has(name) !== true && !snapshots.some(({ id }) => name.startsWith(id))
    const mark = this.#mark
    this.#draft.change(destination, { knownUntil })
    if (mark !== undefined && names.some(isNew)) {
      try {
        const listed = (await restic.snapshots()).filter(({ id }) => !snapshots.some((one) => one.id === id))
        const later = listed.filter(({ at }) => at > knownUntil && lastInstantBefore(mark, at) !== undefined)
        if (later.length > 0) await this.#adopt(destination, later, names)
      } catch (error) {
        // A damaged repository must be found as such, or it would never be replaced.
        if (resticFailed.is(error)) await restic.check()
        throw error
      }
    }
    learnt.examined = new Set(names)
  }

  /**
   * Notes the instant in the mark, or else in the record. It must be stored before a holder has a snapshot of it: if
   * the daemon were killed then, the next one would take that snapshot for the sign of a rollback.
   */
  async note(destination: Destination, atMs: number): Promise<void> {
    const at = timestamp(atMs)
    this.#marking ??= this.#write(at)
    if (await this.#marking) return
    const { knownUntil = '' } = this.#draft.repository(destination)
    this.#draft.change(destination, { knownUntil: latestOf(at, knownUntil) })
    const mayGetMark = outsideFolderOf(this.#order.volume) === undefined
    if (mayGetMark) await this.#draft.write()
  }

  /** The record has got a new snapshot of that instant. */
  async taken(): Promise<void> {
    if ((await this.#marking) === true) this.#draft.setMarked(this.#draft.record.round, this.#markedAt)
  }

  async #write(at: string): Promise<boolean> {
    if (this.#mark === undefined) return false
    const { learnt } = this.#order
    const mark = withInstant(this.#mark, this.#draft.record.round, at, !markedSinceStart.has(learnt))
    markedSinceStart.add(learnt)
    this.#markedAt = at
    return writeMark(this.#deps.volumesDirectory, this.#order.volume.metadata.name ?? '', mark)
  }

  /** The mark says nothing of snapshots from before it was kept, which a clock may have put into the future. */
  #firstKnownUntil(destination: Destination): string {
    const { snapshots } = this.#draft.repository(destination)
    if (snapshots.length === 0) return timestamp(0)
    return latestOf(this.#now, ...snapshots.map(({ at }) => at))
  }

  /**
   * Enters snapshots that another life of this volume has made. That life may have pruned those of the record. None is
   * thinned out, since any may be the last one from before an earlier rollback.
   */
  async #adopt(
    destination: Destination,
    later: readonly Pick<Snapshot, 'id' | 'at'>[],
    present: readonly string[],
  ): Promise<void> {
    const draft = this.#draft
    const known = draft.record.repositories.flatMap(({ snapshots }) => snapshots.flatMap((one) => one.setBackAt ?? []))
    const { requests } = this.#order.assignment
    // A snapshot does not say whether it leaves files out.
    const isPartial = requests.some(({ to, exclude = [] }) => to === destination.holder && exclude.length > 0)
    const found = later.toSorted((a, b) => a.at.localeCompare(b.at))
    const adopted: Snapshot[] = []
    for (const one of found) {
      // Another holder may have shown the same rollback before.
      const setBackAt = known.sort().find((noticedAt) => noticedAt > one.at) ?? this.#noticed()
      const bytes = await destination.restic.sizeOf(one.id)
      adopted.push({ ...one, round: draft.skipRound(), bytes, setBackAt, isPartial: isPartial || undefined })
    }
    const left = draft.repository(destination).snapshots.filter(({ id }) => present.some((name) => name.startsWith(id)))
    draft.change(destination, { snapshots: [...left, ...adopted], knownUntil: found.at(-1)?.at })
    this.#tell(adopted.at(-1)?.setBackAt ?? this.#noticed())
  }

  #tell(setBackAt: string): void {
    const until = keptUntil(setBackAt)
    const message = `The volume's disk was set back to an earlier state. Its newer copies are kept until ${until}.`
    this.#draft.tell('Warning', 'VolumeSetBack', message)
  }
}
