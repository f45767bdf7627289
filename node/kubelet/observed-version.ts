// The newest version of a Pod that the kubelet has seen, kept across restarts: a new daemon never acts on an older
// state than that.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ifMissing } from '../platform/failures.ts'
import { writeFileAtomic } from '../platform/files/atomic-write.ts'

/** The version, in memory and on disk. */
export class ObservedVersion {
  readonly #path: string
  readonly #flushState: () => Promise<unknown>
  #observed = 0
  #saved = 0

  constructor(dataDirectory: string, flushState: () => Promise<unknown>) {
    this.#flushState = flushState
    this.#path = join(dataDirectory, 'observed-version')
  }

  /** What the disk has; 0 for nothing. */
  get saved(): number {
    return this.#saved
  }

  observe(version: number): void {
    this.#observed = Math.max(this.#observed, version)
  }

  async read(): Promise<void> {
    const text = await readFile(this.#path, 'utf8').catch(ifMissing(''))
    this.#saved = /^\d+$/.test(text.trim()) ? Number(text) : 0
    this.#observed = this.#saved
  }

  async save(): Promise<void> {
    const version = this.#observed
    if (version === this.#saved) return
    // Without a quorum, a state that a power cut has left behind this version would never reach it.
    await this.#flushState()
    await writeFileAtomic(this.#path, String(version))
    this.#saved = version
  }
}
