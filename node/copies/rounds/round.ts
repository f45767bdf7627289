// One round of a volume: brings each holder that is due a copy of one instant, writes the record, and then prunes and checks. A copy enters
// the record only when it is whole, and a snapshot is removed only after the record has ceased to name it. So a daemon may be killed anywhere.
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { type Clock, timestamp } from '../../base/clock.ts'
import { messageOf, ShoalError } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import type { Client } from '../../client/client.ts'
import type { EventRecorder } from '../../client/event-recorder.ts'
import { persistentVolumes } from '../../client/resource-types.ts'
import { noInstant } from '../../kubelet/volumes/instant/errors.ts'
import type { Instant, VolumeInstants } from '../../kubelet/volumes/instant/types.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { timeMs } from '../../objects/times.ts'
import { type CopyAssignment, receiversOf } from '../../objects/volumes/copies/assignment.ts'
import { repositoriesOf } from '../../objects/volumes/copies/copies.ts'
import { holderWords, placeSecretOf, repositoryName } from '../../objects/volumes/copies/names.ts'
import { type CopyFailure, type CopyRecord, recordAnnotation, recordOf, type Snapshot } from '../../objects/volumes/copies/record.ts'
import { requestsOf, tagOf } from '../../objects/volumes/copies/requests.ts'
import { storedText } from '../../objects/volumes/copies/stored.ts'
import { ifMissing } from '../../platform/failures.ts'
import { copyDamaged, holderFull, notCopied, resticFailed } from '../errors.ts'
import { checkEveryMs, cutBackFromTries, hookTimeoutMs, pruneAtSnapshots, reasonChars, unreadableChecks } from '../limits.ts'
import type { OpenRepository, Repositories } from '../repositories.ts'
import { hasSnapshot, type Inventory, inventoryOf, verify } from './inventory.ts'
import type { Delivery } from './plan.ts'
import { currentAt, repositoryAt, tidied, withFailure, withRepository, withSnapshot } from './records.ts'
import { beforeShrinking, cutBack } from './thinning.ts'

export interface RoundDeps {
  /** As somebody who may read this machine's volumes and write their records. */
  readonly client: Client
  readonly clock: Clock
  readonly logger: Logger
  readonly recorder: EventRecorder
  readonly repositories: Repositories
  readonly instants: Pick<VolumeInstants, 'use' | 'forget'>
  readonly volumesDirectory: string
  /** As `fingerprintOf`. */
  readonly fingerprint: (folder: string, signal: AbortSignal) => Promise<string | undefined>
}

/** What earlier rounds of this run of the daemon have learnt of a repository. Without it the next round only takes longer. */
export interface Learnt {
  inventory?: Inventory | undefined
  /** The fingerprint that the volume had before this snapshot was taken. */
  last?: { readonly id: string; readonly fingerprint: string } | undefined
  failedChecks?: number
  /** So many snapshots were thinned out and are still there: a place keeps those of its backups, and some buckets delete nothing. */
  held?: number
}

/** What a round is to do. `volume` was read from the replicated state a moment ago. */
export interface RoundOrder {
  readonly volume: PersistentVolume
  readonly assignment: CopyAssignment
  readonly deliveries: readonly Delivery[]
  /** By repository. */
  readonly learnt: Map<string, Learnt>
  readonly signal: AbortSignal
}

/** A repository that is ready for a copy. */
interface Destination extends OpenRepository, Delivery {
  readonly learnt: Learnt
}

/** Whether the volume is copied so often that what makes its next instant quick is worth its room: in rounds, or for a move. */
export const isCopiedOften = ({ everyMs, requests }: CopyAssignment): boolean =>
  everyMs !== undefined || requests.some(({ to = '' }) => placeSecretOf(to) === undefined)

function kindOf(error: unknown): CopyFailure['kind'] {
  if (holderFull.is(error)) return 'full'
  const isOwn = !(error instanceof ShoalError) || [noInstant, notCopied, resticFailed].some((kind) => kind.is(error))
  return isOwn ? 'volume' : 'holder'
}

export class Round {
  readonly #deps: RoundDeps
  readonly #order: RoundOrder
  readonly #name: string
  #record: CopyRecord
  #written = ''

  constructor(deps: RoundDeps, order: RoundOrder) {
    this.#deps = deps
    this.#order = order
    this.#name = order.volume.metadata.name ?? ''
    const { round, failures } = recordOf(order.volume)
    this.#record = { round: round + 1, repositories: repositoriesOf(order.volume), failures }
  }

  /** What goes wrong with a copy stands in the record afterwards. Rejects if that cannot be written, or the signal ends the round. */
  async run(): Promise<void> {
    const ready: Destination[] = []
    for (const delivery of this.#order.deliveries) await this.#trying([delivery], async () => void ready.push(await this.#prepare(delivery)))
    // A first copy may take hours, which the others must not wait for.
    ready.sort((a, b) => Number(this.#newest(a) === undefined) - Number(this.#newest(b) === undefined))
    if (ready.length > 0) await this.#trying(ready, () => this.#deliver(ready))
    for (const destination of ready) this.#makeRoom(destination)
    await this.#write()
    for (const destination of ready) await this.#maintain(destination)
    await this.#write()
    await this.#deps.repositories.keepCaches(this.#name, this.#record.repositories.map(({ name }) => name))
  }

  /** The holder's repository, which is whole: the one that it has, or else a new one. */
  async #prepare(delivery: Delivery): Promise<Destination> {
    const current = currentAt(this.#record.repositories, delivery.holder)
    const { assignment } = this.#order
    const next = repositoryName(assignment.key, this.#record.round, receiversOf(assignment).indexOf(delivery.holder))
    // Without one in the record there may be one that a daemon has begun before it was killed.
    let destination = await this.#open(delivery, current?.name ?? next)
    try {
      await this.#verify(destination)
    } catch (error) {
      if (!copyDamaged.is(error)) throw error
      if (this.#newest(destination) !== undefined) {
        await this.#damaged(destination, error.message)
        destination = await this.#open(delivery, next)
      }
      await destination.files.removeAll(destination.repository)
      await destination.restic.init()
      destination.learnt.inventory = new Map()
    }
    const { checkedAt = timestamp(this.#deps.clock.wallMs()) } = repositoryAt(this.#record, destination)
    this.#record = withRepository(this.#record, destination, { checkedAt })
    return destination
  }

  #isDamaged(destination: Destination): boolean {
    return repositoryAt(this.#record, destination).damage !== undefined
  }

  async #open(delivery: Delivery, repository: string): Promise<Destination> {
    const { learnt, signal } = this.#order
    const known = learnt.get(repository) ?? {}
    learnt.set(repository, known)
    return { ...await this.#deps.repositories.open(this.#name, { holder: delivery.holder, repository }, signal), ...delivery, learnt: known }
  }

  /** Rejects with copyDamaged unless the repository is whole, with the snapshots of the record and `more`. */
  async #verify(destination: Destination, ...more: readonly string[]): Promise<void> {
    const { files, repository, learnt } = destination
    const inventory = await inventoryOf(destination)
    if (await files.size(repository, { kind: 'config', name: '' }) === undefined) throw copyDamaged.make({ reason: 'the repository is gone' })
    const recorded = repositoryAt(this.#record, destination).snapshots.map(({ id }) => id)
    await verify(destination, inventory, learnt.inventory, [...recorded, ...more])
    learnt.inventory = inventory
  }

  async #deliver(destinations: readonly Destination[]): Promise<void> {
    const { clock, instants, volumesDirectory } = this.#deps
    const { assignment, signal } = this.#order
    const folder = join(volumesDirectory, this.#name)
    const hadData = this.#record.repositories.some(({ snapshots }) => (snapshots.at(-1)?.bytes ?? 0) > 0)
    if (hadData && await stat(folder).catch(ifMissing(undefined)) === undefined) {
      throw notCopied.make({ reason: 'the folder of the volume is gone from its peer: have the claim come back from a copy' })
    }
    const at = timestamp(clock.wallMs())
    const still = assignment.requests.filter(({ isStill }) => isStill === true).map(tagOf)
    const [only] = destinations
    if (only !== undefined && destinations.length === 1 && only.tags.some((tag) => still.includes(tag))) {
      return this.#backUp(only, { folder, atMs: clock.wallMs(), frozenMs: 0 }, undefined, () => this.#checkStill(still))
    }
    // A hook may write something, or be what brings the data to the disk.
    const fingerprint = assignment.hook === undefined ? await this.#deps.fingerprint(folder, signal) : undefined
    const changed = destinations.filter((destination) => !this.#confirm(destination, fingerprint, at))
    if (changed.length === 0) return
    const hook = assignment.hook === undefined ? undefined : { ...assignment.hook, timeoutMs: hookTimeoutMs }
    await instants.use(this.#name, { hook, isRepeated: isCopiedOften(assignment), signal }, async (instant) => {
      for (const destination of changed) {
        if (destination !== destinations[0] && this.#newest(destination) === undefined) await this.#write()
        await this.#trying([destination], () => this.#backUp(destination, instant, fingerprint))
      }
    })
  }

  /** Pods may have written meanwhile if such a request was withdrawn. */
  async #checkStill(tags: readonly string[]): Promise<void> {
    const { items } = await this.#deps.client.resource(persistentVolumes).list({ fieldSelector: `metadata.name=${this.#name}` }, this.#order.signal)
    const standing = items.flatMap(requestsOf).map(tagOf)
    if (!tags.every((tag) => standing.includes(tag))) throw notCopied.make({ reason: 'the request for this copy was withdrawn' })
  }

  /** If the volume is as it was for the holder's newest copy, that one counts as new; answers whether it is. */
  #confirm(destination: Destination, fingerprint: string | undefined, at: string): boolean {
    const { last } = destination.learnt
    const newest = this.#newest(destination)
    if (destination.tags.length > 0 || newest === undefined || last?.id !== newest.id || last.fingerprint !== fingerprint) return false
    this.#record = withSnapshot(this.#record, destination, { ...newest, round: this.#record.round, at })
    return true
  }

  async #backUp(destination: Destination, instant: Instant, fingerprint: string | undefined, check?: () => Promise<void>): Promise<void> {
    const { restic, learnt, tags } = destination
    const before = this.#newest(destination)
    try {
      const { id, bytes } = await restic.backup(instant, before?.id)
      await check?.()
      await this.#verify(destination, id)
      learnt.last = fingerprint === undefined ? undefined : { id, fingerprint }
      this.#record = withSnapshot(this.#record, destination, { id, round: this.#record.round, at: timestamp(instant.atMs), bytes, ...(tags.length === 0 ? {} : { tags }) })
    } catch (error) {
      if (copyDamaged.is(error) && before !== undefined) await this.#damaged(destination, error.message)
      // Whether the repository is the cause, a check will show.
      if (resticFailed.is(error) || copyDamaged.is(error)) learnt.inventory = undefined
      throw error
    }
    if (before !== undefined && before === beforeShrinking(repositoryAt(this.#record, destination).snapshots)) {
      this.#tell('Normal', 'VolumeShrank', `The volume has lost more than half of its size. Its copy of ${before.at} is kept longer than others.`)
    }
  }

  #makeRoom(destination: Destination): void {
    if ((this.#fullness(destination)?.tries ?? 0) < cutBackFromTries) return
    const snapshots = cutBack(repositoryAt(this.#record, destination).snapshots, this.#order.assignment.requests)
    this.#record = withRepository(this.#record, destination, { snapshots })
  }

  #fullness({ holder }: Destination): CopyFailure | undefined {
    return this.#record.failures.find((failure) => failure.holder === holder && failure.kind === 'full')
  }

  /** Removes what was thinned out, and now and then reads data again. What fails here takes no copy away, and is tried after the next round. */
  async #maintain(destination: Destination): Promise<void> {
    const isFull = this.#fullness(destination) !== undefined
    const hasGotCopy = this.#newest(destination)?.round === this.#record.round
    if (this.#isDamaged(destination) || !(isFull || hasGotCopy)) return
    const nowMs = this.#deps.clock.wallMs()
    const checkedMs = timeMs(repositoryAt(this.#record, destination).checkedAt) ?? nowMs
    const isCheckDue = hasGotCopy && Math.abs(nowMs - checkedMs) >= checkEveryMs
    try {
      if (isCheckDue) await this.#check(destination)
      const unnamed = await this.#unnamed(destination)
      const isPruneDue = isCheckDue ? unnamed.length > 0 : unnamed.length - (destination.learnt.held ?? 0) >= pruneAtSnapshots
      if (isFull || isPruneDue) await this.#prune(destination, unnamed, isFull)
    } catch (error) {
      this.#order.signal.throwIfAborted()
      if (copyDamaged.is(error)) await this.#damaged(destination, error.message)
      else this.#tell('Warning', 'CopyNotMaintained', `The copies that ${holderWords(destination.holder)} holds were not checked or thinned out: ${messageOf(error)}`)
    }
  }

  async #check(destination: Destination): Promise<void> {
    const { restic, learnt } = destination
    const { checks = 0 } = repositoryAt(this.#record, destination)
    try {
      await restic.check(checks)
    } catch (error) {
      // A disk that cannot read a file looks like a connection that breaks off.
      if (kindOf(error) === 'holder') learnt.failedChecks = (learnt.failedChecks ?? 0) + 1
      if ((learnt.failedChecks ?? 0) < unreadableChecks) throw error
      throw copyDamaged.make({ reason: `it cannot be read: ${messageOf(error)}` }, error)
    }
    learnt.failedChecks = 0
    // Once a day a copy is taken whatever the fingerprint says.
    learnt.last = undefined
    this.#record = withRepository(this.#record, destination, { checkedAt: timestamp(this.#deps.clock.wallMs()), checks: checks + 1 })
  }

  /** The snapshots of the repository that the record does not name. */
  async #unnamed(destination: Destination): Promise<readonly string[]> {
    const { snapshots } = repositoryAt(this.#record, destination)
    const listed = await destination.files.list(destination.repository, 'snapshots')
    return listed.map(({ name }) => name).filter((name) => !snapshots.some(({ id }) => name.startsWith(id)))
  }

  async #prune(destination: Destination, snapshots: readonly string[], isFull: boolean): Promise<void> {
    const { restic, learnt } = destination
    // The next round checks what is left.
    learnt.inventory = undefined
    learnt.held = snapshots.length
    if (snapshots.length > 0) await restic.forget(snapshots)
    learnt.held = (await this.#unnamed(destination)).length
    await restic.prune(isFull).catch((error: unknown) => {
      if (isFull || !holderFull.is(error)) throw error
      return restic.prune(true)
    })
  }

  /** The repository gets no further copy. Those of its snapshots that are still there stay, as a last resort. */
  async #damaged(destination: Destination, damage: string): Promise<void> {
    const inventory = await inventoryOf(destination)
    const snapshots = repositoryAt(this.#record, destination).snapshots.filter(({ id }) => hasSnapshot(inventory, id))
    this.#record = withRepository(this.#record, destination, { snapshots, damage: damage.slice(0, reasonChars) })
    this.#order.learnt.delete(destination.repository)
    this.#tell('Warning', 'CopyDamaged', `The copy that ${holderWords(destination.holder)} holds is damaged, and is made anew: ${damage}`)
  }

  /** Notes a failure for those of these holders that have got no copy. */
  async #trying(deliveries: readonly Delivery[], step: () => Promise<void>): Promise<void> {
    try {
      await step()
    } catch (error) {
      this.#order.signal.throwIfAborted()
      const reason = messageOf(error)
      for (const { holder, tags } of deliveries) {
        if (currentAt(this.#record.repositories, holder)?.snapshots.at(-1)?.round === this.#record.round) continue
        const isNews = !this.#record.failures.some((failure) => failure.holder === holder && failure.reason === reason.slice(0, reasonChars))
        this.#record = withFailure(this.#record, { holder, tags, reason, kind: kindOf(error) }, this.#deps.clock.wallMs())
        if (isNews) this.#tell('Warning', 'CopyFailed', `No copy was brought to ${holderWords(holder)}: ${reason}`)
      }
    }
  }

  #newest(destination: Destination): Snapshot | undefined {
    return repositoryAt(this.#record, destination).snapshots.at(-1)
  }

  async #write(): Promise<void> {
    const { client, clock } = this.#deps
    const { volume, assignment } = this.#order
    const record = tidied(this.#record, assignment, clock.wallMs())
    const text = storedText(record)
    if (text === this.#written) return
    await client.resource(persistentVolumes).patch(this.#name, undefined, { metadata: { uid: volume.metadata.uid, annotations: { [recordAnnotation]: text } } })
    this.#record = record
    this.#written = text
  }

  /** People look at the claim. */
  #tell(type: 'Normal' | 'Warning', reason: string, message: string): void {
    const { recorder, logger } = this.#deps
    const claim = this.#order.volume.spec?.claimRef
    if (claim !== undefined) recorder.event({ ...claim, apiVersion: 'v1', kind: 'PersistentVolumeClaim' }, type, reason, message)
    if (type === 'Warning') logger.warn('something is wrong with the copies of a volume', { volume: this.#name, reason, message })
  }
}
