// Writes to a zone and reads it back after each write. A provider's report of success proves nothing: some ignore a
// change, and some apply it to other records too.
import { type ProviderFault, providerFailed } from '../errors.ts'
import { readBackPausesMs } from '../limits.ts'
import type { Change, ZoneRecord } from '../types.ts'

/** The operations of a provider. `list` and `pause` reject with `providerFailed`, and `write` may. */
export interface ZoneWriter {
  list(): Promise<readonly ZoneRecord[]>
  /** `listed` is the latest listing. A fault that it returns concerns only these changes. */
  write(changes: readonly Change[], listed: readonly ZoneRecord[]): Promise<ProviderFault | undefined>
  /** Waits, and drops whatever is cached. */
  pause(ms: number): Promise<void>
}

/** The provider itself changes these with every write. */
const derivedTypes = ['SOA', 'RRSIG', 'NSEC', 'NSEC3']

/** Whether two records have the same name and type. Such a set has one TTL (RFC 2181, 5.2). */
export const isSameSet = (a: ZoneRecord, b: ZoneRecord): boolean => a.name === b.name && a.type === b.type

/** Whether two records are equal, apart from their TTLs. */
export const isSameRecord = (a: ZoneRecord, b: ZoneRecord): boolean => isSameSet(a, b) && a.value === b.value

const isIn = (changes: readonly Change[], one: ZoneRecord): boolean =>
  changes.some(({ record }) => isSameRecord(record, one))

/** As in a zone file, so that a person can create the record again. */
const lineOf = ({ name, ttlSeconds, type, value, content = value }: ZoneRecord): string =>
  [name, ttlSeconds ?? [], type, content].flat().join(' ')

/** The records that are gone or different, although no change names them. New records harm no existing one. */
function lostRecords(changes: readonly Change[], before: readonly ZoneRecord[], after: readonly ZoneRecord[]) {
  const keyOf = (one: ZoneRecord): string => {
    const sharesTtl = changes.some(({ record }) => isSameSet(record, one))
    return JSON.stringify([one.name, one.type, one.value, sharesTtl || one.ttlSeconds])
  }
  const present = new Set(after.map(keyOf))
  return before.filter((one) => !present.has(keyOf(one)) && !derivedTypes.includes(one.type) && !isIn(changes, one))
}

/** It counts, because some providers keep duplicates, and a change deletes one of them. */
function isApplied({ action, record }: Change, before: readonly ZoneRecord[], after: readonly ZoneRecord[]): boolean {
  const countIn = (records: readonly ZoneRecord[]): number => records.filter((one) => isSameRecord(one, record)).length
  return action === 'add' ? countIn(after) > 0 : countIn(after) < Math.max(countIn(before), 1)
}

const notApplied = (detail: string): ProviderFault => ({ reason: 'ChangeNotApplied', detail })

/** A series of writes. The listing after one write is the baseline of the next. */
export class CheckedWrites {
  readonly #writer: ZoneWriter
  readonly #planned: readonly Change[]
  #listed: readonly ZoneRecord[] | undefined

  /** The records of the `planned` changes are the cluster's own, so the loss of one is no cause for an alarm. */
  constructor(writer: ZoneWriter, planned: readonly Change[]) {
    this.#writer = writer
    this.#planned = planned
  }

  /** Makes one write and returns its fault. Rejects with the reason `RecordsChanged` if other records have changed. */
  async write(changes: readonly Change[]): Promise<ProviderFault | undefined> {
    const before = this.#listed ?? (await this.#writer.list())
    const fault = await this.#writer.write(changes, before)
    const missedIn = (records: readonly ZoneRecord[]) =>
      fault === undefined ? changes.find((change) => !isApplied(change, before, records)) : undefined
    // A write that failed may have done damage too.
    let after = await this.#writer.list()
    for (const pauseMs of readBackPausesMs) {
      if (missedIn(after) === undefined && lostRecords(changes, before, after).length === 0) break
      try {
        await this.#writer.pause(pauseMs)
        after = await this.#writer.list()
      } catch (error) {
        this.#refuseLosses(lostRecords(changes, before, after))
        throw error
      }
    }
    this.#listed = after
    const lost = lostRecords(changes, before, after)
    this.#refuseLosses(lost)
    if (lost.length > 0) return notApplied(`it also removed ${lost.map(lineOf).join(', ')}`)
    const missed = missedIn(after)
    return missed === undefined ? fault : notApplied(`it did not ${missed.action} ${lineOf(missed.record)}`)
  }

  #refuseLosses(lost: readonly ZoneRecord[]): void {
    const foreign = lost.filter((one) => !isIn(this.#planned, one))
    if (foreign.length > 0)
      throw providerFailed.make({ reason: 'RecordsChanged', detail: foreign.map(lineOf).join('; ') })
  }
}
