// Wrong variants of the cluster's time. Runs with wrong clocks catch them, by an agreed time that is ahead or does not
// come back.
import { scenario } from './mutant.ts'
import type { Mutant } from './mutant.ts'

const one = scenario('one clock is years behind or months ahead')
const all = scenario('all clocks were 100 days ahead')
const off = scenario('switched off for 14 months, and one clock is wrong')

export const timeMutants: readonly Mutant[] = [
  {
    name: "the leader's clock is the time",
    file: 'protocol/time/timekeeper.ts',
    find: 'if (timeMs !== undefined) this.#take(timeMs - bootMs, isSure)',
    replace: 'this.#take(view.machineMs - bootMs, true)',
    hunts: one,
  },
  {
    name: 'a leader that has not heard the time stamps entries by its own clock',
    file: 'protocol/time/timekeeper.ts',
    find: 'this.#knownOffsetMs = earliestNowMs(view) - view.bootMs',
    replace: 'this.#knownOffsetMs = Math.max(view.agreedMs, view.machineMs) - view.bootMs',
    hunts: off,
  },
  {
    name: 'the agreed time is never set back',
    file: 'protocol/state/machine.ts',
    find: 'event.value.key === timeKey)) this.#timeMs = entry.timeMs',
    replace: 'event.value.key === timeKey)) this.#timeMs += 0',
    hunts: all,
  },
]
