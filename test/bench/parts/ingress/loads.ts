// Puts load on a proxy, and reads what that costs its processes.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { hasEnded } from '../../../../node/platform/process-table.ts'
import { timeUsed } from '../processor-time.ts'

/** Shoal's or nginx, serving HTTPS for `localhost`. */
export interface MeasuredProxy {
  readonly port: number
  readonly pids: () => readonly number[]
}

/** What wrk asks for. */
export interface Load {
  readonly path: string
  readonly flags: readonly string[]
}

/** One run of wrk. */
export interface Round {
  readonly perSecond: number
  readonly failed: number
  /** The proxy's CPU time for each request. */
  readonly cpuMicroseconds: number
}

/** Linux reports CPU time in hundredths of a second. */
const tickMicroseconds = 10_000

const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0)
const readEach = (pids: readonly number[], file: string): readonly string[] =>
  pids.filter((pid) => !hasEnded(pid)).map((pid) => readFileSync(`/proc/${pid}/${file}`, 'utf8'))
const ticksOf = (pids: readonly number[]): number =>
  sumOf(readEach(pids, 'stat').map((stat) => timeUsed(stat).ownTicks))

/** Runs programs in the network of the proxies. */
export class Programs {
  readonly #prefix: readonly string[]
  readonly #children: ChildProcess[] = []

  /** `prefix` is a command that enters that network. */
  constructor(prefix: readonly string[]) {
    this.#prefix = prefix
  }

  /** Starts a program that runs until `stop` at the latest. */
  start(...command: readonly string[]) {
    const [file = '', ...words] = [...this.#prefix, ...command]
    const child = spawn(file, words, { stdio: ['ignore', 'pipe', 'inherit'] })
    this.#children.push(child)
    return child
  }

  /** The output of a program. Throws if it fails. */
  async run(...command: readonly string[]): Promise<string> {
    const child = this.start(...command)
    const [output, [status]] = await Promise.all([text(child.stdout), once(child, 'exit')])
    if (status !== 0) throw new Error(`${command.join(' ')} ended with ${status}: ${output}`)
    return output
  }

  /** Starts crowd.ts, and resolves when its connections are open. */
  async crowd(role: 'backend' | 'idle' | 'slow', port: number, count = 0): Promise<ChildProcess> {
    const child = this.start(process.execPath, join(import.meta.dirname, 'crowd.ts'), role, String(port), String(count))
    await Promise.race([once(child.stdout, 'data'), once(child, 'exit')])
    if (child.exitCode !== null) throw new Error(`the ${role} connections at port ${port} could not be opened`)
    return child
  }

  /** Runs wrk with 32 connections. */
  async wrk({ port, pids }: MeasuredProxy, { path, flags }: Load, seconds: number): Promise<Round> {
    const ticksBefore = ticksOf(pids())
    const report = await this.run(
      'wrk',
      '-t1',
      '-c32',
      `-d${seconds}s`,
      '--timeout=30s',
      ...flags,
      `https://localhost:${port}${path}`,
    )
    const failures = [...report.matchAll(/(?:connect|read|write|timeout|responses:) (\d+)/g)]
    return {
      perSecond: Number(/Requests\/sec: +([\d.]+)/.exec(report)?.[1]),
      failed: sumOf(failures.map(([, count]) => Number(count))),
      cpuMicroseconds:
        ((ticksOf(pids()) - ticksBefore) * tickMicroseconds) / Number(/(\d+) requests in/.exec(report)?.[1]),
    }
  }

  stop(): void {
    for (const child of this.#children) child.kill()
  }
}
