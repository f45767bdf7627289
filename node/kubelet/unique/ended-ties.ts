// The ties that this machine has given up, on its disk. After a power cut its copy of the state may be older than what
// it told the cluster, and show a Pod as tied that now runs elsewhere.
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { Slots } from '../../base/slots.ts'
import { keep, readKept } from '../kept-file.ts'
import { endedTiesMost } from '../limits.ts'

/** The ids of the ties that ended last. */
export class EndedTies {
  readonly #directory: string
  readonly #path: string
  readonly #writes = new Slots(1)
  #ids: readonly string[] = []

  constructor(directory: string) {
    this.#directory = directory
    this.#path = join(directory, 'ended-ties.v1.json')
  }

  /** Reads what earlier daemons have noted. */
  async load(): Promise<void> {
    this.#ids = (await readKept<readonly string[]>(this.#path)) ?? []
  }

  has(id: string): boolean {
    return this.#ids.includes(id)
  }

  /** Resolves when the note would survive a power cut. */
  add(id: string): Promise<void> {
    return this.#writes.run(async () => {
      if (this.has(id)) return
      const ids = [...this.#ids, id].slice(-endedTiesMost)
      await keep(this.#path, ids)
      await using folder = await open(this.#directory)
      await folder.sync()
      this.#ids = ids
    })
  }
}
