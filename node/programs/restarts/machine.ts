// The long-running programs of the real machine: whether the new files are fit to be started, how a process is ended,
// and whether the new one works.
import { randomUUID } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { posix } from 'node:path'
import { delay } from '../../base/clock.ts'
import { runtimeError } from '../../kubelet/errors.ts'
import { findProgram } from '../../platform/files/find-program.ts'
import { commandLine, hasEnded, killProcess, signalProcess } from '../../platform/process-table.ts'
import { runCommand } from '../../platform/processes.ts'
import { hasDevice } from '../../tunnel/device.ts'
import { deviceName } from '../../tunnel/types.ts'
import { isOlder, unnumbered, versionIn } from '../model/versions.ts'
import type { LongRunning, Outdated, Programs, RestartDeps, Successor } from './types.ts'

/** A program that takes longer to tell its version does not run. */
const answerMs = 60_000
/** A process that has not ended after this long is killed. */
const endMostMs = 10_000
const endPollMs = 100

const shim = 'containerd-shim-runc-v2'

/** The files that have to be complete, each under one of its names. */
const filesOf: { readonly [program in LongRunning]: readonly (readonly string[])[] } = {
  containerd: [['containerd'], [shim], ['runc']],
  'wireguard-go': [['wireguard-go', 'wireguard']],
  shoal: [],
}

/** The version that a program tells, or why it does not run. */
async function ask(file: string, ...args: readonly string[]): Promise<Successor> {
  const { status, stdout, stderr } = await runCommand(file, args, { timeoutMs: answerMs })
  if (status === 0 && stdout.trim() !== '') return { version: versionIn(stdout, status) }
  const said = stderr.trim().split('\n').at(-1) || `status ${status} and no output`
  return { version: '', objection: `\`${posix.basename(file)} ${args.join(' ')}\` fails with: ${said}` }
}

/** `2.1` of `2.1.9`. */
const releaseOf = (version: string): string => version.split('.').slice(0, 2).join('.')

/** See the head of this file. */
export class MachinePrograms implements Programs {
  readonly #deps: RestartDeps
  /** The process and the files at the last look. */
  #seen = ''
  /** What was found out about them. A program that does not run is asked again: a library may have been missing. */
  #successor: Successor | undefined

  constructor(deps: RestartDeps) {
    this.#deps = deps
  }

  async successorOf({ program, pid }: Outdated): Promise<Successor | undefined> {
    const files = filesOf[program].map(findProgram)
    const seen = [pid, ...files.map((file) => file?.identity)].join()
    if (seen !== this.#seen) {
      this.#seen = seen
      this.#successor = undefined
      return undefined
    }
    if (this.#successor !== undefined) return this.#successor
    const missing = filesOf[program].find((_, index) => files[index] === undefined)
    if (missing !== undefined) return { version: '', objection: `${missing[0]} is missing` }
    const found = await (program === 'containerd'
      ? askContainerd(pid)
      : ask(files[0]?.path ?? process.execPath, '--version'))
    if (found.objection !== undefined) return found
    if (program === 'shoal') this.#successor = { version: '' }
    else this.#successor = program === 'containerd' ? await this.#unlessDowngrade(found, pid) : found
    return this.#successor
  }

  /** An older release may not know the shims of running containers, and then kills those. */
  async #unlessDowngrade(successor: Successor, pid: number): Promise<Successor> {
    const running = await ask(`/proc/${pid}/exe`, '--version')
    if (!isOlder(releaseOf(successor.version), releaseOf(running.version))) return successor
    if ((await this.problemOf('containerd')) !== undefined) return successor
    const objection = `this downgrade might end containers, so ${running.version} runs until the next reboot`
    return { ...successor, objection }
  }

  /** dpkg holds the first lock while it changes files, and apt the second between its calls of dpkg. */
  isPackageManagerRunning(): boolean {
    const locks = readFileSync('/proc/locks', 'utf8')
    return ['lock', 'lock-frontend'].some((name) => {
      const file = statSync(`/var/lib/dpkg/${name}`, { throwIfNoEntry: false })
      // The device that the kernel names there is not that of stat(2) on every file system.
      return file !== undefined && new RegExp(`^\\d+: (POSIX|OFDLCK) .* WRITE .*:${file.ino} `, 'm').test(locks)
    })
  }

  async end({ pid }: Outdated): Promise<void> {
    signalProcess(pid, 'SIGTERM')
    if (pid === process.pid) return
    for (let waitedMs = 0; waitedMs < endMostMs; waitedMs += endPollMs) {
      await delay(this.#deps.clock, endPollMs)
      if (hasEnded(pid)) return
    }
    killProcess(pid)
  }

  async problemOf(program: LongRunning): Promise<string | undefined> {
    if (program === 'containerd') return this.#sandboxProblem()
    if (program === 'wireguard-go' && !hasDevice()) return `the device ${deviceName} is missing`
    // That the daemon and the tunnel work, the others learn by the very write that ends the turn.
    return undefined
  }

  /** A runtime that answers may still start nothing. If the daemon dies here, the kubelet removes the sandbox. */
  async #sandboxProblem(): Promise<string | undefined> {
    const { runtime, cgroupRoot } = this.#deps
    try {
      const id = await runtime.runSandbox(
        {
          metadata: { name: 'runtime-check', namespace: 'kube-system', uid: randomUUID(), attempt: 0 },
          hostname: '',
          logDirectory: '',
          portMappings: [],
          labels: {},
          annotations: {},
          linux: {
            cgroupParent: cgroupRoot,
            securityContext: { namespaceOptions: { network: 'NODE', pid: 'POD', ipc: 'POD' } },
          },
        },
        '',
      )
      await runtime.stopSandbox(id)
      await runtime.removeSandbox(id)
      return undefined
    } catch (error) {
      if (!runtimeError.is(error)) throw error
      // The kubelet may be faster to remove a sandbox that belongs to no Pod.
      return error.details.notFound && error.details.call !== 'RunPodSandbox' ? undefined : error.details.reason
    }
  }
}

/** Checks that containerd runs, reads the configuration, and has its own shim and a runc. */
async function askContainerd(pid: number): Promise<Successor> {
  const { version, objection } = await ask('containerd', '--version')
  if (objection !== undefined) return { version, objection }
  const flags = commandLine(pid).slice(1, -1)
  const [ofShim, ...others] = [
    await ask(shim, '-v'),
    await ask('runc', '--version'),
    await ask('containerd', ...flags, 'config', 'dump'),
  ]
  const failure = [ofShim, ...others].find((answer) => answer.objection !== undefined)
  if (failure !== undefined) return { version, objection: failure.objection }
  if (ofShim.version === version || ofShim.version === unnumbered.installed) return { version }
  return { version, objection: `its installation is incomplete, for ${shim} has version ${ofShim.version}` }
}
