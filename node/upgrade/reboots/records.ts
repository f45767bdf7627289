// What the cluster agrees on about turns to reboot: each machine's request, which is part of its report on upgrades,
// and one record of whose turn it is. Both lie among the records of upgrades, which guests and witnesses read as well.
// What cannot be understood counts as none.
import type { PeerId } from '../../../protocol/base/ids.ts'
import { upgradePrefix } from '../../../protocol/state/rows.ts'
import { isObject, type Json, parseObject } from '../../peer/records.ts'
import type { StateReader } from '../../store/types.ts'

export const rebootsKey = `${upgradePrefix}reboots`

/**
 * Each machine that has leave to reboot finds its turn under its id here, from `sizeLevel` on: the record of all may be
 * too long for guests to get it.
 */
export const leavePrefix = `${upgradePrefix}reboot-leave/`

/** What a machine says while its system asks for a reboot. */
export interface RebootRequest {
  /** Of the boot that is to end. */
  readonly bootId: string
  /** Its window, while that is closed. */
  readonly waitsFor?: string
  /** Why it could not reboot in its turn. */
  readonly failure?: string
}

/** A machine that may be down now. */
export interface Turn {
  readonly peer: PeerId
  readonly bootId: string
  /**
   * `draining`: Pods under disruption budgets leave it. `rebooting`: it has leave to go. `returned`: its Pods get time
   * to start.
   */
  readonly stage: 'draining' | 'rebooting' | 'returned'
  /** When the stage began, by the clock of the peer that led. */
  readonly sinceMs: number
}

/** A machine's last turn. */
export interface PastTurn {
  readonly endedMs: number
  /** Why it did not reboot. */
  readonly failure?: string
}

export interface Reboots {
  readonly version: 1
  /** Several machines may have a turn at once. Only in a large cluster, from `sizeLevel` on. */
  readonly isSeveral?: true
  readonly turn?: Turn
  /** The turns besides the first. */
  readonly alongside?: readonly Turn[]
  /** Since when the leader is the only one that could have the turn, while it waits whether others ask. */
  readonly leaderNextMs?: number
  readonly past: { readonly [peer: PeerId]: PastTurn }
  /** For people, by the names of machines: what each does or waits for. */
  readonly notes: { readonly [name: string]: string }
}

const textMostChars = 200

/** Guests write some of it, and it is shown on terminals. */
const text = (value: unknown): string =>
  typeof value === 'string' ? value.slice(0, textMostChars).replaceAll(/\p{C}/gu, ' ') : ''
const fields = (value: unknown): readonly (readonly [string, unknown])[] =>
  isObject(value) ? Object.entries(value) : []
const failureIn = (value: unknown): { readonly failure?: string } =>
  isObject(value) && text(value['failure']) !== '' ? { failure: text(value['failure']) } : {}

/** Reads a request; undefined unless it names a boot. */
export function requestRecord(value: unknown): RebootRequest | undefined {
  if (!isObject(value) || text(value['bootId']) === '') return undefined
  const waitsFor = text(value['waitsFor'])
  return { bootId: text(value['bootId']), ...(waitsFor === '' ? {} : { waitsFor }), ...failureIn(value) }
}

function turnRecord(value: unknown): Turn | undefined {
  if (!isObject(value)) return undefined
  const stage = (['draining', 'rebooting', 'returned'] as const).find((each) => each === value['stage'])
  return stage === undefined
    ? undefined
    : { peer: text(value['peer']), bootId: text(value['bootId']), stage, sinceMs: Number(value['sinceMs']) }
}

function rebootsRecord(value: Json | undefined): Reboots {
  const stored: readonly unknown[] = Array.isArray(value?.['alongside']) ? value['alongside'] : []
  const turns = [value?.['turn'], ...stored].flatMap((each) => turnRecord(each) ?? [])
  const past = fields(value?.['past']).map(
    ([peer, each]) => [peer, { endedMs: isObject(each) ? Number(each['endedMs']) : 0, ...failureIn(each) }] as const,
  )
  const notes = fields(value?.['notes']).map(([name, note]) => [name, String(note)] as const)
  const leaderNextMs = value?.['leaderNextMs']
  const waiting = typeof leaderNextMs === 'number' ? { leaderNextMs } : {}
  return {
    version: 1,
    ...turnFields(turns, value?.['isSeveral'] === true),
    ...waiting,
    past: Object.fromEntries(past),
    notes: Object.fromEntries(notes),
  }
}

/** Records that were read: that of a large cluster is long, and is looked at every second. */
const decoded = new WeakMap<Uint8Array, Reboots>()

/** The agreed record; an empty one where nobody has had a turn. */
export function readReboots(store: Pick<StateReader, 'get'>): Reboots {
  const bytes = store.get(rebootsKey)?.value
  if (bytes === undefined) return rebootsRecord(undefined)
  return decoded.getOrInsertComputed(bytes, () => rebootsRecord(parseObject(bytes)))
}

/** All turns of the record. */
export const rebootTurnsOf = ({ turn, alongside = [] }: Reboots): readonly Turn[] =>
  turn === undefined ? [] : [turn, ...alongside]

/** The reverse. */
export function turnFields(
  [turn, ...alongside]: readonly Turn[],
  isSeveral: boolean,
): Pick<Reboots, 'isSeveral' | 'turn' | 'alongside'> {
  return {
    ...(isSeveral ? { isSeveral } : {}),
    ...(turn === undefined ? {} : { turn }),
    ...(alongside.length === 0 ? {} : { alongside }),
  }
}

/** The turn of this machine, if it has one. */
export function readOwnTurn(store: Pick<StateReader, 'get'>, self: PeerId): Turn | undefined {
  const leave = turnRecord(parseObject(store.get(leavePrefix + self)?.value))
  return leave ?? rebootTurnsOf(readReboots(store)).find(({ peer }) => peer === self)
}
