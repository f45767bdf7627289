// shoal bench soak: years of use in an hour. Three peers get deployments, CronJobs, copies, backups, renewals, exec
// sessions and restarts in rounds, and are sampled at a rest after each. Nothing may be higher in the last third of the
// run than in the second, unless it stops at a documented limit.
import { appendFile, mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { hasProgram, isRoot } from '../runner/machine.ts'
import { describeLoad } from './cluster.ts'
import { answer, benchOptions, count, type Figure } from './figures.ts'
import { activities, type Activity } from './parts/soak/activities.ts'
import { activityFigures, growthFigures, type Sample, type Tally } from './parts/soak/growth.ts'
import { serverPids, takeReadings, writeHeapSnapshots } from './parts/soak/readings.ts'
import { rest } from './parts/soak/rest.ts'
import { openSoak, type Soak } from './parts/soak/setup.ts'

const fullMinutes = 60
const roundMinutes = 6
/** Of a round. The remainder is for the last turns, the rest and the sample. */
const workShare = 0.78
const visits = { name: 'requests of visitors', minPerThird: 1_000 }
/** Of each round, with the time by which to find their cause in the logs. */
const shownFailures = 20
const output = join(import.meta.dirname, '../../.cache/soak')

const options = benchOptions(process.argv.slice(2))
const minutes = options.minutes ?? (options.quick ? 1 : fullMinutes)
const roundsPerThird = Math.max(1, Math.round(minutes / 3 / roundMinutes))
const rounds = 3 * roundsPerThird
const print = process.stdout.write.bind(process.stdout)
// The cluster reports its progress on standard output.
if (options.json) process.stdout.write = process.stderr.write.bind(process.stderr)
const say = (line: string): void => void process.stdout.write(`${new Date().toISOString()} ${line}\n`)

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

async function work(soak: Soak, untilMs: number): Promise<Sample['tallies']> {
  const tallies: { [activity: string]: Tally } = {}
  const { requests, unexpected } = await soak.site.measure(async () => {
    await Promise.all(activities.map(async (one) => (tallies[one.name] = await repeat(soak, one, untilMs))))
  })
  for (const { kind, fromMs, failure } of unexpected.slice(0, shownFailures)) {
    say(`a visitor's ${kind} of ${new Date(performance.timeOrigin + fromMs).toISOString()} failed: ${failure}`)
  }
  return { ...tallies, [visits.name]: { done: requests - unexpected.length, failed: unexpected.length } }
}

async function runRounds(soak: Soak): Promise<readonly Sample[]> {
  const samples: Sample[] = []
  const workMs = (workShare * minutes * 60_000) / rounds
  for (let round = 1; round <= rounds; round++) {
    const third = Math.ceil(round / roundsPerThird)
    try {
      const tallies = await work(soak, performance.now() + workMs)
      await rest(soak)
      const sample = { third, tallies, readings: await takeReadings(soak) }
      samples.push(sample)
      await appendFile(join(output, 'samples.jsonl'), `${JSON.stringify(sample)}\n`)
      const counts = Object.entries(tallies).map(([name, { done }]) => `${done} ${name}`)
      say(`round ${round} of ${rounds}: ${counts.join(', ')}`)
      const { works } = await soak.site.cluster.local.status()
      say(works.map((one) => `${one.work} on ${one.peer}`).join(', '))
      if (options.snapshots === true && round % roundsPerThird === 0) {
        await writeHeapSnapshots(soak.site.cluster, join(output, String(third)))
      }
    } catch (error) {
      say(`round ${round} of ${rounds} failed: ${String(error)}`)
    }
  }
  return samples
}

function figuresOf(samples: readonly Sample[]): readonly Figure[] {
  // In a shorter run, histories are still filling in the second third.
  const isFull = minutes >= fullMinutes
  return [
    ...[...activities, visits].flatMap(({ name, minPerThird }) =>
      activityFigures(samples, name, isFull ? minPerThird : 1),
    ),
    ...growthFigures(samples, isFull),
    count('rounds with a sample', samples.length, '', { atLeast: rounds }),
  ]
}

async function main(): Promise<number> {
  if (!isRoot || !['buildah', 'restic', 'busybox', 'curl'].every(hasProgram)) {
    say('bench soak needs root, and the packages buildah, restic, busybox-static and curl')
    return 2
  }
  await rm(output, { recursive: true, force: true })
  await mkdir(output, { recursive: true })
  await using cleanUp = new AsyncDisposableStack()
  const soak = await openSoak(cleanUp)
  const { cluster } = soak.site
  say(`${rounds} rounds in ${minutes} minutes on ${cluster.home}; samples go to ${output}`)
  const pids = await serverPids(cluster)
  const samples = await runRounds(soak)
  // A new process would have forgotten what the old one had leaked.
  const hasRestarted = !isDeepStrictEqual(pids, await serverPids(cluster))
  const restarts = count('a process of the server has restarted', Number(hasRestarted), '', { atMost: 0 })
  say(describeLoad())
  return answer([...figuresOf(samples), restarts], options, (line) => print(`${line}\n`))
}

process.exitCode = await main()
