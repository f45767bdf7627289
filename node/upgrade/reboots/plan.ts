// Decides whose turn it is to reboot: one machine at a time, never during an upgrade, only while the others keep their majority and disruption
// budgets allow it, and the next one only when the last is back. Pure: the leader has the answer agreed, and any other that leads goes on from it.
import type { PeerId } from '../../../protocol/base/ids.ts'
import { rebootLeaderWaitMs, rebootMostMs, rebootPauseMs, rebootSettleMs } from '../limits.ts'
import { inOrder, type Machine } from '../plan.ts'
import type { PastTurn, Reboots, Turn } from './records.ts'

/** What disruption budgets mean for one machine. */
export interface Budgets {
  /** Pods that have to leave before it goes down. */
  readonly toDrain: number
  /** A budget that allows none of that now, as `namespace/name`. */
  readonly forbidding: string | undefined
}

export interface RebootView {
  readonly machines: readonly Machine[]
  /** By the machine's name. */
  readonly budgets: (name: string) => Budgets
  /** What all turns wait for, if anything. */
  readonly heldBy: string | undefined
  readonly nowMs: number
}

const minutes = rebootMostMs / 60_000

/** Also a time in the future is long ago: a clock was wrong. */
const hasPassed = (spanMs: number, sinceMs: number, nowMs: number): boolean => !(Math.abs(nowMs - sinceMs) < spanMs)

/** Whether the machine is up in the boot for which it got the turn. */
const isSameBoot = (turn: Turn, { report }: Machine): boolean => report?.reboot?.bootId === turn.bootId

/** Whether a machine should have been back long ago. */
export const isOverdue = (turn: Turn, nowMs: number): boolean => turn.stage === 'rebooting' && hasPassed(rebootMostMs, turn.sinceMs, nowMs)

/** The record as it should be now. */
export function planReboots(before: Reboots, view: RebootView): Reboots {
  const { machines, nowMs } = view
  const isKept = ([peer, { endedMs }]: readonly [PeerId, PastTurn]): boolean => machines.some((machine) => machine.peer === peer) && !hasPassed(rebootPauseMs, endedMs, nowMs)
  const past = Object.fromEntries(Object.entries(before.past).filter(isKept))
  const holder = machines.find(({ peer }) => peer === before.turn?.peer)
  // A machine that was removed has its turn no more.
  if (before.turn === undefined || holder === undefined) return begin(past, before.leaderNextMs ?? nowMs, view)
  const next = goOn(before.turn, holder, view)
  if (next === undefined || 'stage' in next) return noted(past, next, view)
  return noted({ ...past, [holder.peer]: next }, undefined, view)
}

/** The turn as it goes on, or how it has ended; undefined if it is given back unused. */
function goOn(turn: Turn, machine: Machine, view: RebootView): Turn | PastTurn | undefined {
  const { nowMs } = view
  const isUp = machine.state === 'alive'
  switch (turn.stage) {
    case 'draining': {
      if (!isUp || !isSameBoot(turn, machine) || clusterHindrance(machine, view) !== undefined) return undefined
      const { toDrain, forbidding } = view.budgets(machine.name)
      if (toDrain === 0 && forbidding === undefined) return { ...turn, stage: 'rebooting', sinceMs: nowMs }
      const failure = `${forbidding === undefined ? 'its Pods have not left' : `the disruption budget ${forbidding} has not let its Pods go`} within ${minutes} minutes`
      return hasPassed(rebootMostMs, turn.sinceMs, nowMs) ? { endedMs: nowMs, failure } : turn
    }
    case 'rebooting': {
      if (!isSameBoot(turn, machine)) return isUp && machine.ready ? { ...turn, stage: 'returned', sinceMs: nowMs } : turn
      const failure = machine.report?.reboot?.failure ?? (isUp && machine.ready && isOverdue(turn, nowMs) ? `it has not gone down within ${minutes} minutes` : undefined)
      return failure === undefined ? turn : { endedMs: nowMs, failure }
    }
    case 'returned':
      if (!isUp || !machine.ready) return { ...turn, stage: 'rebooting', sinceMs: nowMs }
      return hasPassed(rebootSettleMs, turn.sinceMs, nowMs) ? { endedMs: nowMs } : turn
  }
}

/** The record when nobody has the turn. */
function begin(past: Reboots['past'], leaderNextMs: number, view: RebootView): Reboots {
  const { machines, nowMs } = view
  const [next] = machines.filter((machine) => machine.report?.reboot !== undefined && hindrance(machine, past, view) === undefined).toSorted(inOrder)
  const bootId = next?.report?.reboot?.bootId
  if (next === undefined || bootId === undefined) return noted(past, undefined, view)
  const mayOthersAsk = machines.some((machine) => machine !== next && past[machine.peer] === undefined)
  if (next.leads && mayOthersAsk && !hasPassed(rebootLeaderWaitMs, leaderNextMs, nowMs)) return { ...noted(past, undefined, view), leaderNextMs }
  return noted(past, { peer: next.peer, bootId, stage: 'draining', sinceMs: nowMs }, view)
}

/** Why a machine that asks for a turn does not get one, though nobody has it. */
function hindrance(machine: Machine, past: Reboots['past'], view: RebootView): string | undefined {
  const last = past[machine.peer]
  const hours = rebootPauseMs / 3_600_000
  if (last?.failure !== undefined) return `its last turn failed (${last.failure}), and it gets another ${hours} hours after that`
  if (last !== undefined) return `it has rebooted less than ${hours} hours ago`
  if (machine.state !== 'alive' || !machine.ready) return 'it is not Ready'
  const window = machine.report?.reboot?.waitsFor
  if (window !== undefined) return `its window is ${window}`
  const { forbidding } = view.budgets(machine.name)
  return clusterHindrance(machine, view) ?? (forbidding === undefined ? undefined : `the disruption budget ${forbidding} lets none of its Pods go`)
}

/** One that votes alone has nobody to wait for: it hands its vote over if it can. */
function clusterHindrance(machine: Machine, { machines, heldBy }: RebootView): string | undefined {
  if (heldBy !== undefined) return heldBy
  const voters = machines.filter(({ votes }) => votes)
  const others = voters.filter((voter) => voter !== machine && voter.state === 'alive' && voter.ready)
  if (!machine.votes || voters.length === 1 || others.length > voters.length / 2) return undefined
  const missing = voters.filter((voter) => voter !== machine && !others.includes(voter)).map(({ name }) => name)
  return `the other voters would be no majority${missing.length === 0 ? '' : ` without ${missing.join(', ')}`}`
}

function turnNote(turn: Turn, nowMs: number): string {
  if (turn.stage === 'draining') return 'it is its turn to reboot: Pods under disruption budgets leave it first'
  if (turn.stage === 'returned') return 'it is back from its reboot'
  return isOverdue(turn, nowMs) ? `it is NOT BACK from its reboot after ${minutes} minutes; no other machine reboots until it is back or removed` : 'it reboots'
}

function noted(past: Reboots['past'], turn: Turn | undefined, view: RebootView): Reboots {
  const holder = view.machines.find(({ peer }) => peer === turn?.peer)
  const notes = view.machines.flatMap((machine) => {
    if (turn !== undefined && machine === holder) return [[machine.name, turnNote(turn, view.nowMs)] as const]
    if (machine.report?.reboot === undefined) return []
    const why = hindrance(machine, past, view) ?? (holder === undefined ? 'its turn comes' : `it is the turn of ${holder.name}`)
    return [[machine.name, `it waits to reboot: ${why}`] as const]
  })
  return { version: 1, ...(turn === undefined ? {} : { turn }), past, notes: Object.fromEntries(notes) }
}
