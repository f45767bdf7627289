// A shell on a machine: through the user's own ssh, or on this one. It runs command lines and knows nothing of their
// meaning. All commands for a host share one connection, so a passphrase or a second factor is asked for once.
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { failureCode } from '../../platform/failures.ts'
import { runCommand } from '../../platform/processes.ts'
import { type CommandResult, killedStatus } from '../../platform/standing-shells.ts'
import { programMissing } from '../errors.ts'
import { checkDestination, type Route, routeOf } from './destination.ts'
import { sshFailed } from './errors.ts'
import {
  connectTimeoutSeconds,
  idleConnectionSeconds,
  maxOutputChars,
  maxReasonChars,
  stepTimeoutMs,
} from './limits.ts'

/** What a command reads. */
export type Input = AsyncIterable<string | Uint8Array>

/** Runs command lines on one machine. */
export interface Shell {
  /** The machine, in messages. */
  readonly host: string
  /**
   * Runs a line to its end; `onLine` gets each line that it prints. Throws SHOAL_SSH_FAILED, and not for a command that
   * fails.
   */
  run(command: string, input: Input, onLine?: (line: string) => void): Promise<CommandResult>
  /** Undefined for this machine. */
  route(): Promise<Route | undefined>
  close(): Promise<void>
}

/** By this status ssh tells its own failures from those of the command. */
const sshFailureStatus = 255

/** Text from a machine without the characters by which it could steer the terminal. */
export const printable = (text: string): string => text.replaceAll(/[^\P{Control}\n]/gu, '')

/** The end of what a command has complained of. */
export const reasonIn = ({ status, stderr }: CommandResult): string =>
  printable(stderr).trim().slice(-maxReasonChars) || `exit status ${status}`

async function runWithInput(
  file: string,
  args: readonly string[],
  input: Input,
  onLine?: (line: string) => void,
): Promise<CommandResult> {
  const child = spawn(file, args, { timeout: stepTimeoutMs })
  let stdout = ''
  let stderr = ''
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    stdout = (stdout + text).slice(0, maxOutputChars)
  })
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr = (stderr + text).slice(-maxOutputChars)
  })
  if (onLine !== undefined)
    for (const output of [child.stdout, child.stderr]) createInterface({ input: output }).on('line', onLine)
  const ended = new Promise<number>((resolve, reject) => {
    child.once('error', reject)
    child.once('close', (status) => resolve(status ?? killedStatus))
  })
  const sent = pipeline(Readable.from(input), child.stdin).catch((error: unknown) => {
    // A command that fails does not read to the end; its status tells why.
    const wasNotRead = ['EPIPE', 'ECONNRESET', 'ERR_STREAM_PREMATURE_CLOSE', 'ERR_STREAM_DESTROYED'].includes(
      failureCode(error) ?? '',
    )
    if (!wasNotRead) throw error
  })
  const [status] = await Promise.all([ended, sent])
  return { status, stdout, stderr }
}

/** The shell of the machine on which the command runs. */
export const localShell: Shell = {
  host: 'this machine',
  run: (command, input, onLine) => runWithInput('sh', ['-c', command], input, onLine),
  route: () => Promise.resolve(undefined),
  close: () => Promise.resolve(),
}

/** How to reach a host. */
export interface SshOptions {
  readonly destination: string
  /** For the shared connection, in a folder that only this user can open. */
  readonly controlSocket: string
  /** Whether ssh may ask the user for a password, or about an unknown host key. */
  readonly mayAsk: boolean
}

/** A shell through ssh; the first command connects. Throws SHOAL_BAD_ARGUMENT for what is no destination. */
export function sshShell({ destination, controlSocket, mayAsk }: SshOptions): Shell {
  checkDestination(destination)
  const settings = [
    'ControlMaster=auto',
    `ControlPath="${controlSocket.replaceAll('%', '%%')}"`,
    `ControlPersist=${idleConnectionSeconds}`,
    `ConnectTimeout=${connectTimeoutSeconds}`,
    `ServerAliveInterval=${connectTimeoutSeconds}`,
    // What the user has set up for logging in by hand would get in the way of a command with input.
    'RemoteCommand=none',
    'RequestTTY=no',
    'ClearAllForwardings=yes',
    ...(mayAsk ? [] : ['BatchMode=yes']),
  ]
  const target = [...settings.flatMap((setting) => ['-o', setting]), '--', destination]
  const failure = (result: CommandResult): Error => sshFailed.make({ host: destination, reason: reasonIn(result) })
  return {
    host: destination,
    run: async (command, input, onLine) => {
      const result = await runWithInput('ssh', [...target, command], input, onLine).catch((error: unknown) => {
        throw failureCode(error) === 'ENOENT'
          ? programMissing.make({ program: 'ssh', package: 'openssh-client' }, error)
          : error
      })
      if (result.status === sshFailureStatus) throw failure(result)
      return result
    },
    route: async () => {
      const result = await runCommand('ssh', ['-G', ...target])
      if (result.status !== 0) throw failure(result)
      return routeOf(result.stdout)
    },
    // It fails where no connection was made, and then there is nothing to close.
    close: async () => void (await runCommand('ssh', ['-O', 'exit', ...target])),
  }
}
