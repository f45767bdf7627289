// A real S3 server for tests: `rclone serve s3` of conda-forge, as on a NAS. It has the bucket `backups`.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { condaProgram } from '../conda.ts'
import { eventually } from '../eventually.ts'
import { reservePort } from '../network/ports.ts'

/** Serves a temporary folder on loopback, with signatures on. */
export class Rclone {
  readonly #folder = mkdtempSync(join(tmpdir(), 'shoal-rclone-'))
  #process: ChildProcess | undefined
  #address = ''

  get endpoint(): string {
    return `http://${this.#address}`
  }

  /** What a user sets. */
  get environment(): { readonly [name: string]: string } {
    return { AWS_ACCESS_KEY_ID: 'owner', AWS_SECRET_ACCESS_KEY: 'secret', AWS_ENDPOINT_URL: this.endpoint }
  }

  async start(): Promise<void> {
    this.#address = `127.0.0.1:${await reservePort()}`
    mkdirSync(join(this.#folder, 'backups'))
    const args = ['serve', 's3', '--addr', this.#address, '--auth-key', 'owner,secret', this.#folder]
    this.#process = spawn(condaProgram('rclone', 'rclone'), ['--config', '/dev/null', ...args], { stdio: 'ignore' })
    await eventually('rclone to listen', () => fetch(this.endpoint).then(Boolean, () => false), 60_000)
  }

  async stop(): Promise<void> {
    if (this.#process?.exitCode === null) {
      this.#process.kill('SIGKILL')
      await once(this.#process, 'exit')
    }
    rmSync(this.#folder, { recursive: true })
  }
}
