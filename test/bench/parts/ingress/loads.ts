// Puts load on a proxy, and reads what that costs its processes.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'

/** Shoal's, nginx or Caddy, serving HTTPS for `localhost`. */
export interface MeasuredProxy {
  readonly port: number
  readonly pids: () => readonly number[]
}

/** What h2load asks for. */
export interface Load {
  readonly path: string
  readonly flags: readonly string[]
}

/** The CPU time that the threads of these processes have used. The ticks of `stat` are too coarse for short rounds. */
export function cpuMicroseconds(pids: readonly number[]): number {
  const threads = pids.flatMap((pid) => readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`))
  const nanoseconds = threads.map((thread) => Number(readFileSync(`${thread}/schedstat`, 'utf8').split(' ')[0]))
  return nanoseconds.reduce((sum, one) => sum + one, 0) / 1_000
}

/** The key exchange, cipher and windows of a browser. */
const likeBrowser = ['--groups=X25519', '--tls13-ciphers=TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384', '-w23', '-W24']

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

  /** The seconds that so many requests take. Throws if one fails. */
  async h2load(port: number, { path, flags }: Load, requests: number): Promise<number> {
    const url = `https://localhost:${port}${path}`
    const report = await this.run('h2load', `-n${requests}`, '-N60', ...likeBrowser, ...flags, url)
    const isWhole = report.includes(` ${requests} succeeded`) && report.includes(` ${requests} 2xx`)
    if (!isWhole) throw new Error(`requests for ${url} failed: ${report}`)
    const [, time, unit] = /finished in ([\d.]+)(m?s)/.exec(report) ?? []
    return Number(time) / (unit === 'ms' ? 1_000 : 1)
  }

  stop(): void {
    for (const child of this.#children) child.kill()
  }
}
