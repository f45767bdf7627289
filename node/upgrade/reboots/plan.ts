// Decides whose turn it is to reboot: one machine at a time, or several in a large cluster; never during an upgrade,
// only while the others keep their majority and disruption budgets allow it, and the next one only when one is back.
// Pure: the leader has the answer agreed, and any other that leads goes on from it.
import type { PeerId } from '../../../protocol/base/ids.ts'
import { rebootLeaderWaitMs, rebootMostMs, rebootPauseMs, rebootSettleMs } from '../limits.ts'
import { atOnce, chooseSeveral, inOrder, type Machine, majorityHindrance, tolerated } from '../machines.ts'
import { type PastTurn, type Reboots, rebootTurnsOf, type Turn, turnFields } from './records.ts'

/** What disruption budgets mean for one machine. */
export interface Budgets {
  /** Pods that have to leave before it goes down. */
  readonly toDrain: number
  /** A budget that allows none of that now, as `namespace/name`. */
  readonly forbidding: string | undefined
}

/** What more is known in a large cluster. */
export interface Several {
  /** Whether its Pods were read in this look. One whose Pods were not gets no turn now. */
  readonly isJudged: (machine: Machine) => boolean
  /** Whether disruption budgets allow it to be down beside these. */
  readonly fits: (machine: Machine, beside: readonly Machine[]) => boolean
}

export interface RebootView {
  readonly several?: Several | undefined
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
export const isOverdue = (turn: Turn, nowMs: number): boolean =>
  turn.stage === 'rebooting' && hasPassed(rebootMostMs, turn.sinceMs, nowMs)

/** A turn with its machine. */
interface Held {
  readonly turn: Turn
  readonly machine: Machine
}

/** What the record is made from. */
interface Standing {
  readonly held: readonly Held[]
  readonly past: Reboots['past']
  /** Those of the record before. */
  readonly notes: Reboots['notes']
}

const forbiddenBy = 'the disruption budget'

/** The record as it should be now. */
export function planReboots(before: Reboots, view: RebootView): Reboots {
  const { machines, several, nowMs } = view
  const machineOf = new Map(machines.map((machine) => [machine.peer, machine]))
  const isKept = ([peer, { endedMs }]: readonly [PeerId, PastTurn]): boolean =>
    machineOf.has(peer) && !hasPassed(rebootPauseMs, endedMs, nowMs)
  const past = Object.fromEntries(Object.entries(before.past).filter(isKept))
  // A machine that was removed has its turn no more.
  const had = rebootTurnsOf(before).flatMap((turn): readonly Held[] => {
    const machine = machineOf.get(turn.peer)
    return machine === undefined ? [] : [{ turn, machine }]
  })
  const down = had.filter(({ turn }) => turn.stage === 'rebooting').map(({ machine }) => machine)
  const held: Held[] = []
  for (const { turn, machine } of had) {
    const next = goOn(turn, machine, down, view)
    if (next === undefined) continue
    if (!('stage' in next)) {
      past[machine.peer] = next
      continue
    }
    held.push({ turn: next, machine })
    if (next.stage === 'rebooting' && turn.stage !== 'rebooting') down.push(machine)
  }
  const standing = { held, past, notes: before.notes }
  return had.length > 0 && several === undefined
    ? noted(standing, view)
    : begin(standing, before.leaderNextMs ?? nowMs, view)
}

/**
 * The turn as it goes on, or how it has ended; undefined if it is given back unused. `down`: the machines that have
 * leave.
 */
function goOn(turn: Turn, machine: Machine, down: readonly Machine[], view: RebootView): Turn | PastTurn | undefined {
  const { nowMs } = view
  const isUp = machine.state === 'alive'
  switch (turn.stage) {
    case 'draining': {
      if (!isUp || !isSameBoot(turn, machine) || clusterHindrance(machine, view) !== undefined) return undefined
      const { toDrain, forbidding } = view.budgets(machine.name)
      if (toDrain === 0 && forbidding === undefined && view.several?.fits(machine, down) !== false)
        return { ...turn, stage: 'rebooting', sinceMs: nowMs }
      const failure = `${forbidding === undefined ? 'its Pods have not left' : `the disruption budget ${forbidding} has not let its Pods go`} within ${minutes} minutes`
      return hasPassed(rebootMostMs, turn.sinceMs, nowMs) ? { endedMs: nowMs, failure } : turn
    }
    case 'rebooting': {
      if (!isSameBoot(turn, machine))
        return isUp && machine.ready ? { ...turn, stage: 'returned', sinceMs: nowMs } : turn
      const failure =
        machine.report?.reboot?.failure ??
        (isUp && machine.ready && isOverdue(turn, nowMs) ? `it has not gone down within ${minutes} minutes` : undefined)
      return failure === undefined ? turn : { endedMs: nowMs, failure }
    }
    case 'returned':
      if (!isUp || !machine.ready) return { ...turn, stage: 'rebooting', sinceMs: nowMs }
      return hasPassed(rebootSettleMs, turn.sinceMs, nowMs) ? { endedMs: nowMs } : turn
  }
}

/** The record with the turns that may begin now. */
function begin(standing: Standing, leaderNextMs: number, view: RebootView): Reboots {
  const { machines, several, nowMs } = view
  const { held, past } = standing
  const asking = machines.filter(
    (machine) => machine.report?.reboot !== undefined && !held.some((one) => one.machine === machine),
  )
  const candidates = asking.filter((machine) => hindrance(machine, past, view) === undefined)
  const chosen =
    several === undefined
      ? candidates.toSorted(inOrder).slice(0, 1)
      : chooseBeside(standing, candidates.filter(several.isJudged), view)
  const [first] = chosen
  const mayOthersAsk = machines.some((machine) => machine !== first && past[machine.peer] === undefined)
  if (first?.leads === true && mayOthersAsk && !hasPassed(rebootLeaderWaitMs, leaderNextMs, nowMs))
    return { ...noted(standing, view), leaderNextMs }
  const begun = chosen.map((machine): Held => ({
    machine,
    turn: { peer: machine.peer, bootId: machine.report?.reboot?.bootId ?? '', stage: 'draining', sinceMs: nowMs },
  }))
  return noted({ ...standing, held: [...held, ...begun] }, view)
}

const rebooted = (past: Reboots['past']): number =>
  Object.values(past).filter(({ failure }) => failure === undefined).length

/** The machines that are not back, if they are too many for others to go on. */
function stoppers({ held, past }: Standing, nowMs: number): readonly Machine[] {
  const lost = held.filter(({ turn }) => isOverdue(turn, nowMs)).map(({ machine }) => machine)
  return lost.length > tolerated(rebooted(past)) ? lost : []
}

/** Who gets a turn in a large cluster. */
function chooseBeside(
  standing: Standing,
  candidates: readonly Machine[],
  { machines, several, nowMs }: RebootView,
): readonly Machine[] {
  if (stoppers(standing, nowMs).length > 0) return []
  const away = standing.held.filter(({ turn }) => !isOverdue(turn, nowMs)).map(({ machine }) => machine)
  return chooseSeveral({
    machines,
    candidates,
    away,
    most: atOnce(machines.length, rebooted(standing.past)),
    fits: several?.fits,
  })
}

/** Why a machine that asks for a turn does not get one, though nobody has it. */
function hindrance(machine: Machine, past: Reboots['past'], view: RebootView): string | undefined {
  const last = past[machine.peer]
  const hours = rebootPauseMs / 3_600_000
  if (last?.failure !== undefined)
    return `its last turn failed (${last.failure}), and it gets another ${hours} hours after that`
  if (last !== undefined) return `it has rebooted less than ${hours} hours ago`
  if (machine.state !== 'alive' || !machine.ready) return 'it is not Ready'
  const window = machine.report?.reboot?.waitsFor
  if (window !== undefined) return `its window is ${window}`
  const { forbidding } = view.budgets(machine.name)
  return (
    clusterHindrance(machine, view) ??
    (forbidding === undefined ? undefined : `${forbiddenBy} ${forbidding} lets none of its Pods go`)
  )
}

const clusterHindrance = (machine: Machine, { machines, heldBy }: RebootView): string | undefined =>
  heldBy ?? majorityHindrance(machine, machines)

function turnNote(turn: Turn, stopsAll: boolean, nowMs: number): string {
  if (turn.stage === 'draining') return 'it is its turn to reboot: Pods under disruption budgets leave it first'
  if (turn.stage === 'returned') return 'it is back from its reboot'
  if (!isOverdue(turn, nowMs)) return 'it reboots'
  return `it is NOT BACK from its reboot after ${minutes} minutes${stopsAll ? '; no other node reboots until it is back or removed' : ''}`
}

function noted(standing: Standing, view: RebootView): Reboots {
  const { held, past } = standing
  const { several, nowMs } = view
  const stopping = stoppers(standing, nowMs)
  const ahead = several === undefined ? held[0]?.machine : stopping[0]
  const noteOf = (machine: Machine): string | undefined => {
    const turn = held.find((one) => one.machine === machine)?.turn
    if (turn !== undefined) return turnNote(turn, several === undefined || stopping.length > 0, nowMs)
    if (machine.report?.reboot === undefined) return undefined
    const why = hindrance(machine, past, view)
    const last = standing.notes[machine.name]
    // Until its Pods are read again, what they showed last holds.
    if (why === undefined && several?.isJudged(machine) === false && last?.includes(forbiddenBy) === true) return last
    return `it waits to reboot: ${why ?? (ahead === undefined ? 'its turn comes' : `it is the turn of ${ahead.name}`)}`
  }
  const notes = view.machines.flatMap((machine) => {
    const note = noteOf(machine)
    return note === undefined ? [] : [[machine.name, note] as const]
  })
  return {
    version: 1,
    ...turnFields(
      held.map(({ turn }) => turn),
      several !== undefined,
    ),
    past,
    notes: Object.fromEntries(notes),
  }
}
