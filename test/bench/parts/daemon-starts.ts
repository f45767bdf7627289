// What it costs a daemon to start: the processor time of all its threads until it serves, which it says in its log.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { BenchCluster } from '../cluster.ts'
import { secondsUntil } from '../cluster.ts'

const restartTimeoutSeconds = 60
/** A peer that has just served its first requests still does what nobody waited for. */
const restMs = 3_000

/** Seconds of processor time of each start that a daemon's log tells of. */
export function startsIn(log: string): readonly number[] {
  return [...log.matchAll(/^\{.*"processorMs":(\d+).*"this peer serves"/gm)].map((match) => Number(match[1]) / 1000)
}

const startsOf = (cluster: BenchCluster, name: string): readonly number[] =>
  startsIn(readFileSync(join(cluster.local.machine(name).log, 'daemon.log'), 'utf8'))

/** Of the first start of each machine. */
export function firstStarts(cluster: BenchCluster): readonly number[] {
  return cluster.names.map((name) => startsOf(cluster, name)[0] ?? Number.NaN)
}

/** Kills one daemon after the other; what each needs to serve again. */
export async function restarts(cluster: BenchCluster): Promise<readonly number[]> {
  const samples: number[] = []
  for (const name of cluster.names) {
    const before = startsOf(cluster, name).length
    await cluster.local.killDaemon(name)
    await secondsUntil(performance.now(), restartTimeoutSeconds, () =>
      Promise.resolve(startsOf(cluster, name).length > before),
    )
    samples.push(startsOf(cluster, name)[before] ?? Number.NaN)
    await new Promise((resolve) => setTimeout(resolve, restMs))
  }
  return samples
}
