// shoal bench deploy: the time from `shoal deploy` of one changed file until a one-node cluster serves it, in turns
// with `docker compose up --wait` of the same project. The image is built before either command starts.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { yardLayout } from '../../node/cli/machines/layout.ts'
import { pods } from '../../node/client/resource-types.ts'
import { required } from '../../protocol/base/assert.ts'
import { rootless } from '../support/clusters/cluster.ts'
import { crashesOf, failOnCrashes } from '../support/clusters/crashes.ts'
import { condaProgram } from '../support/conda.ts'
import { type DockerDaemon, dockerHostAddress, startDockerDaemon } from '../support/docker/daemon.ts'
import { withDaemon } from '../support/docker/engines.ts'
import { eventually } from '../support/eventually.ts'
import { postgresAndNodeImage } from '../support/images/postgres-image.ts'
import { BenchCluster, describeLoad, preparedHome } from './cluster.ts'
import { answer, benchOptions, count, type Figure, shown } from './figures.ts'
import { image, writeProject } from './parts/deploy/project.ts'
import { type Target, timeDeployment, type Timing } from './parts/deploy/timing.ts'
import { compared, inTurns, medians, pick, type Turn } from './turns.ts'

const launcher = join(import.meta.dirname, '../../shoal')
const options = benchOptions(process.argv.slice(2))
const rounds = options.quick ? 1 : 5
const say = (line: string): void => void process.stderr.write(`${line}\n`)

function dockerTarget(daemon: DockerDaemon, project: string): Target {
  const command = [condaProgram('docker-compose'), `--project-directory=${project}`, 'up', '--wait']
  return {
    pid: daemon.pid,
    address: dockerHostAddress,
    deploy: () => withDaemon(daemon, command),
    // Compose removes the old container before it starts the new one.
    isSettled: () => Promise.resolve(true),
  }
}

/** Runs the command in the Docker daemon's network, as on a Linux machine that has both. */
function shoal(daemon: DockerDaemon, home: string, ...args: readonly string[]): Promise<string> {
  const variables = [`SHOAL_HOME=${home}`, `KUBECONFIG=${yardLayout(home).kubeconfig}`, 'SHOAL_BUILDER=docker']
  return withDaemon(daemon, ['nsenter', '-t', String(daemon.pid), '-n', 'env', ...variables, launcher, ...args])
}

async function shoalTarget(cluster: BenchCluster, daemon: DockerDaemon, project: string): Promise<Target> {
  const [peer = ''] = cluster.names
  const client = await cluster.client(peer)
  return {
    pid: required((await cluster.local.pids()).get(peer)?.machinePid, 'the process of the machine'),
    address: cluster.local.machine(peer).address,
    deploy: () => shoal(daemon, cluster.home, 'deploy', project),
    isSettled: async () => (await client.resource(pods).list({ namespace: 'shop' })).items.length === 1,
  }
}

function figuresOf(name: string, turns: readonly Turn<Timing>[]): readonly Figure[] {
  const bothSides = (what: string, value: (timing: Timing) => number): readonly Figure[] => {
    const { ours, baseline } = medians(pick(turns, value))
    return [shown(`${name}, ${what}`, ours, 's'), shown(`${name}, ${what}: Compose`, baseline, 's')]
  }
  const failed = (side: keyof Turn<Timing>): number => turns.reduce((sum, turn) => sum + turn[side].failedRequests, 0)
  const limits = { limit: { atMost: 2 }, goal: { atMost: 1.5 } }
  const waits = turns.map(({ ours, baseline }) => ({ ours: ours.served, baseline: baseline.returned }))
  return [
    ...compared({ name: `${name}, served`, unit: 's', baseline: 'compose up --wait', ...limits }, waits),
    ...bothSides('only the new version is served', ({ switched }) => switched),
    ...bothSides('the command returns', ({ returned }) => returned),
    count(`${name}, failed requests`, failed('ours'), '', { atMost: 0 }),
    shown(`${name}, failed requests: Compose`, failed('baseline'), ''),
  ]
}

async function measure(
  daemon: DockerDaemon,
  project: string,
  targets: Turn<Target>,
  hasHealthcheck: boolean,
): Promise<readonly Figure[]> {
  const name = hasHealthcheck ? 'with a healthcheck' : 'no healthcheck'
  const pageOf = (round: number): string => `${name}, version ${round + 2}`
  const build = async (round: number): Promise<void> => {
    await writeProject(project, pageOf(round), hasHealthcheck)
    await withDaemon(daemon, ['env', 'DOCKER_BUILDKIT=1', 'docker', 'build', `--tag=${image}`, project])
  }
  await build(-1)
  await Promise.all([targets.baseline.deploy(), targets.ours.deploy()])
  await eventually('the first deployment to settle', targets.ours.isSettled, 60_000)
  const turns = await inTurns(rounds, {
    baseline: async (round) => {
      await build(round)
      return timeDeployment(targets.baseline, pageOf(round))
    },
    ours: (round) => timeDeployment(targets.ours, pageOf(round)),
  })
  for (const { ours, baseline } of turns)
    say(`${name}: Shoal ${ours.served.toFixed(2)} s, Compose ${baseline.returned.toFixed(2)} s`)
  return figuresOf(name, turns)
}

async function main(): Promise<number> {
  if (rootless) {
    say('bench deploy needs root, to start a Docker daemon of its own')
    return 2
  }
  await using cleanUp = new AsyncDisposableStack()
  const folder = await mkdtemp(join(tmpdir(), 'docker-'))
  cleanUp.defer(() => rm(folder, { recursive: true, force: true }))
  const daemon = cleanUp.adopt(await startDockerDaemon(folder), (started) => started.stop())
  await withDaemon(daemon, ['docker', 'load', `--input=${await postgresAndNodeImage()}`])
  const home = await preparedHome()
  cleanUp.defer(async () => void (await shoal(daemon, home, 'down', '--purge')))
  await shoal(daemon, home, 'up', '--peers', '1')
  const cluster = cleanUp.adopt(await BenchCluster.open(home), (opened) => opened.close())
  const project = join(folder, 'shop')
  const targets = { baseline: dockerTarget(daemon, project), ours: await shoalTarget(cluster, daemon, project) }
  const figures: Figure[] = []
  for (const hasHealthcheck of [false, true]) figures.push(...(await measure(daemon, project, targets, hasHealthcheck)))
  failOnCrashes(crashesOf(cluster.local))
  say(describeLoad())
  return answer(figures, options, (line) => process.stdout.write(`${line}\n`))
}

process.exitCode = await main()
