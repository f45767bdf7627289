// The record of a volume's copies while a round changes it. What goes wrong is also told on the claim, where people
// look.
import { messageOf, ShoalError } from '../../base/errors.ts'
import { persistentVolumes } from '../../client/resource-types.ts'
import { noInstant } from '../../kubelet/volumes/instant/errors.ts'
import { repositoriesOf } from '../model/copies.ts'
import { holderWords } from '../model/names.ts'
import {
  type CopyFailure,
  type CopyRecord,
  recordAnnotation,
  recordOf,
  type Repository,
  type Snapshot,
} from '../model/record.ts'
import { isSpared } from '../model/rollback.ts'
import { storedText } from '../model/stored.ts'
import { locationText, withDropped } from '../model/strays.ts'
import { withTraffic } from '../model/traffic.ts'
import { holderFull, notCopied, resticFailed } from '../errors.ts'
import { reasonChars } from '../limits.ts'
import type { RepositoryAddress } from '../repositories.ts'
import { hasSnapshot, inventoryOf } from './inventory.ts'
import type { Delivery } from './plan.ts'
import { currentAt, repositoryAt, tidied, withFailure, withRepository, withSnapshot } from './records.ts'
import type { Destination, RoundDeps, RoundOrder } from './types.ts'

/** Whose fault a failure is. */
export function kindOf(error: unknown): CopyFailure['kind'] {
  if (holderFull.is(error)) return 'full'
  const isOwn = !(error instanceof ShoalError) || [noInstant, notCopied, resticFailed].some((kind) => kind.is(error))
  return isOwn ? 'volume' : 'holder'
}

export class Draft {
  readonly #deps: RoundDeps
  readonly #order: RoundOrder
  #record: CopyRecord
  #written = ''
  /** A record with a later round than this was not written by this round. */
  #ownRound: number

  constructor(deps: RoundDeps, order: RoundOrder) {
    this.#deps = deps
    this.#order = order
    const { volume } = order
    const { round, marked, markedAt, dropped, droppedSince = round + 1, failures } = recordOf(volume)
    const released = (one: Snapshot): Snapshot =>
      one.setBackAt === undefined || isSpared(one, volume, deps.clock.wallMs()) ? one : { ...one, setBackAt: undefined }
    const repositories = repositoriesOf(volume).map((one) => ({ ...one, snapshots: one.snapshots.map(released) }))
    this.#record = { round: round + 1, marked, markedAt, dropped, droppedSince, repositories, failures }
    this.#ownRound = round + 1
  }

  get record(): CopyRecord {
    return this.#record
  }

  repository(address: RepositoryAddress): Repository {
    return repositoryAt(this.#record, address)
  }

  newest(address: RepositoryAddress): Snapshot | undefined {
    return this.repository(address).snapshots.at(-1)
  }

  /** Whether the holder has got a copy in this round. */
  isServed(holder: string): boolean {
    return currentAt(this.#record.repositories, holder)?.snapshots.at(-1)?.round === this.#record.round
  }

  failureAt(holder: string): CopyFailure | undefined {
    return this.#record.failures.find((failure) => failure.holder === holder)
  }

  change(address: RepositoryAddress, fields: Partial<Repository>): void {
    this.#record = withRepository(this.#record, address, fields)
  }

  setMarked(marked: number | undefined, markedAt?: string): void {
    this.#record = { ...this.#record, marked, markedAt }
  }

  /** Ends the reading of a stray. With copies it joins the record, but does not replace its holder's repository. */
  settleStray(address: RepositoryAddress, isRead: boolean): void {
    const stray = this.repository(address)
    const others = this.#record.repositories.filter((one) => one !== stray)
    const isKept = stray.snapshots.length > 0
    const record = { ...this.#record, repositories: isKept ? [stray, ...others] : others }
    this.#record = withDropped(record, isRead && !isKept ? [address] : [])
  }

  /** Gives this round's number away, and takes the next. No copy of this round may be entered yet. */
  skipRound(): number {
    const { round } = this.#record
    this.#record = { ...this.#record, round: round + 1 }
    return round
  }

  /** Enters a copy of this round, and what was sent for it. */
  add(address: RepositoryAddress, snapshot: Omit<Snapshot, 'round'>, sentBytes = 0): void {
    const overMs = Date.parse(snapshot.at) - Date.parse((this.newest(address) ?? snapshot).at)
    this.change(address, { sent: withTraffic(this.repository(address).sent, { bytes: sentBytes, overMs }) })
    this.#record = withSnapshot(this.#record, address, { ...snapshot, round: this.#record.round })
  }

  /** Enters why a holder has got no copy. The same reason is told once. */
  fail({ holder, tags }: Delivery, error: unknown): void {
    const reason = messageOf(error)
    const before = this.failureAt(holder)
    const failure = { holder, tags, reason, kind: kindOf(error), lacksInstant: noInstant.is(error) || undefined }
    this.#record = withFailure(this.#record, failure, this.#deps.clock.wallMs())
    if (before?.reason !== this.failureAt(holder)?.reason)
      this.tell('Warning', 'CopyFailed', `No copy was brought to ${holderWords(holder)}: ${reason}`)
  }

  /** The repository gets no further copy. Those of its snapshots that are still there stay, as a last resort. */
  async damaged(destination: Destination, damage: string): Promise<void> {
    const inventory = await inventoryOf(destination)
    const snapshots = this.repository(destination).snapshots.filter(({ id }) => hasSnapshot(inventory, id))
    this.change(destination, { snapshots, damage: damage.slice(0, reasonChars) })
    this.#order.learnt.delete(locationText(destination))
    this.tell(
      'Warning',
      'CopyDamaged',
      `The copy that ${holderWords(destination.holder)} holds is damaged, and is made anew: ${damage}`,
    )
  }

  /** Writes it on the volume, thinned out, unless it stands there so. Rejects with notCopied if it is outdated. */
  async write(): Promise<void> {
    const { client, clock } = this.#deps
    const {
      volume: {
        metadata: { name = '', uid },
      },
    } = this.#order
    const record = this.#tidied(clock.wallMs())
    const text = storedText(record)
    if (text === this.#written) return
    const volumes = client.resource(persistentVolumes)
    // A machine that was set back with its memory goes on with a round that has long been followed by others.
    const { items } = await volumes.list({ fieldSelector: `metadata.name=${name}` })
    if (items.some((stored) => recordOf(stored).round > this.#ownRound))
      throw notCopied.make({ reason: 'the record of its copies is newer than this round' })
    this.#ownRound = record.round
    await volumes.patch(name, undefined, { metadata: { uid, annotations: { [recordAnnotation]: text } } })
    this.#record = record
    this.#written = text
  }

  /** A repository that this daemon has never examined leaves the record as a stray. */
  #tidied(nowMs: number): CopyRecord {
    const { assignment, learnt } = this.#order
    const record = tidied(this.#record, assignment, nowMs)
    const dropped = this.#record.repositories.flatMap(({ holder, name, damage }) => {
      const location = { holder, repository: name }
      const stays = record.repositories.some((one) => one.holder === holder && one.name === name)
      const isKnown = damage !== undefined || learnt.get(locationText(location))?.examined !== undefined
      return !stays && isKnown ? [location] : []
    })
    return withDropped(record, dropped)
  }

  /** Makes an event of the claim. */
  tell(type: 'Normal' | 'Warning', reason: string, message: string): void {
    const { recorder, logger } = this.#deps
    const { metadata, spec } = this.#order.volume
    if (spec?.claimRef !== undefined)
      recorder.event({ ...spec.claimRef, apiVersion: 'v1', kind: 'PersistentVolumeClaim' }, type, reason, message)
    if (type === 'Warning')
      logger.warn('something is wrong with the copies of a volume', { volume: metadata.name, reason, message })
  }
}
