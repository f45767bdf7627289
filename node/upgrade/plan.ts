// Decides how an upgrade goes on: whose machine is next, when all go back, and when it is over. One machine at a time, the leader's
// last, and the next one only when the last is back and well. Pure: the leader carries out what is answered, and any other peer that
// leads by then goes on from the agreed wish.
import type { PeerId } from '../../protocol/base/ids.ts'
import type { OtherProcessor } from '../base/control.ts'
import type { Build } from '../platform/build.ts'
import type { Aim, Report, Wish } from './records.ts'

/** A member as the leader sees it. */
export interface Machine {
  readonly peer: PeerId
  readonly name: string
  readonly leads: boolean
  readonly votes: boolean
  readonly state: 'alive' | 'suspect' | 'gone'
  /** Whether its Node is Ready; true of a witness, which has none. */
  readonly ready: boolean
  /** It has the turn to reboot, and is not overdue. */
  readonly reboots?: boolean
  /** Undefined where Shoal was not installed, or is too old to say anything. */
  readonly report: Report | undefined
}

/** What to do now: agree on the wish as it goes on, or wait, and for what. */
export type Step =
  | { readonly kind: 'change'; readonly wish: Wish }
  | { readonly kind: 'wait'; readonly for: string }

/**
 * A turn without a result, or a machine that is not well after it, ends the upgrade after this long. Above the time that a machine gives its
 * own daemon to come back, with what it takes to unpack and copy.
 */
export const turnMostMs = 15 * 60_000

/** The machine's attempt at what the wish aims at; undefined without one. */
const attemptAt = (wish: Wish, { report }: Machine): Report['attempt'] =>
  (report?.attempt?.id === wish.id && report.attempt.aim === wish.aim ? report.attempt : undefined)

/** The same once it is over. */
function resultAt(wish: Wish, machine: Machine): Report['attempt'] {
  const attempt = attemptAt(wish, machine)
  return attempt?.outcome === 'begun' ? undefined : attempt
}

/** Whether the machine's processor can run the build. */
export const fits = (build: Build, { report }: Machine): boolean => report?.build.processor === build.processor

/** Machines that run something else and need a package of the same version for their own processor. They keep what they have until then. */
export const otherProcessors = (build: Build, machines: readonly Machine[]): readonly OtherProcessor[] =>
  machines.flatMap(({ name, report }) => (report === undefined || report.build.processor === build.processor || report.build.id === build.id ? [] : [{ name, processor: report.build.processor }]))

/** Whether the machine still has to do what the wish aims at. */
export function owes(wish: Wish, machine: Machine): boolean {
  const runs = machine.report?.build.id
  const before = wish.from[machine.peer]
  if (runs === undefined || before === undefined || before === wish.build.id) return false
  return runs === (wish.aim === 'forward' ? before : wish.build.id) && resultAt(wish, machine) === undefined && !wish.passed.includes(machine.peer)
}

/** It took the new build in this upgrade, and is not as well as it was before. */
const suffers = (wish: Wish, machine: Machine): boolean =>
  attemptAt(wish, machine)?.outcome === 'well' && (machine.state !== 'alive' || (!machine.ready && !wish.unready.includes(machine.peer)))

/** Who leads hands that over only once, and whoever votes is missed more than who does not. */
const rank = ({ leads, votes }: Machine): number => (leads ? 2 : votes ? 1 : 0)

/** Who comes first. */
export const inOrder = (a: Machine, b: Machine): number => rank(a) - rank(b) || (a.name < b.name ? -1 : 1)

const named = (machines: readonly Machine[]): string => machines.map(({ name }) => name).join(', ')

/** The wish turned round: whoever took the build gives it back. */
export function goBack(wish: Wish, why: string, nowMs: number): Wish {
  const { turn: _, ...rest } = wish
  return { ...rest, aim: 'back', reached: false, passed: [], why, sinceMs: nowMs }
}

/** The next step of an upgrade. */
export function planUpgrade(wish: Wish, machines: readonly Machine[], nowMs: number): Step {
  if (wish.turn !== undefined) return endTurn(wish, machines.find(({ peer }) => peer === wish.turn), nowMs)
  if (wish.aim === 'forward' && wish.why !== undefined) return { kind: 'change', wish: goBack(wish, wish.why, nowMs) }
  const ill = failsAll(wish) ? machines.filter((machine) => suffers(wish, machine)) : []
  if (ill.length === 0) return choose(wish, machines, nowMs)
  if (isLate(wish, nowMs)) return { kind: 'change', wish: goBack(wish, `${named(ill)}: not well after the upgrade`, nowMs) }
  return { kind: 'wait', for: `${named(ill)} to be well again` }
}

/** Whether one machine's failure takes all back. */
const failsAll = (wish: Wish): boolean => wish.aim === 'forward' && !wish.reached

const isLate = (wish: Wish, nowMs: number): boolean => nowMs - wish.sinceMs > turnMostMs

/** Somebody has the turn: whether it is over, and what follows. A machine that was removed from the cluster has it no more. */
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
  if (failsAll(wish)) return { kind: 'change', wish: goBack(wish, `${machine.name}: ${result?.reason ?? `it was not back within ${turnMostMs / 60_000} minutes`}`, nowMs) }
  return { kind: 'change', wish: result === undefined ? { ...next, passed: [...wish.passed, machine.peer] } : next }
}

/** Nobody has the turn: who gets it, if anybody. */
function choose(wish: Wish, machines: readonly Machine[], nowMs: number): Step {
  const owing = machines.filter((machine) => machine.state !== 'gone' && owes(wish, machine))
  const unclear = machines.filter(({ state }) => state === 'suspect')
  // One that goes back may be ill by the very build that it has.
  if (unclear.length > 0 && (wish.aim === 'forward' || owing.length === 0)) return { kind: 'wait', for: `word of ${named(unclear)}` }
  if (owing.length === 0) return wish.reached ? { kind: 'wait', for: 'machines that are off' } : { kind: 'change', wish: { ...wish, reached: true, sinceMs: nowMs } }
  const rebooting = machines.filter(({ reboots }) => reboots === true)
  if (rebooting.length > 0) return { kind: 'wait', for: `the reboot of ${named(rebooting)}` }
  const without = wish.aim === 'forward' ? owing.filter(({ report }) => report?.holds !== wish.package.hash) : []
  if (without.length > 0) return { kind: 'wait', for: `${named(without)} to have the package` }
  const [next] = owing.toSorted(inOrder)
  return next === undefined ? { kind: 'wait', for: '' } : { kind: 'change', wish: { ...wish, turn: next.peer, sinceMs: nowMs } }
}

/** Where a machine stands, for people. */
export function standing(wish: Wish, machine: Machine): { readonly text: string; readonly failed: boolean } {
  const attempt = resultAt(wish, machine)
  const is = (text: string, failed = false): { readonly text: string; readonly failed: boolean } => ({ text, failed })
  const toward: { readonly [aim in Aim]: string } = { forward: 'is being upgraded', back: 'goes back to the version that it had' }
  if (attempt?.outcome === 'undone') return is(`${wish.aim === 'forward' ? 'went back to the version that it had' : 'kept the new version'}: ${attempt.reason ?? ''}`, true)
  if (wish.turn === machine.peer) return is(toward[wish.aim])
  if (wish.passed.includes(machine.peer)) return is('gave no word during its turn', true)
  if (machine.report === undefined) return is('says nothing: Shoal is not installed there, or too old', true)
  const isNew = machine.report.build.id === wish.build.id
  if (!isNew && !fits(wish.build, machine)) return is('keeps its version: the package is for another type of processor')
  if (owes(wish, machine)) {
    if (machine.state !== 'alive') return is(wish.aim === 'forward' ? 'is off, and gets the new version when it returns' : 'is off, and goes back when it returns')
    if (wish.aim === 'back') return is('waits for its turn to go back')
    return is(machine.report.holds === wish.package.hash ? 'has the package' : 'fetches the package')
  }
  if (isNew) return is('runs the new version')
  return is(wish.aim === 'back' ? 'runs the version that it had' : 'runs another version, which somebody has installed since')
}
