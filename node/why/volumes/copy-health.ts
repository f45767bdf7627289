// How the copies of a volume stand, for `status`, `doctor`, metrics and the dashboard. Pure.
import type { CopyStatus } from '../../base/volume-status.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { timeMs } from '../../objects/times.ts'
import {
  assignmentOf,
  confirmedFailure,
  copiesOf,
  type Copy,
  dailyBytes,
  holderWords,
  recordOf,
  repositoriesOf,
} from '../../copies/api.ts'

/** A copy is overdue when it is older than two intervals and this, which leaves time for a round and a reboot. */
const overdueGraceMs = 600_000
/** Copies that send more in a day get a warning. For that, a burst counts as spread over at least an hour. */
const muchDailyBytes = 10e9
const measuredLeastMs = 3_600_000

type CopyTraffic = Pick<CopyStatus, 'dailyBytes' | 'sendsMuch'>

/** Something that goes wrong with the copies on one holder; `alone` if there is no holder. */
export interface CopyFault {
  readonly kind: 'alone' | 'volume' | 'holder' | 'full' | 'damaged' | 'unread' | 'trial'
  readonly holder: string
  /** For people, with the reason. */
  readonly phrase: string
}

/** The state of a volume's copies. */
export interface CopyHealth {
  readonly everyMs: number
  readonly holders: readonly string[]
  /** The newest good one: it is not damaged, and its trial read has not failed. */
  readonly newest: Copy | undefined
  /** Of the newest copy; 0 for one whose time lies in the future. */
  readonly ageMs: number | undefined
  /** The newest copy is too old, or there is none and should be by now. */
  readonly isOverdue: boolean
  readonly trial: CopyStatus['trial']
  readonly traffic: CopyTraffic
  readonly faults: readonly CopyFault[]
  /** Their phrases. */
  readonly problems: readonly string[]
  /** Why there are fewer holders than asked for. That is no fault as long as there is one. */
  readonly lack: string | undefined
}

function* faultsOf(
  volume: PersistentVolume,
  holders: readonly string[],
  lack: string | undefined,
): Generator<CopyFault> {
  if (holders.length === 0) yield { kind: 'alone', holder: '', phrase: lack ?? 'no node can hold a copy' }
  for (const { kind, holder, reason } of recordOf(volume).failures)
    if (holders.includes(holder)) yield { kind, holder, phrase: `${holderWords(holder)} got no copy: ${reason}` }
  for (const { holder, damage, readFailure, trial, retiredAt } of repositoriesOf(volume)) {
    if (retiredAt !== undefined) continue
    const copy = `the copy that ${holderWords(holder)} holds`
    const failure = confirmedFailure(trial)
    if (damage !== undefined)
      yield { kind: 'damaged', holder, phrase: `${copy} is damaged, and is being replaced: ${damage}` }
    else if (failure !== undefined && holders.includes(holder))
      yield { kind: 'trial', holder, phrase: `${copy} failed its trial restore: ${failure.reason}` }
    if (readFailure !== undefined) yield { kind: 'unread', holder, phrase: `${copy} does not count: ${readFailure}` }
  }
}

function trafficOf(volume: PersistentVolume, holders: readonly string[]): CopyTraffic {
  const repositories = repositoriesOf(volume)
  const sent = holders.flatMap((holder) => repositories.findLast((one) => one.holder === holder)?.sent ?? [])
  if (sent.length === 0) return {}
  const sustained = sent.map(({ bytes, overMs }) => ({ bytes, overMs: Math.max(overMs, measuredLeastMs) }))
  return { dailyBytes: dailyBytes(sent), sendsMuch: dailyBytes(sustained) > muchDailyBytes || undefined }
}

/** How the copies of a volume stand; undefined if it is to have none. */
export function copyHealthOf(volume: PersistentVolume, nowMs: number): CopyHealth | undefined {
  const assignment = assignmentOf(volume)
  if (assignment?.everyMs === undefined) return undefined
  const { everyMs, holders, since, lack } = assignment
  const unread = repositoriesOf(volume).filter(({ readFailure }) => readFailure !== undefined)
  const newest = copiesOf(volume).find(
    ({ damage, repository }) => damage === undefined && !unread.some(({ name }) => name === repository),
  )
  const ageOf = (at: string | undefined): number => Math.max(0, nowMs - (timeMs(at) ?? nowMs))
  const ageMs = newest === undefined ? undefined : ageOf(newest.at)
  const isOverdue = Math.min(ageMs ?? Number.POSITIVE_INFINITY, ageOf(since)) > 2 * everyMs + overdueGraceMs
  const [trial] = repositoriesOf(volume)
    .flatMap((repository) => (repository.damage === undefined ? (repository.trial ?? []) : []))
    .filter(({ passedAt }) => passedAt !== undefined)
    .map(({ passedAt, isSample = false }) => ({ ageMs: ageOf(passedAt), isSample }))
    .sort((a, b) => a.ageMs - b.ageMs)
  const faults = [...faultsOf(volume, holders, lack)]
  const problems = faults.map(({ phrase }) => phrase)
  return {
    everyMs,
    holders,
    newest,
    ageMs,
    isOverdue,
    trial,
    faults,
    problems,
    lack,
    traffic: trafficOf(volume, holders),
  }
}
