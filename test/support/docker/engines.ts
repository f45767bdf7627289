// Docker Compose and `shoal deploy` behind one interface, and the steps by which a case is observed under either.
import { basename, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { runCli } from '../../../node/cli/program.ts'
import type { CliContext } from '../../../node/cli/verb.ts'
import { serviceLabel } from '../../../node/deploy/convert/types.ts'
import { run, type TestCluster } from '../clusters/cluster.ts'
import { condaProgram } from '../conda.ts'
import { type Case, endMark } from './case.ts'
import { type DockerDaemon, dockerHostAddress } from './daemon.ts'

const reportTimeoutMs = 180_000

/** One project under Docker or Shoal. */
export interface Engine {
  /** `said` is all that the command has printed. */
  up(): Promise<{ readonly isUp: boolean; readonly said: string }>
  logs(service: string): Promise<string>
  stop(service: string): Promise<unknown>
  /** The port that was chosen for port 80 of `app`. */
  chosenPort(): Promise<string>
  /** Runs a command in the network of the machine, whose address is in `$HOST`. */
  onHost(command: readonly string[]): Promise<string>
  down(): Promise<unknown>
}

/** The output of a program that talks to the daemon and must succeed. */
export async function withDaemon(
  daemon: DockerDaemon,
  [file = '', ...args]: readonly string[],
  input?: string,
): Promise<string> {
  const { status, stdout, stderr } = await run(file, args, daemon.environment, input, reportTimeoutMs)
  if (status !== 0) throw new Error(`${file} ${args.join(' ')} ended with ${status}: ${stderr}${stdout}`)
  return stdout
}

/** The project in the folder under Docker Compose. */
export function underDocker(daemon: DockerDaemon, folder: string): Engine {
  const program = condaProgram('docker-compose')
  const file = `--file=${join(folder, 'compose.yaml')}`
  const compose = (...args: readonly string[]): Promise<string> => withDaemon(daemon, [program, file, ...args])
  return {
    up: async () => {
      const { status, stderr } = await run(program, [file, 'up', '--detach', '--pull=never'], daemon.environment)
      return { isUp: status === 0, said: stderr }
    },
    logs: (service) => compose('logs', '--no-log-prefix', service),
    stop: (service) => compose('stop', service),
    chosenPort: async () => (await compose('port', 'app', '80')).trim().replace(/.*:/, ''),
    onHost: (command) =>
      withDaemon(daemon, ['nsenter', '-t', String(daemon.pid), '-n', 'env', `HOST=${dockerHostAddress}`, ...command]),
    down: () => compose('down', '--volumes', '--timeout=0'),
  }
}

/** The project in the folder under Shoal. The command runs in this process, which spares loading it for each case. */
export function underShoal(
  cluster: TestCluster,
  context: CliContext,
  folder: string,
  flags: readonly string[] = [],
): Engine {
  const namespace = basename(folder)
  const [peer = ''] = cluster.names
  const kubectl = (...args: readonly string[]): Promise<string> => cluster.kubectl.ok(['-n', namespace, ...args])
  return {
    up: async () => {
      const lines: string[] = []
      const keep = (line: string): void => void lines.push(line)
      const status = await runCli(['deploy', folder, ...flags], { ...context, out: keep, err: keep })
      return { isUp: status === 0, said: lines.join('\n') }
    },
    // Between two runs of a container there may be no log.
    logs: async (service) => {
      // The cases call a sidecar `side`, and its Pod has the containers of the others.
      const pods = `${serviceLabel} in (${service},side)`
      return (await cluster.kubectl.run(['-n', namespace, 'logs', '--tail=-1', '-l', pods, '-c', service])).stdout
    },
    stop: (service) => kubectl('scale', '--replicas=0', `deployment/${service}`),
    chosenPort: () => kubectl('get', 'service/app-node-ports', '-o', 'jsonpath={.spec.ports[0].nodePort}'),
    onHost: (command) => cluster.inside(peer, 'env', `HOST=${cluster.address(peer)}`, ...command),
    down: () => kubectl('delete', 'namespace', namespace, '--wait=false', '--ignore-not-found'),
  }
}

/** What `app` has printed before its end mark. */
async function reportOf(engine: Engine): Promise<string> {
  const untilMs = performance.now() + reportTimeoutMs
  for (;;) {
    const log = await engine.logs('app')
    if (log.includes(endMark)) return log.slice(0, log.indexOf(endMark))
    if (performance.now() > untilMs) return `${log} (unfinished)`
    await sleep(1_000)
  }
}

/** `get` waits for a page, and `try` asks once. */
const hostFunctions = `try() { curl -fsS --noproxy '*' -m 5 "$1" 2>/dev/null || echo closed; }
get() { curl -fs --noproxy '*' -m 5 --retry 60 --retry-delay 1 --retry-all-errors "$1" || echo closed; }`

/** What a project has shown, as words with one space between them, and what its deployment has said. */
export interface Observation {
  readonly sees: string
  readonly said: string
}

/** Starts the project, observes it, and removes it. */
export async function observe({ stops, onHost }: Case, engine: Engine): Promise<Observation> {
  try {
    const { isUp, said } = await engine.up()
    if (!isUp) return { sees: 'not deployed', said }
    if (stops !== undefined) await engine.stop(stops)
    const port = onHost?.includes('$PORT') === true ? await engine.chosenPort() : ''
    const outside =
      onHost === undefined ? '' : await engine.onHost([`PORT=${port}`, 'bash', '-c', `${hostFunctions}\n${onHost}`])
    return { sees: `${outside} ${await reportOf(engine)}`.trim().replaceAll(/\s+/g, ' '), said }
  } finally {
    await engine.down()
  }
}
