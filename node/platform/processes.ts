// Child processes: the only way in which the daemon runs another program. Arguments are a list, and reach the program as they
// are also where a standing shell starts it for a large process.
import { type ChildProcess, spawn } from 'node:child_process'
import { constants } from 'node:os'
import { messageOf } from '../base/errors.ts'
import { killedMs, killGroup } from './dialogue.ts'
import { putBehind } from './priority.ts'
import { type CommandResult, killedStatus, StandingShells, unstartedStatus } from './standing-shells.ts'
import { inCLocale } from './text/locale.ts'

export interface CommandOptions {
  /**
   * Written to standard input, which is then closed. With a promise the program starts ahead of its input, and gets
   * none if that is rejected.
   */
  readonly input?: string | Uint8Array | Promise<Uint8Array>
  readonly env?: { readonly [name: string]: string | undefined }
  readonly cwd?: string
  /** The child is killed after this long; one that hangs in the kernel, as on a server that is gone, is left to itself. */
  readonly timeoutMs?: number
  /** Ends the child, and all that it has started, at once. */
  readonly signal?: AbortSignal
  /** Gets standard output as it arrives. The result then has none. */
  readonly onOutput?: ((chunk: Buffer) => void) | undefined
}

/** Shells from the start; what needs more at a time starts them. */
const firstShells = 2
/** More input than this goes by a pipe of the program's own. */
const shellInputMaxChars = 16_384

let shells: StandingShells | undefined

/** From now on small shells start this thread's programs. Answers what ends that; a thread does it once, while the process is small. */
export function keepShells(count = firstShells): () => void {
  const own = new StandingShells(count)
  shells = own
  return () => {
    shells = undefined
    own.close()
  }
}

/** The words and the input as one list of texts, when a shell can take them. */
function forShell(file: string, args: readonly string[], { env, cwd, onOutput, input = '' }: CommandOptions): { readonly words: readonly string[]; readonly input: string } | undefined {
  if (env !== undefined || cwd !== undefined || onOutput !== undefined || typeof input !== 'string') return undefined
  const texts = [file, ...args, input]
  const fits = texts.reduce((sum, text) => sum + text.length, 0) <= shellInputMaxChars && !texts.some((text) => text.includes('\0'))
  return fits ? { words: [file, ...args], input } : undefined
}

/** Starts a program that outlives this process, and gets nothing of it but where programs are; answers its process id, if it could be started. */
export function startApart(file: string, args: readonly string[]): number | undefined {
  const { PATH, HOME, SHOAL_HOME } = process.env
  const child = spawn(file, [...args], { stdio: 'ignore', detached: true, env: { PATH, HOME, SHOAL_HOME } })
  child.on('error', () => undefined)
  child.unref()
  putBehind(child.pid)
  return child.pid
}

/** An environment of these variables, and of nothing of the daemon's but where programs are. */
export const environmentWith = (variables: { readonly [name: string]: string }): NonNullable<CommandOptions['env']> => ({ PATH: process.env['PATH'], ...variables })

/** Runs a program to its end. Never throws for a failing program: the caller reads the status. */
export function runCommand(file: string, args: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
  const asked = shells === undefined ? undefined : forShell(file, args, options)
  if (shells === undefined || asked === undefined) return startCommand(file, args, options)
  return shells.run(asked.words, asked.input, options.timeoutMs, options.signal)
}

function startCommand(file: string, args: readonly string[], options: CommandOptions): Promise<CommandResult> {
  const { signal, timeoutMs } = options
  return new Promise((resolve) => {
    let child: ChildProcess
    try {
      // With a signal it has a group of its own, so that its children end with it.
      child = spawn(file, [...args], {
        stdio: ['pipe', 'pipe', 'pipe'],
        env: options.env ?? inCLocale(),
        detached: signal !== undefined,
        ...(options.cwd === undefined ? {} : { cwd: options.cwd }),
      })
    } catch (error) {
      // Node tells of some refusals of the system by an event, and throws others: of too little memory, of too long arguments.
      resolve({ status: unstartedStatus, stdout: '', stderr: messageOf(error) })
      return
    }
    putBehind(child.pid)
    const out: Buffer[] = []
    const err: Buffer[] = []
    const settle = (status: number, said = Buffer.concat(err).toString()): void => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', kill)
      resolve({ status, stdout: Buffer.concat(out).toString(), stderr: said })
    }
    const kill = (): void => {
      if (signal === undefined || child.pid === undefined) child.kill('SIGKILL')
      else killGroup(child.pid)
      setTimeout(() => {
        settle(killedStatus)
        for (const pipe of child.stdio) pipe?.destroy()
        child.unref()
      }, killedMs).unref()
    }
    const timer = timeoutMs === undefined ? undefined : setTimeout(kill, timeoutMs)
    signal?.addEventListener('abort', kill)
    child.on('error', (error) => settle(unstartedStatus, error.message))
    // There are no pipes when the system has no file left to open.
    child.stdout?.on('data', options.onOutput ?? ((chunk: Buffer) => out.push(chunk)))
    child.stderr?.on('data', (chunk: Buffer) => err.push(chunk))
    child.on('close', (code, by) => settle(code ?? 128 + (by === null ? 0 : constants.signals[by])))
    // A child that exits without reading closes the pipe; its status tells the story.
    child.stdin?.on('error', () => undefined)
    const { input } = options
    if (input instanceof Promise) input.then((bytes) => child.stdin?.end(bytes), () => child.stdin?.end())
    else child.stdin?.end(input)
    if (signal?.aborted === true) kill()
  })
}
