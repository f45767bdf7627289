// Debian's dockerd with a socket, a data folder and a network namespace of its own. Root only.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { required } from '../../../protocol/base/assert.ts'
import { run } from '../clusters/cluster.ts'
import { eventually } from '../eventually.ts'

/** The address of the machine that the daemon sees (RFC 2544). */
export const dockerHostAddress = '198.18.0.1'

/** A running daemon. */
export interface DockerDaemon {
  readonly pid: number
  /** Leads Debian's `docker` command to it, whatever else is installed. */
  readonly environment: NodeJS.ProcessEnv
  stop(): Promise<void>
}

/** With a /run of its own it finds no containerd of this machine, and leaves no mounts behind. */
const script = `set -e
mount -t tmpfs tmpfs /run
if [ "$1" = own ]; then
  ip link set lo up
  ip address add ${dockerHostAddress}/32 dev lo
  ip address add 2001:db8::1/128 dev lo
fi
exec dockerd --config-file "$0"`

/**
 * Starts a daemon that keeps everything in the folder. `settings` go into its daemon.json. Only a test that has
 * a network namespace of its own may let the daemon share it.
 */
export async function startDockerDaemon(
  folder: string,
  settings: object = {},
  network: 'own' | 'shared' = 'own',
): Promise<DockerDaemon> {
  const host = `unix://${folder}/docker.sock`
  const environment = {
    PATH: '/usr/bin:/usr/sbin',
    HOME: folder,
    DOCKER_HOST: host,
    DOCKER_CONFIG: folder,
    TMPDIR: folder,
  }
  const places = {
    hosts: [host],
    'data-root': `${folder}/data`,
    'exec-root': `${folder}/exec`,
    pidfile: `${folder}/pid`,
  }
  const file = join(folder, 'daemon.json')
  writeFileSync(file, JSON.stringify({ ...places, ...settings }))
  const namespaces = network === 'own' ? ['--mount', '--net'] : ['--mount']
  const daemon = spawn('unshare', [...namespaces, 'sh', '-c', script, file, network], {
    env: environment,
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  let log = ''
  daemon.stderr.on('data', (chunk) => (log = `${log}${chunk}`.slice(-2_000)))
  const stop = async (): Promise<void> => {
    if (daemon.kill('SIGTERM')) await once(daemon, 'exit')
  }
  try {
    await eventually('dockerd to listen', () => log.includes('API listen on') || daemon.exitCode !== null, 120_000)
    if ((await run('docker', ['version'], environment)).status !== 0) throw new Error(`dockerd does not answer: ${log}`)
  } catch (error) {
    await stop()
    throw error
  }
  return { pid: required(daemon.pid, 'the process of dockerd'), environment, stop }
}
