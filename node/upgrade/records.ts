// What the cluster agrees on about an upgrade: the wish, which the leader carries on step by step, and a report of each
// peer on its own machine. Both are read with care, since a newer build may have written them; one that cannot be
// understood counts as none.
import type { PeerId } from '../../protocol/base/ids.ts'
import type { Write } from '../../protocol/message/transaction.ts'
import type { Build } from '../platform/build.ts'
import {
  isObject,
  type Json,
  parseObject,
  putJson,
  strings,
  upgradeKey,
  upgradeReportsPrefix,
} from '../peer/records.ts'
import type { StateReader } from '../store/types.ts'
import { type RebootRequest, requestRecord } from './reboots/records.ts'

/**
 * What a wish in batches says of single machines. Every machine gets the wish again at each step, so that stays short,
 * and this is with the holders alone.
 */
const rosterKey = '/shoal/upgrade-roster'

/** Towards the wished build, or back to what each machine ran before. */
export type Aim = 'forward' | 'back'

/** A package, as it travels between peers. */
export interface Package {
  /** SHA-256, hexadecimal. */
  readonly hash: string
  readonly sizeBytes: number
}

export interface Wish {
  readonly id: string
  readonly build: Build
  readonly package: Package
  readonly aim: Aim
  /**
   * Whoever was there has done what `aim` says. What fails from then on concerns one late machine, and no other goes
   * back for it.
   */
  readonly reached: boolean
  /**
   * Builds that members ran when this was wished. Whoever runs another one by now was looked after by a person, and is
   * left alone.
   */
  readonly from: { readonly [peer: PeerId]: string }
  /** Members that were not Ready then, and need not be afterwards. */
  readonly unready: readonly PeerId[]
  /**
   * Several machines change at a time, and each fetches the package in its turn. Only in a large cluster, from
   * `sizeLevel` on.
   */
  readonly inBatches?: true
  /** The peer whose machine may change now. */
  readonly turn?: PeerId
  /** The rest of its batch. */
  readonly alongside?: readonly PeerId[]
  /** Members whose turn ended without a word of theirs; they get no other for this aim. */
  readonly passed: readonly PeerId[]
  /** When the last step was taken, by the wall clock of the peer that led. */
  readonly sinceMs: number
  /** Why the machines go back; with the aim `forward`, why they will once nobody has the turn. */
  readonly why?: string
}

/** A peer's last attempt to change its machine. It says that it begins before it does. */
export interface Attempt {
  /** Of the wish. */
  readonly id: string
  readonly aim: Aim
  /** `undone`: it is over, and the machine runs what it ran before. */
  readonly outcome: 'begun' | 'well' | 'undone'
  readonly reason?: string
}

/** What a peer says of its machine. */
export interface Report {
  readonly build: Build
  /** Hash of the package that lies on its disk, complete and checked; empty without one. */
  readonly holds: string
  readonly attempt?: Attempt
  readonly reboot?: RebootRequest
}

const text = (value: unknown): string => (typeof value === 'string' ? value : '')
const number = (value: unknown): number => (typeof value === 'number' ? value : 0)
const aimOf = (value: unknown): Aim => (value === 'back' ? 'back' : 'forward')

function buildRecord(value: unknown): Build | undefined {
  if (!isObject(value) || text(value['id']) === '') return undefined
  return {
    id: text(value['id']),
    version: text(value['version']),
    level: number(value['level']),
    processor: text(value['processor']),
  }
}

/** Reads a wish; undefined unless id, build and package are there. */
export function wishRecord(value: Json | undefined): Wish | undefined {
  const build = buildRecord(value?.['build'])
  const wanted = value?.['package']
  if (
    value === undefined ||
    build === undefined ||
    text(value['id']) === '' ||
    !isObject(wanted) ||
    !/^[0-9a-f]{64}$/.test(text(wanted['hash']))
  )
    return undefined
  const from = isObject(value['from']) ? value['from'] : {}
  return {
    id: text(value['id']),
    build,
    package: { hash: text(wanted['hash']), sizeBytes: number(wanted['sizeBytes']) },
    aim: aimOf(value['aim']),
    reached: value['reached'] === true,
    from: Object.fromEntries(Object.entries(from).map(([peer, before]) => [peer, text(before)])),
    unready: strings(value['unready']),
    passed: strings(value['passed']),
    sinceMs: number(value['sinceMs']),
    ...(value['inBatches'] === true ? { inBatches: true } : {}),
    ...(typeof value['turn'] === 'string' ? { turn: value['turn'] } : {}),
    ...(Array.isArray(value['alongside']) ? { alongside: strings(value['alongside']) } : {}),
    ...(typeof value['why'] === 'string' ? { why: value['why'] } : {}),
  }
}

/** Reads an attempt; undefined unless it says of which wish it was. */
export function attemptRecord(value: unknown): Attempt | undefined {
  if (!isObject(value) || text(value['id']) === '') return undefined
  const { outcome } = value
  return {
    id: text(value['id']),
    aim: aimOf(value['aim']),
    outcome: outcome === 'begun' || outcome === 'well' ? outcome : 'undone',
    ...(typeof value['reason'] === 'string' ? { reason: value['reason'] } : {}),
  }
}

/** Reads a peer's report; undefined unless it says what runs there. */
export function reportRecord(value: Json | undefined): Report | undefined {
  const build = buildRecord(value?.['build'])
  if (build === undefined) return undefined
  const attempt = attemptRecord(value?.['attempt'])
  const reboot = requestRecord(value?.['reboot'])
  return {
    build,
    holds: text(value?.['holds']),
    ...(attempt === undefined ? {} : { attempt }),
    ...(reboot === undefined ? {} : { reboot }),
  }
}

/** The upgrade that was wished last, without its roster: enough to know whose turn it is. */
export const readShortWish = (store: StateReader): Wish | undefined =>
  wishRecord(parseObject(store.get(upgradeKey)?.value))

/**
 * The upgrade that was wished last. Where the state is not held, one in batches names no machines but those whose turn
 * it is.
 */
export function readWish(store: StateReader): Wish | undefined {
  const wish = parseObject(store.get(upgradeKey)?.value)
  const roster = wish?.['inBatches'] === true ? parseObject(store.get(rosterKey)?.value) : undefined
  return wishRecord(roster !== undefined && roster['id'] === wish?.['id'] ? { ...wish, ...roster } : wish)
}

/** What stores a wish. Of the same one a newer build may have stored more than this one reads, and that is kept. */
export function wishWrites(store: StateReader, wish: Wish): readonly Write[] {
  const stored = parseObject(store.get(upgradeKey)?.value)
  const kept = stored?.['id'] === wish.id ? { ...stored, turn: undefined, alongside: undefined, why: undefined } : {}
  if (wish.inBatches !== true) return [putJson(upgradeKey, { ...kept, ...wish })]
  const { from, unready, passed, ...short } = wish
  const before = readWish(store)
  const isSame = before?.id === wish.id && before.passed.join() === passed.join()
  return [
    putJson(upgradeKey, { ...kept, ...short }),
    ...(isSame ? [] : [putJson(rosterKey, { id: wish.id, from, unready, passed })]),
  ]
}

/** All whose machines may change now. */
export const turnsOf = ({ turn, alongside = [] }: Wish): readonly PeerId[] =>
  turn === undefined ? [] : [turn, ...alongside]

/** The wish with these turns and no others. */
export function withTurns(wish: Wish, [turn, ...alongside]: readonly PeerId[]): Wish {
  const { turn: _turn, alongside: _alongside, ...rest } = wish
  return { ...rest, ...(turn === undefined ? {} : { turn }), ...(alongside.length === 0 ? {} : { alongside }) }
}

/** The reports of all peers that have made one. */
export function readReports(store: StateReader): ReadonlyMap<PeerId, Report> {
  return new Map(
    store.range(upgradeReportsPrefix).items.flatMap(({ key, value }) => {
      const report = reportRecord(parseObject(value))
      return report === undefined ? [] : [[key.slice(upgradeReportsPrefix.length), report] as const]
    }),
  )
}
