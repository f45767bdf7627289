// shoal bench containers: what a home server with ten projects of three idle services costs under Shoal and under
// Docker. Both run at once and are measured in the same minutes, first without healthchecks and then with some.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { yardLayout } from '../../node/cli/machines/layout.ts'
import { pods } from '../../node/client/resource-types.ts'
import { required } from '../../protocol/base/assert.ts'
import { rootless, run, shoal } from '../support/clusters/cluster.ts'
import { condaProgram } from '../support/conda.ts'
import { type DockerDaemon, startDockerDaemon } from '../support/docker/daemon.ts'
import { withDaemon } from '../support/docker/engines.ts'
import { eventually } from '../support/eventually.ts'
import { BenchCluster, describeLoad, isServing } from './cluster.ts'
import { answer, benchOptions, count, type Figure, ratio, shown, withGoal } from './figures.ts'
import { type Cost, costsByName } from './parts/product-cost.ts'
import type { Turn } from './turns.ts'

const options = benchOptions(process.argv.slice(2))
const say = (line: string): void => void process.stderr.write(`${line}\n`)

const projects = options.quick ? 2 : 10
const workload = 'httpd'
/** By then Go has given back the memory that the deployments took. */
const settleMs = options.quick ? 5_000 : 150_000
/** A whole number of periods of all that either product repeats. */
const spanMs = options.quick ? 10_000 : 120_000

const bounds = { cpuRatio: 3, memoryRatio: 2, writtenGigabytes: 1.5 }
const goals = { cpuRatio: 1, memoryRatio: 1.3, writtenGigabytes: 0.7 }

function composeFile(hasHealthcheck: boolean): string {
  const service = {
    image: 'busybox',
    restart: 'always',
    command: [workload, '-f', '-p', '8080'],
    expose: [8080],
    stop_signal: 'SIGKILL',
  }
  const checked = { ...service, healthcheck: { test: ['CMD', 'true'] } }
  return JSON.stringify({ services: { web: service, db: hasHealthcheck ? checked : service, cache: service } })
}

async function deploy(cluster: BenchCluster, docker: DockerDaemon, folder: string, text: string): Promise<void> {
  for (let number = 1; number <= projects; number++) {
    const project = join(folder, `app${number}`)
    await mkdir(project, { recursive: true })
    await writeFile(join(project, 'compose.yaml'), text)
    await withDaemon(docker, [condaProgram('docker-compose'), `--project-directory=${project}`, 'up', '--detach'])
    const { status, stderr } = await shoal(cluster.home, 'deploy', project)
    if (status !== 0) throw new Error(`shoal deploy ended with ${status}: ${stderr}`)
  }
}

/** An engine that has lost containers would look cheap. */
async function allRun(cluster: BenchCluster, docker: DockerDaemon): Promise<void> {
  const client = await cluster.client(required(cluster.names[0], 'a peer'))
  const isComplete = async (): Promise<boolean> => {
    const { items } = await client.resource(pods).list({})
    const ofDocker = (await withDaemon(docker, ['docker', 'ps', '--quiet'])).trim().split('\n')
    return [items, items.filter(isServing), ofDocker].every(({ length }) => length === 3 * projects)
  }
  await eventually('all containers to run', isComplete, 120_000)
}

interface Idle {
  readonly cpuPercent: number
  readonly memoryMiB: number
  readonly gigabytesPerDay: number
}

/** Measures one engine, and prints the share of each of its programs. */
async function idleCost(engine: string, pid: number, ticksPerSecond: number): Promise<Idle> {
  const before = costsByName(pid, workload)
  await sleep(spanMs)
  const after = costsByName(pid, workload)
  const costOf = (names: readonly string[]): Idle => {
    const sum = (costs: ReadonlyMap<string, Cost>, field: keyof Cost): number =>
      names.reduce((total, name) => total + (costs.get(name)?.[field] ?? 0), 0)
    const perSecond = (field: keyof Cost): number => (sum(after, field) - sum(before, field)) / (spanMs / 1000)
    return {
      cpuPercent: (perSecond('cpuTicks') / ticksPerSecond) * 100,
      memoryMiB: sum(after, 'memoryMiB'),
      gigabytesPerDay: (perSecond('writtenBytes') * 86_400) / 1e9,
    }
  }
  for (const name of after.keys()) {
    const { cpuPercent, memoryMiB } = costOf([name])
    say(`${engine}, ${name}: ${cpuPercent.toFixed(2)} %, ${memoryMiB.toFixed(0)} MiB`)
  }
  return costOf([...new Set([...before.keys(), ...after.keys()])])
}

function figuresOf(stage: string, { ours, baseline }: Turn<Idle>): readonly Figure[] {
  const beside = (what: string, field: keyof Idle, unit: string, limit: keyof typeof bounds): readonly Figure[] => [
    shown(`${stage}, ${what}`, ours[field], unit),
    shown(`${stage}, ${what}: Docker`, baseline[field], unit),
    withGoal(ratio(`${stage}, ${what}: ratio to Docker`, ours[field] / baseline[field], { atMost: bounds[limit] }), {
      atMost: goals[limit],
    }),
  ]
  const written = count(`${stage}, written in a day`, ours.gigabytesPerDay, 'GB', { atMost: bounds.writtenGigabytes })
  return [
    ...beside('CPU, of a core', 'cpuPercent', '%', 'cpuRatio'),
    ...beside('memory (PSS)', 'memoryMiB', 'MiB', 'memoryRatio'),
    withGoal(written, { atMost: goals.writtenGigabytes }),
    shown(`${stage}, written in a day: Docker`, baseline.gigabytesPerDay, 'GB'),
  ]
}

async function main(): Promise<number> {
  if (rootless) {
    say('bench containers needs root, to start a Docker daemon of its own')
    return 2
  }
  await using cleanUp = new AsyncDisposableStack()
  const folder = await mkdtemp(join(tmpdir(), 'docker-'))
  cleanUp.defer(() => rm(folder, { recursive: true, force: true }))
  const docker = cleanUp.adopt(await startDockerDaemon(folder), (started) => started.stop())
  const cluster = cleanUp.adopt(await BenchCluster.open(undefined, '--peers', '1'), (opened) => opened.close())
  await withDaemon(docker, ['docker', 'load', `--input=${join(yardLayout(cluster.home).images, 'busybox.tar')}`])
  const [peer] = (await cluster.local.pids()).values()
  const machinePid = required(peer?.machinePid, 'the process of the machine')
  const ticksPerSecond = Number((await run('getconf', ['CLK_TCK'])).stdout)
  const figures: Figure[] = []
  for (const hasHealthcheck of [false, true]) {
    await deploy(cluster, docker, folder, composeFile(hasHealthcheck))
    await allRun(cluster, docker)
    await sleep(settleMs)
    const [ours, baseline] = await Promise.all([
      idleCost('Shoal', machinePid, ticksPerSecond),
      idleCost('Docker', docker.pid, ticksPerSecond),
    ])
    await allRun(cluster, docker)
    figures.push(...figuresOf(hasHealthcheck ? 'with healthchecks' : 'no healthchecks', { ours, baseline }))
  }
  say(describeLoad())
  return answer(figures, options, (line) => process.stdout.write(`${line}\n`))
}

process.exitCode = await main()
