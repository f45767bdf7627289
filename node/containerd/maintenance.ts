// Runs containerd for a repair: without CRI and on a socket of its own, so that the kubelet cannot start a container
// from an image that is being repaired.
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { runCommand } from '../platform/processes.ts'
import { repairFailed } from './errors.ts'
import { type ContainerdFolders, namespace } from './folders.ts'

/** After this long without an answer, the repair fails. */
const startTimeoutMs = 120_000

const disabledPlugins = [
  'grpc.v1.cri',
  'cri.v1.images',
  'cri.v1.runtime',
  'nri.v1.nri',
  'internal.v1.opt',
  ...['aufs', 'btrfs', 'devmapper', 'zfs'].map((name) => `snapshotter.v1.${name}`),
].map((name) => `io.containerd.${name}`)

/** Runs a program and returns its output. Throws repairFailed. */
export async function mustRun(file: string, ...args: readonly string[]): Promise<string> {
  const { status, stdout, stderr } = await runCommand(file, args)
  if (status !== 0) throw repairFailed.make({ step: [file, ...args].join(' '), reason: stderr.trim() })
  return stdout
}

/** Calls `use` with the flags by which ctr reaches that containerd, and stops it afterwards. Throws repairFailed. */
export async function withContainerd(
  { root, state }: ContainerdFolders,
  use: (ctrFlags: readonly string[]) => Promise<void>,
): Promise<void> {
  const folder = join(state, 'repair')
  const config = join(folder, 'config.toml')
  const socket = join(folder, 'c.sock')
  await mkdir(folder, { recursive: true, mode: 0o711 })
  await writeFile(config, `version = 2\ndisabled_plugins = ${JSON.stringify(disabledPlugins)}\n`)
  const stop = new AbortController()
  const args = ['--config', config, '--root', root, '--state', folder, '--address', socket, '--log-level', 'warn']
  // If it outlived this process, it would keep the database locked.
  const running = runCommand('setpriv', ['--pdeathsig', 'KILL', 'containerd', ...args], { signal: stop.signal })
  const ended = running.finally(() => stop.abort())
  try {
    const flags = ['--address', socket, '--namespace', namespace]
    const signal = AbortSignal.any([stop.signal, AbortSignal.timeout(startTimeoutMs)])
    const wait = 'until [ -S "$0" ] && ctr "$@" version; do sleep 0.05; done'
    if ((await runCommand('sh', ['-c', wait, socket, ...flags], { signal })).status !== 0) {
      stop.abort()
      throw repairFailed.make({ step: 'starting containerd', reason: (await ended).stderr.trim().slice(-500) })
    }
    await use(flags)
  } finally {
    stop.abort()
    await ended
    await rm(folder, { recursive: true, force: true })
  }
}
