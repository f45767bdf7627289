// One round of `bench soak` and `bench memory`: all activities side by side, while visitors use the site.
import { setTimeout as sleep } from 'node:timers/promises'
import { activities, type Activity } from './activities.ts'
import type { Sample, Tally } from './growth.ts'
import type { Soak } from './setup.ts'

/** They are counted like an activity. */
export const visits = { name: 'requests of visitors', minPerThird: 1_000 }
/** Of each round, with the time by which to find their cause in the logs. */
const shownFailures = 20

/** Prints progress. */
export const say = (line: string): void => void process.stdout.write(`${new Date().toISOString()} ${line}\n`)

const turns = new Map<Activity, number>()

/** Runs the activity at least once. A failure is counted and shown, and the next turn follows. */
async function repeat(soak: Soak, activity: Activity, untilMs: number): Promise<Tally> {
  const tally = { done: 0, failed: 0 }
  do {
    const turn = (turns.get(activity) ?? 0) + 1
    turns.set(activity, turn)
    try {
      await activity.run(soak, turn)
      tally.done++
    } catch (error) {
      tally.failed++
      say(`${activity.name}, turn ${turn}: ${String(error)}`)
      await sleep(2_000)
    }
  } while (performance.now() < untilMs)
  return tally
}

/** Repeats each activity until that time of `performance.now`. */
export async function work(soak: Soak, untilMs: number): Promise<Sample['tallies']> {
  const tallies: { [activity: string]: Tally } = {}
  const { requests, unexpected } = await soak.site.measure(async () => {
    await Promise.all(activities.map(async (one) => (tallies[one.name] = await repeat(soak, one, untilMs))))
  })
  for (const { kind, fromMs, failure } of unexpected.slice(0, shownFailures)) {
    say(`a visitor's ${kind} of ${new Date(performance.timeOrigin + fromMs).toISOString()} failed: ${failure}`)
  }
  return { ...tallies, [visits.name]: { done: requests - unexpected.length, failed: unexpected.length } }
}
