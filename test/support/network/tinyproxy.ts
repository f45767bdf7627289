// A real HTTP proxy for tests: Debian's tinyproxy, with a password. It tells whom it was asked for.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually } from '../eventually.ts'
import { reservePort } from './ports.ts'

export class Tinyproxy {
  /** For HTTPS_PROXY. */
  url = ''
  readonly #folder = mkdtempSync(join(tmpdir(), 'shoal-tinyproxy-'))
  readonly #log = join(this.#folder, 'log')
  #process: ChildProcess | undefined

  async start(address: string): Promise<void> {
    const port = await reservePort()
    const config = join(this.#folder, 'config')
    writeFileSync(this.#log, '')
    writeFileSync(
      config,
      `Listen ${address}\nPort ${port}\nBasicAuth ann secret\nLogFile "${this.#log}"\nLogLevel Info\n`,
    )
    this.#process = spawn('setpriv', ['--pdeathsig', 'KILL', 'tinyproxy', '-d', '-c', config], { stdio: 'ignore' })
    await eventually('tinyproxy to listen', () => readFileSync(this.#log, 'utf8').includes('Accepting connections'))
    this.url = `http://ann:secret@${address}:${port}`
  }

  /** `host:port` of each request so far. */
  asked(): readonly string[] {
    const requests = readFileSync(this.#log, 'utf8').matchAll(
      /Request \(file descriptor \d+\): \w+ (?:http:\/\/)?([^/ ]+)/g,
    )
    return [...requests].map(([, host = '']) => host)
  }

  async stop(): Promise<void> {
    if (this.#process?.kill('SIGKILL') === true) await once(this.#process, 'exit')
    rmSync(this.#folder, { recursive: true })
  }
}
