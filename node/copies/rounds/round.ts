// One round of a volume: brings each holder that is due a copy of one instant, writes the record, and then prunes and
// checks. A copy enters the record only when it is whole, and a snapshot is removed only after the record has ceased to
// name it. So a daemon may be killed anywhere.
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { required } from '../../../protocol/base/assert.ts'
import { timestamp, withTimeout } from '../../base/clock.ts'
import { ShoalError } from '../../base/errors.ts'
import { persistentVolumes } from '../../client/resource-types.ts'
import type { Instant, LiveFolder } from '../../kubelet/volumes/instant/types.ts'
import { outsideFolderOf } from '../../objects/volumes/imported.ts'
import { hostSource } from '../folders/source.ts'
import { type CopyAssignment, receiversOf } from '../model/assignment.ts'
import { copyWithData } from '../model/copies.ts'
import { placeSecretOf, repositoryName } from '../model/names.ts'
import { compressedFormat, portableFormat, type Snapshot } from '../model/record.ts'
import { requestsOf, tagOf } from '../model/requests.ts'
import { type Location, locationText, straysOf } from '../model/strays.ts'
import { ifMissing } from '../../platform/failures.ts'
import { copyDamaged, notCopied, resticFailed } from '../errors.ts'
import { cutBackFromTries, hookTimeoutMs, slowReadMs } from '../limits.ts'
import { afterReading, isReadDue, whileReading } from '../reading/plan.ts'
import { Draft } from './draft.ts'
import { addedBytes, inventoryOf, verify } from './inventory.ts'
import { type Delivery, isForMove } from './plan.ts'
import { type RoundSource, VolumeReader } from './reader.ts'
import { currentAt } from './records.ts'
import { RollbackGuard } from './rollback.ts'
import { beforeShrinking, cutBack } from './thinning.ts'
import { tryOneCopy } from './trial.ts'
import type { Destination, RoundDeps, RoundOrder } from './types.ts'
import { keepUp } from './upkeep.ts'

/**
 * Whether the volume is copied so often that what makes its next instant quick is worth its room: in rounds, or for a
 * move.
 */
export const isCopiedOften = ({ everyMs, requests }: CopyAssignment): boolean =>
  everyMs !== undefined || requests.some(({ to = '' }) => placeSecretOf(to) === undefined)

export class Round {
  readonly #deps: RoundDeps
  readonly #order: RoundOrder
  readonly #name: string
  readonly #draft: Draft
  readonly #guard: RollbackGuard

  constructor(deps: RoundDeps, order: RoundOrder) {
    this.#deps = deps
    this.#order = order
    this.#name = order.volume.metadata.name ?? ''
    this.#draft = new Draft(deps, order)
    this.#guard = new RollbackGuard(deps, order, this.#draft)
  }

  /**
   * What goes wrong with a copy stands in the record afterwards. Rejects if that cannot be written, or the signal ends
   * the round.
   */
  async run(): Promise<void> {
    const draft = this.#draft
    await this.#guard.begin()
    if (!this.#order.deliveries.some(isForMove)) await this.#examineOthers()
    const ready: Destination[] = []
    for (const delivery of this.#order.deliveries)
      await this.#trying([delivery], async () => void ready.push(await this.#inTurn(() => this.#prepare(delivery))))
    // A first copy may take hours, which the others must not wait for.
    ready.sort((a, b) => Number(draft.newest(a) === undefined) - Number(draft.newest(b) === undefined))
    const pending = new Set(ready)
    if (ready.length > 0) await this.#trying(pending, () => this.#deliver(pending))
    this.#order.group?.leave(this.#name)
    for (const destination of ready) this.#cutBackIfFull(destination)
    await this.#haveRead(ready)
    await draft.write()
    await this.#inTurn(async () => {
      for (const destination of ready) await keepUp(destination, draft, this.#order, this.#deps.clock.wallMs())
      await tryOneCopy(ready, draft, this.#order, this.#deps.clock)
    })
    await draft.write()
    await this.#deps.repositories.keepCaches(
      this.#name,
      draft.record.repositories.map(({ name }) => name),
    )
  }

  /** Looks for signs of a rollback in strays, and once in each repository that gets no more copies. */
  async #examineOthers(): Promise<void> {
    const { volume, assignment, learnt } = this.#order
    const { repositories } = this.#draft.record
    const inUse = receiversOf(assignment).map((holder) => currentAt(repositories, holder))
    const retired = repositories
      .filter((one) => one.damage === undefined && !inUse.includes(one))
      .map(({ holder, name }) => ({ holder, repository: name }))
      .filter((location) => learnt.get(locationText(location))?.examined === undefined)
    for (const location of retired) await this.#examine(location)
    for (const stray of straysOf(volume)) this.#draft.settleStray(stray, await this.#examine(stray))
  }

  /** Answers whether all that can be read there is known now. Otherwise the next round tries again. */
  async #examine({ holder, repository }: Location): Promise<boolean> {
    try {
      await this.#inTurn(async () => this.#guard.examine(await this.#open({ holder, tags: [] }, repository)))
      return true
    } catch (error) {
      this.#order.signal.throwIfAborted()
      // No failure here may keep the volume from its copies.
      const level = error instanceof ShoalError ? 'debug' : 'warn'
      this.#deps.logger[level]('a repository was not examined', { holder, repository, error })
      return copyDamaged.is(error)
    }
  }

  /** The holder's repository, which is whole: the one that it has, or else a new one. */
  async #prepare(delivery: Delivery): Promise<Destination> {
    const draft = this.#draft
    const { assignment } = this.#order
    const current = currentAt(draft.record.repositories, delivery.holder)
    const next = repositoryName(assignment.key, draft.record.round, receiversOf(assignment).indexOf(delivery.holder))
    // Without one in the record there may be one that a daemon has begun before it was killed.
    let destination = await this.#open(delivery, current?.name ?? next)
    if (current === undefined) await this.#deps.seeder.seed(destination, this.#order.signal)
    try {
      await this.#guard.examine(destination)
      await this.#verify(destination)
    } catch (error) {
      if (!copyDamaged.is(error)) throw error
      if (draft.newest(destination) !== undefined) {
        await draft.damaged(destination, error.message)
        destination = await this.#open(delivery, next)
      }
      await this.#begin(destination)
    }
    if (assignment.needsPortable === true && (await this.#formatOf(destination)) !== portableFormat) {
      destination = await this.#open(delivery, next)
      await this.#begin(destination)
    }
    if (assignment.mayCompress === true) await this.#compress(destination)
    const { checkedAt = timestamp(this.#deps.clock.wallMs()) } = draft.repository(destination)
    draft.change(destination, { checkedAt })
    return destination
  }

  async #begin(destination: Destination): Promise<void> {
    await destination.files.removeAll(destination.repository)
    const format = this.#order.assignment.mayCompress === true ? compressedFormat : portableFormat
    await destination.restic.init(format)
    destination.learnt.inventory = new Map()
    this.#draft.change(destination, { format })
  }

  /** A repository in a backup location keeps its format, so that whatever could read its backups still can. */
  async #compress(destination: Destination): Promise<void> {
    // A retry makes the copy without it, in case this step is what fails.
    if (this.#draft.failureAt(destination.holder) !== undefined) return
    const format = await this.#formatOf(destination)
    if (format !== portableFormat || placeSecretOf(destination.holder) !== undefined) return
    // If the daemon is killed here, the record must not claim the old format.
    this.#draft.change(destination, { format: undefined })
    await this.#draft.write()
    await destination.restic.enableCompression()
    await this.#formatOf(destination)
  }

  async #formatOf(destination: Destination): Promise<number | undefined> {
    const format = this.#draft.repository(destination).format ?? (await destination.restic.format())
    this.#draft.change(destination, { format })
    return format
  }

  /** Has other machines read the copies of this round, where that is due. A move reads its copy itself. */
  async #haveRead(destinations: readonly Destination[]): Promise<void> {
    const { readers, clock } = this.#deps
    const draft = this.#draft
    const due = destinations.flatMap((destination) => {
      const { holder, repository } = destination
      const before = draft.repository(destination)
      const newest = before.snapshots.at(-1)
      if (newest?.round !== draft.record.round || isForMove(destination) || !isReadDue(before, clock.wallMs()))
        return []
      return [{ holder, repository, id: newest.id }]
    })
    for (const copy of due) {
      const asking = readers.ask(copy, this.#order.signal)
      const isSlow = (await withTimeout(clock, slowReadMs, asking, undefined)) === undefined
      if (isSlow) {
        for (const one of due) draft.change(one, whileReading(draft.repository(one)))
        await draft.write()
      }
      const outcomes = await asking
      draft.change(copy, afterReading(draft.repository(copy), copy.id, outcomes, clock.wallMs()))
    }
  }

  async #open(delivery: Delivery, repository: string): Promise<Destination> {
    const { learnt, signal } = this.#order
    const location = locationText({ holder: delivery.holder, repository })
    const known = learnt.getOrInsertComputed(location, () => ({}))
    const isBackground = !isForMove(delivery)
    const open = await this.#deps.repositories.open(
      this.#name,
      { holder: delivery.holder, repository },
      signal,
      isBackground,
    )
    return { ...open, ...delivery, learnt: known }
  }

  /** Rejects with copyDamaged unless the repository is whole, with the snapshots of the record and `more`. */
  async #verify(destination: Destination, ...more: readonly string[]): Promise<void> {
    const { files, repository, learnt } = destination
    const inventory = await inventoryOf(destination)
    if ((await files.size(repository, { kind: 'config', name: '' })) === undefined)
      throw copyDamaged.make({ reason: 'the repository is gone' })
    const recorded = this.#draft.repository(destination).snapshots.map(({ id }) => id)
    await verify(destination, inventory, learnt.inventory, [...recorded, ...more])
    learnt.inventory = inventory
  }

  /** Destinations that need no instant, or fail before it, are taken out of `pending`. */
  async #deliver(pending: Set<Destination>): Promise<void> {
    const { clock, instants } = this.#deps
    const { assignment, signal, group } = this.#order
    const destinations = [...pending]
    const reader = new VolumeReader(await this.#source(), this.#order, this.#draft)
    const { folder, hostPath } = reader.source
    const awaited = assignment.requests.filter(({ isLast }) => isLast === true).map(tagOf)
    if (destinations.some(({ tags }) => tags.some((tag) => awaited.includes(tag))))
      await instants.whenUnused(this.#name, signal)
    const [first] = destinations
    if (first !== undefined && destinations.length === 1 && this.#stillTags(first).length > 0) {
      return this.#backUp(first, reader, { folder, atMs: clock.wallMs(), frozenMs: 0 }, undefined)
    }
    const at = timestamp(clock.wallMs())
    // A hook may write something, or be what brings the data to the disk. A host folder may be on any file system.
    const isComparable = assignment.hook === undefined && hostPath === undefined
    const fingerprint = isComparable ? await this.#deps.fingerprint(folder, signal) : undefined
    const current = destinations.filter(
      (one) => one.tags.length === 0 && this.#equalCopy(one, fingerprint) !== undefined,
    )
    const isShared = (await group?.isNeeded(this.#name, current.length < pending.size, signal)) === true
    for (const destination of isShared ? [] : current) {
      this.#draft.add(destination, { ...required(this.#draft.newest(destination), 'the equal copy'), at })
      pending.delete(destination)
    }
    if (pending.size > 0) await this.#capture(pending, reader, fingerprint)
  }

  async #capture(pending: Set<Destination>, reader: VolumeReader, fingerprint: string | undefined): Promise<void> {
    const { assignment, signal, group } = this.#order
    const wish = {
      hook: assignment.hook === undefined ? undefined : { ...assignment.hook, timeoutMs: hookTimeoutMs },
      isRepeated: isCopiedOften(assignment),
      hostPath: reader.source.hostPath,
      exclude: reader.excluded([...pending]),
      acceptsLive: reader.acceptsLive([...pending]),
      readAhead: (live: LiveFolder) => this.#inTurn(() => this.#readAhead(pending, reader, live, fingerprint)),
      group,
      signal,
    }
    await this.#deps.instants.use(this.#name, wish, async (instant) => {
      const [first] = pending
      for (const destination of pending) {
        if (destination !== first && this.#draft.newest(destination) === undefined) await this.#draft.write()
        await this.#trying([destination], () =>
          this.#inTurn(() => this.#backUp(destination, reader, instant, fingerprint)),
        )
      }
    })
  }

  async #readAhead(
    pending: Set<Destination>,
    reader: VolumeReader,
    live: LiveFolder,
    earlier: string | undefined,
  ): Promise<readonly string[]> {
    // The earlier fingerprint is from before changes were tracked.
    const mayBeEqual = pending.values().some((destination) => this.#equalCopy(destination, earlier) !== undefined)
    const fingerprint = mayBeEqual ? await this.#deps.fingerprint(reader.source.folder, this.#order.signal) : undefined
    const unread: (readonly string[])[] = []
    for (const destination of pending) {
      await this.#trying([destination], async () => {
        try {
          unread.push(await reader.readAhead(destination, live, this.#equalCopy(destination, fingerprint)))
        } catch (error) {
          pending.delete(destination)
          await this.#suspect(destination, error)
          throw error
        }
      })
    }
    if (pending.size === 0) throw notCopied.make({ reason: 'no holder is left for which to freeze its Pods' })
    return unread.flat()
  }

  async #source(): Promise<RoundSource> {
    const { volumesDirectory } = this.#deps
    const hostFolder = outsideFolderOf(this.#order.volume)
    if (hostFolder === undefined) return { folder: await this.#folder(), exclude: [] }
    const { path, exclude } = await hostSource(hostFolder.path, volumesDirectory)
    return { folder: join(volumesDirectory, this.#name), hostPath: path, exclude }
  }

  /**
   * The volume's folder. One that no Pod has used yet is not there, and counts as empty; one that had data is lost with
   * its disk.
   */
  async #folder(): Promise<string> {
    const folder = join(this.#deps.volumesDirectory, this.#name)
    if (
      copyWithData(this.#order.volume) === undefined ||
      (await stat(folder).catch(ifMissing(undefined))) !== undefined
    )
      return folder
    throw notCopied.make({
      reason: "the volume's folder is missing on its node: restore it from a copy with `shoal volume recover`",
    })
  }

  /** Those of a holder's requests that say that no Pod has the volume. */
  #stillTags({ tags }: Delivery): readonly string[] {
    const still = this.#order.assignment.requests.filter(({ isStill }) => isStill === true).map(tagOf)
    return tags.filter((tag) => still.includes(tag))
  }

  /** Pods may have written meanwhile if such a request was withdrawn. */
  async #checkStill(delivery: Delivery): Promise<void> {
    const tags = this.#stillTags(delivery)
    if (tags.length === 0) return
    const { items } = await this.#deps.client
      .resource(persistentVolumes)
      .list({ fieldSelector: `metadata.name=${this.#name}` }, this.#order.signal)
    const standing = items.flatMap(requestsOf).map(tagOf)
    if (!tags.every((tag) => standing.includes(tag)))
      throw notCopied.make({ reason: 'the request for this copy was withdrawn' })
  }

  /** The holder's newest copy, if the volume is as it was for that. */
  #equalCopy(destination: Destination, fingerprint: string | undefined): Snapshot | undefined {
    const { last } = destination.learnt
    const newest = this.#draft.newest(destination)
    return last?.id === newest?.id && last?.fingerprint === fingerprint ? newest : undefined
  }

  async #backUp(
    destination: Destination,
    reader: VolumeReader,
    instant: Instant,
    fingerprint: string | undefined,
  ): Promise<void> {
    const draft = this.#draft
    const { learnt, tags } = destination
    const before = draft.newest(destination)
    const filesBefore = learnt.inventory
    try {
      await this.#guard.note(destination, instant.atMs)
      const saved = await reader.save(destination, instant)
      const { id, isPartial, isLive } = saved
      const isExact = ![isPartial, isLive].includes(true)
      await this.#checkStill(destination)
      await this.#verify(destination, id)
      learnt.last = fingerprint === undefined || !isExact ? undefined : { id, fingerprint }
      draft.add(
        destination,
        { ...saved, at: timestamp(instant.atMs), tags: tags.length === 0 ? undefined : tags },
        addedBytes(filesBefore, learnt.inventory),
      )
      await this.#guard.taken()
    } catch (error) {
      await this.#suspect(destination, error)
      throw error
    }
    if (before !== undefined && before === beforeShrinking(draft.repository(destination).snapshots)) {
      draft.tell(
        'Normal',
        'VolumeShrank',
        `The volume has lost more than half of its size. Its copy of ${before.at} is kept longer than others.`,
      )
    }
  }

  /** Draws the consequences for the repository from a copy that has failed. */
  async #suspect(destination: Destination, error: unknown): Promise<void> {
    if (copyDamaged.is(error) && this.#draft.newest(destination) !== undefined)
      await this.#draft.damaged(destination, error.message)
    // Whether the repository is the cause, a check will show.
    if (resticFailed.is(error) || copyDamaged.is(error)) destination.learnt.inventory = undefined
  }

  #inTurn<T>(step: () => Promise<T>): Promise<T> {
    return this.#order.turns?.run(step) ?? step()
  }

  #cutBackIfFull(destination: Destination): void {
    const failure = this.#draft.failureAt(destination.holder)
    if (failure?.kind !== 'full' || failure.tries < cutBackFromTries) return
    this.#draft.change(destination, {
      snapshots: cutBack(this.#draft.repository(destination).snapshots, this.#order.assignment),
    })
  }

  /** Notes a failure for those of these holders that have got no copy. */
  async #trying(deliveries: Iterable<Delivery>, step: () => Promise<void>): Promise<void> {
    try {
      await step()
    } catch (error) {
      this.#order.signal.throwIfAborted()
      for (const delivery of deliveries) if (!this.#draft.isServed(delivery.holder)) this.#draft.fail(delivery, error)
    }
  }
}
