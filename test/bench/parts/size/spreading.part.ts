// The rows of `bench size` about agreement, with the daemon's own engines on a simulated network: what the leader
// sends, how changes spread, and how the cluster gets over the loss of many machines. Times are virtual, so they are
// the same everywhere.
import { smallMachines } from '../../../../protocol/engine/size.ts'
import { type Recovery, SizeTrial } from '../../../sim/size.ts'
import { count, type Figure, ratio, shown, timer } from '../../figures.ts'
import { machineCounts, runPart } from './part.ts'

const bounds = {
  idleBytes: 500,
  leaderIdleBytes: 3_000,
  leaderGrowth: 3,
  copies: 1.5,
  everywhereMs: 500,
  wholeSeconds: 15,
  elections: 2,
} as const
const seconds = 5

function recoveryFigures(what: string, { wholeSeconds, lostWrites, elections }: Recovery): readonly Figure[] {
  return [
    timer(`${what}: whole again`, wholeSeconds, 's', bounds.wholeSeconds),
    count(`${what}: writes lost`, lostWrites, '', { atMost: 0 }),
    count(`${what}: elections`, elections, '', { atMost: bounds.elections }),
  ]
}

await runPart((options) => {
  let fewestMessages: number | undefined
  return machineCounts(options).flatMap((machines) => {
    const what = `${machines} machines`
    const trial = new SizeTrial(machines)
    const idle = trial.idle(seconds)
    const busy = trial.busy(seconds)
    const started = trial.startAll()
    const lost = trial.loseThird()
    fewestMessages ??= busy.leaderMessages
    const leaderIdle = `${what}, idle: sent by the leader`
    const copies = `${what}: copies of a batch that a peer gets`
    return [
      count(`${what}, idle: sent by each`, idle.otherBytes, 'B/s', { atMost: bounds.idleBytes }),
      // As any holder, the leader answers its share of the followers.
      machines <= 100
        ? count(leaderIdle, idle.leaderBytes, 'B/s', { atMost: bounds.leaderIdleBytes })
        : shown(leaderIdle, idle.leaderBytes, 'B/s'),
      shown(`${what}, 100 changes a second: messages of the leader`, busy.leaderMessages, '/s'),
      ratio(`${what}: times as many as with 10`, busy.leaderMessages / fewestMessages, { atMost: bounds.leaderGrowth }),
      // A small cluster has no tree: its leader gossips also to those whom it has sent the entries.
      machines > smallMachines
        ? count(copies, busy.copies, '', { atMost: bounds.copies })
        : shown(copies, busy.copies, ''),
      timer(`${what}: a change is at every holder, p99`, busy.everyHolderP99Ms, 'ms', bounds.everywhereMs),
      timer(`${what}: and one hop further, at every follower, p99`, busy.everyMachineP99Ms, 'ms', bounds.everywhereMs),
      count(`${what}: changes that one lacks 2 s later`, busy.missing, '', { atMost: 0 }),
      ...recoveryFigures(`${what} start at once`, started),
      ...recoveryFigures(`${what}, a third falls silent`, lost),
      count(`${what}, a third falls silent: others whose lease ran out`, lost.lapses, '', { atMost: 0 }),
    ]
  })
})
