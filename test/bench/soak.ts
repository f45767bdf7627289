// shoal bench soak: years of use in an hour. Three peers get deployments, CronJobs, copies, backups, renewals, exec
// sessions and restarts in rounds, and are sampled at a rest after each. Nothing may be higher in the last third of the
// run than in the second, unless it stops at a documented limit.
import { appendFile, mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { describeLoad } from './cluster.ts'
import { answer, benchOptions, count, type Figure } from './figures.ts'
import { activities } from './parts/soak/activities.ts'
import { activityFigures, growthFigures, type Sample } from './parts/soak/growth.ts'
import { serverPids, takeReadings, writeHeapSnapshots } from './parts/soak/readings.ts'
import { rest } from './parts/soak/rest.ts'
import { backupSchedule, canSoak, openSoak, preloadHeapProbe, soakNeeds, type Soak } from './parts/soak/setup.ts'
import { say, visits, work } from './parts/soak/work.ts'

const fullMinutes = 60
const roundMinutes = 6
/** Of a round. The remainder is for the last turns, the rest and the sample. */
const workShare = 0.78
const output = join(import.meta.dirname, '../../.cache/soak')

const options = benchOptions(process.argv.slice(2))
const minutes = options.minutes ?? (options.quick ? 1 : fullMinutes)
const roundsPerThird = Math.max(1, Math.round(minutes / 3 / roundMinutes))
const rounds = 3 * roundsPerThird
const print = process.stdout.write.bind(process.stdout)
// The cluster reports its progress on standard output.
if (options.json) process.stdout.write = process.stderr.write.bind(process.stderr)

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
  if (!canSoak()) {
    say(`bench soak needs ${soakNeeds}`)
    return 2
  }
  await rm(output, { recursive: true, force: true })
  await mkdir(output, { recursive: true })
  await using cleanUp = new AsyncDisposableStack()
  preloadHeapProbe()
  const soak = await openSoak(cleanUp)
  await soak.backUp(...backupSchedule)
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
