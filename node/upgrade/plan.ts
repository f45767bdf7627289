// Decides how an upgrade goes on: whose machine is next, when all go back, and when it is over. One machine at a time,
// or in a large cluster one batch; the leader's last, and the next only when the last is back and well. Pure: the
// leader carries out what is answered, and any other peer that leads by then goes on from the agreed wish.
import type { OtherProcessor } from '../base/control.ts'
import { someOf } from '../base/many.ts'
import type { Build } from '../platform/build.ts'
import { atOnce, chooseSeveral, inOrder, isDependedOn, type Machine, majorityHindrance, tolerated } from './machines.ts'
import { type Aim, type Report, turnsOf, type Wish, withTurns } from './records.ts'

/** What to do now: agree on the wish as it goes on, or wait, and for what. */
export type Step = { readonly kind: 'change'; readonly wish: Wish } | { readonly kind: 'wait'; readonly for: string }

/**
 * A turn without a result, or a machine that is not well after it, ends the upgrade after this long. Above the time
 * that a machine gives its own daemon to come back, with what it takes to unpack and copy.
 */
export const turnMostMs = 15 * 60_000

const notBack = `it was not back within ${turnMostMs / 60_000} minutes`

/** The machine's attempt at what the wish aims at; undefined without one. */
const attemptAt = (wish: Wish, { report }: Machine): Report['attempt'] =>
  report?.attempt?.id === wish.id && report.attempt.aim === wish.aim ? report.attempt : undefined

/** The same once it is over. */
function resultAt(wish: Wish, machine: Machine): Report['attempt'] {
  const attempt = attemptAt(wish, machine)
  return attempt?.outcome === 'begun' ? undefined : attempt
}

/** Whether the machine's processor can run the build. */
export const fits = (build: Build, { report }: Machine): boolean => report?.build.processor === build.processor

/**
 * Machines that run something else and need a package of the same version for their own processor. They keep what they
 * have until then.
 */
export const otherProcessors = (build: Build, machines: readonly Machine[]): readonly OtherProcessor[] =>
  machines.flatMap(({ name, report }) =>
    report === undefined || report.build.processor === build.processor || report.build.id === build.id
      ? []
      : [{ name, processor: report.build.processor }],
  )

/** Whether the machine still has to do what the wish aims at. */
export function owes(wish: Wish, machine: Machine): boolean {
  const runs = machine.report?.build.id
  const before = wish.from[machine.peer]
  if (runs === undefined || before === undefined || before === wish.build.id) return false
  return (
    runs === (wish.aim === 'forward' ? before : wish.build.id) &&
    resultAt(wish, machine) === undefined &&
    !wish.passed.includes(machine.peer)
  )
}

/** It took the new build in this upgrade, and is not as well as it was before. */
const suffers = (wish: Wish, machine: Machine): boolean =>
  attemptAt(wish, machine)?.outcome === 'well' &&
  (machine.state !== 'alive' || (!machine.ready && !wish.unready.includes(machine.peer)))

const named = (machines: readonly Machine[]): string => someOf(machines.map(({ name }) => name))

/** The wish turned round: whoever took the build gives it back. */
export function goBack(wish: Wish, why: string, nowMs: number): Wish {
  return { ...withTurns(wish, []), aim: 'back', reached: false, passed: [], why, sinceMs: nowMs }
}

/** The next step of an upgrade. */
export function planUpgrade(wish: Wish, machines: readonly Machine[], nowMs: number): Step {
  if (wish.inBatches === true) return planBatches(wish, machines, nowMs)
  if (wish.turn !== undefined)
    return endTurn(
      wish,
      machines.find(({ peer }) => peer === wish.turn),
      nowMs,
    )
  if (wish.aim === 'forward' && wish.why !== undefined) return { kind: 'change', wish: goBack(wish, wish.why, nowMs) }
  const ill = failsAll(wish) ? machines.filter((machine) => suffers(wish, machine)) : []
  if (ill.length === 0) return choose(wish, machines, nowMs)
  if (isLate(wish, nowMs))
    return { kind: 'change', wish: goBack(wish, `${named(ill)}: not well after the upgrade`, nowMs) }
  return { kind: 'wait', for: `${named(ill)} to be well again` }
}

/** Whether one machine's failure takes all back. */
const failsAll = (wish: Wish): boolean => wish.aim === 'forward' && !wish.reached

const isLate = (wish: Wish, nowMs: number): boolean => nowMs - wish.sinceMs > turnMostMs

/**
 * Somebody has the turn: whether it is over, and what follows. A machine that was removed from the cluster has it no
 * more.
 */
function endTurn(wish: Wish, machine: Machine | undefined, nowMs: number): Step {
  const { turn: _, ...rest } = wish
  const next: Wish = { ...rest, sinceMs: nowMs }
  if (machine === undefined) return { kind: 'change', wish: next }
  const result = resultAt(wish, machine)
  if (result?.outcome === 'well') return { kind: 'change', wish: next }
  if (result === undefined) {
    // It went before it began, and gets another turn when it returns.
    if (machine.state === 'gone' && attemptAt(wish, machine) === undefined) return { kind: 'change', wish: next }
    if (!isLate(wish, nowMs)) return { kind: 'wait', for: `${machine.name}, whose turn it is` }
  }
  if (failsAll(wish))
    return { kind: 'change', wish: goBack(wish, `${machine.name}: ${result?.reason ?? notBack}`, nowMs) }
  return { kind: 'change', wish: result === undefined ? { ...next, passed: [...wish.passed, machine.peer] } : next }
}

/** Nobody has the turn: who gets it, if anybody. */
function choose(wish: Wish, machines: readonly Machine[], nowMs: number): Step {
  const owing = machines.filter((machine) => machine.state !== 'gone' && owes(wish, machine))
  const unclear = machines.filter(({ state }) => state === 'suspect')
  // One that goes back may be ill by the very build that it has.
  if (unclear.length > 0 && (wish.aim === 'forward' || owing.length === 0))
    return { kind: 'wait', for: `word of ${named(unclear)}` }
  if (owing.length === 0)
    return wish.reached
      ? { kind: 'wait', for: 'machines that are off' }
      : { kind: 'change', wish: { ...wish, reached: true, sinceMs: nowMs } }
  const rebooting = machines.filter(({ reboots }) => reboots === true)
  if (rebooting.length > 0) return { kind: 'wait', for: `the reboot of ${named(rebooting)}` }
  const without = wish.aim === 'forward' ? owing.filter(({ report }) => report?.holds !== wish.package.hash) : []
  if (without.length > 0) return { kind: 'wait', for: `${named(without)} to have the package` }
  const [next] = owing.toSorted(inOrder)
  return next === undefined
    ? { kind: 'wait', for: '' }
    : { kind: 'change', wish: { ...wish, turn: next.peer, sinceMs: nowMs } }
}

/**
 * The next step in a large cluster, where some machine is always off or broken: a few of those neither hold the others
 * up nor take them back.
 */
function planBatches(wish: Wish, machines: readonly Machine[], nowMs: number): Step {
  if (wish.turn !== undefined) return endBatch(wish, machines, nowMs)
  const back = (why: string): Step => ({ kind: 'change', wish: goBack(wish, why, nowMs) })
  if (wish.aim === 'forward' && wish.why !== undefined) return back(wish.why)
  const well = machines.filter((machine) => resultAt(wish, machine)?.outcome === 'well').length
  if (!failsAll(wish)) return chooseBatch(wish, machines, well, nowMs)
  const isTooMuch = (some: readonly Machine[]): boolean => some.length > tolerated(well)
  const failed = machines.filter((machine) => {
    const result = resultAt(wish, machine)
    return result === undefined ? wish.passed.includes(machine.peer) : result.outcome === 'undone'
  })
  const cause = failed.find(isDependedOn) ?? (isTooMuch(failed) ? failed[0] : undefined)
  if (cause !== undefined) {
    const others = failed.filter((machine) => machine !== cause)
    return back(
      `${cause.name}: ${resultAt(wish, cause)?.reason ?? notBack}${others.length === 0 ? '' : `; it also failed on ${named(others)}`}`,
    )
  }
  const ill = machines.filter((machine) => suffers(wish, machine))
  if (!ill.some(isDependedOn) && !isTooMuch([...failed, ...ill])) return chooseBatch(wish, machines, well, nowMs)
  return isLate(wish, nowMs)
    ? back(`${named(ill)}: not well after the upgrade`)
    : { kind: 'wait', for: `${named(ill)} to be well again` }
}

/** A batch is over when each of it has a result, has gone before it began, or is late. */
function endBatch(wish: Wish, machines: readonly Machine[], nowMs: number): Step {
  const batch = new Set(turnsOf(wish))
  const isAtWork = (machine: Machine): boolean =>
    resultAt(wish, machine) === undefined && (machine.state !== 'gone' || attemptAt(wish, machine) !== undefined)
  const atWork = machines.filter((machine) => batch.has(machine.peer) && isAtWork(machine))
  if (atWork.length > 0 && !isLate(wish, nowMs)) return { kind: 'wait', for: `${named(atWork)}, whose turn it is` }
  return {
    kind: 'change',
    wish: { ...withTurns(wish, []), passed: [...wish.passed, ...atWork.map(({ peer }) => peer)], sinceMs: nowMs },
  }
}

/** Nobody has the turn: who gets it, if anybody. The leader leaves out of the batch whom disruption budgets forbid. */
function chooseBatch(wish: Wish, machines: readonly Machine[], well: number, nowMs: number): Step {
  const owing = machines.filter((machine) => machine.state !== 'gone' && owes(wish, machine))
  if (owing.length === 0)
    return wish.reached
      ? { kind: 'wait', for: 'machines that are off' }
      : { kind: 'change', wish: { ...wish, reached: true, sinceMs: nowMs } }
  const rebooting = machines.filter(({ reboots }) => reboots === true)
  if (rebooting.length > 0) return { kind: 'wait', for: `the reboot of ${named(rebooting)}` }
  const isForward = wish.aim === 'forward'
  const hasPackage = ({ isHolder, state, report }: Machine): boolean =>
    isHolder === true && state === 'alive' && report?.holds === wish.package.hash
  if (isForward && !machines.some(hasPackage))
    return { kind: 'wait', for: 'a machine that holds the state and has the package' }
  // One that goes back may be ill by the very build that it has.
  const candidates = owing.filter(({ state }) => state === 'alive' || !isForward)
  const batch = chooseSeveral({ machines, candidates, away: [], most: atOnce(machines.length, well) })
  const [first] = batch
  if (first === undefined) return { kind: 'wait', for: `word of ${named(owing)}` }
  const hindrance = isForward ? majorityHindrance(first, machines) : undefined
  if (hindrance !== undefined) return { kind: 'wait', for: `voters, before the turn of ${first.name}: ${hindrance}` }
  return {
    kind: 'change',
    wish: {
      ...withTurns(
        wish,
        batch.map(({ peer }) => peer),
      ),
      sinceMs: nowMs,
    },
  }
}

interface Standing {
  readonly text: string
  readonly failed: boolean
  /** It is off, and takes its turn when it returns. */
  readonly isOff: boolean
}

/** Where a machine stands, for people. */
export function standing(wish: Wish, machine: Machine): Standing {
  const attempt = resultAt(wish, machine)
  const is = (text: string, failed = false): Standing => ({ text, failed, isOff: false })
  const toward: { readonly [aim in Aim]: string } = {
    forward: 'is being upgraded',
    back: 'goes back to the version that it had',
  }
  if (attempt?.outcome === 'undone')
    return is(
      `${wish.aim === 'forward' ? 'went back to the version that it had' : 'kept the new version'}: ${attempt.reason ?? ''}`,
      true,
    )
  if (wish.turn === machine.peer || wish.alongside?.includes(machine.peer) === true) return is(toward[wish.aim])
  if (wish.passed.includes(machine.peer) && (wish.inBatches !== true || attempt === undefined))
    return is('gave no word during its turn', true)
  if (machine.report === undefined) return is('says nothing: Shoal is not installed there, or too old', true)
  const isNew = machine.report.build.id === wish.build.id
  if (!isNew && !fits(wish.build, machine)) return is('keeps its version: the package is for another type of processor')
  if (owes(wish, machine)) {
    if (machine.state !== 'alive') {
      const later = wish.aim === 'forward' ? 'gets the new version' : 'goes back'
      return { ...is(`is off, and ${later} when it returns`), isOff: true }
    }
    if (wish.aim === 'back') return is('waits for its turn to go back')
    if (wish.inBatches === true) return is('waits for its turn')
    return is(machine.report.holds === wish.package.hash ? 'has the package' : 'fetches the package')
  }
  if (isNew) return is('runs the new version')
  return is(
    wish.aim === 'back' ? 'runs the version that it had' : 'runs another version, which somebody has installed since',
  )
}
