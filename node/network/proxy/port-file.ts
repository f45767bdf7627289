// Keeps the order of the users of a node's ports on its disk, because after a boot they all arrive at once.
import { readFile } from 'node:fs/promises'
import { fieldOf } from '../../base/control.ts'
import type { Logger } from '../../base/logger.ts'
import { failureCode } from '../../platform/failures.ts'
import { writeFileAtomic } from '../../platform/files/atomic-write.ts'
import type { PortUser } from './port-order.ts'

const fields = ['port', 'address', 'kind', 'name']

const isUser = (value: unknown): value is PortUser => fields.every((name) => typeof fieldOf(value, name) === 'string')

/** Failures are logged and not thrown: a full or damaged disk must not stop the proxy's rules. */
export class PortFile {
  readonly #path: string
  readonly #logger: Logger
  #text: string | undefined

  constructor(path: string, logger: Logger) {
    this.#path = path
    this.#logger = logger
  }

  /** Undefined if no daemon has kept the order on this node yet. */
  async read(): Promise<readonly PortUser[] | undefined> {
    try {
      this.#text = await readFile(this.#path, 'utf8')
      const users: unknown = JSON.parse(this.#text)
      return Array.isArray(users) ? users.filter(isUser) : []
    } catch (error) {
      if (failureCode(error) === 'ENOENT') return undefined
      this.#logger.warn('the users of the published ports could not be read', { error })
      return []
    }
  }

  /** Writes the order unless the file has it. */
  async write(users: readonly PortUser[]): Promise<void> {
    const text = JSON.stringify(users, fields)
    if (text === this.#text) return
    try {
      await writeFileAtomic(this.#path, text, { flush: true })
      this.#text = text
    } catch (error) {
      this.#logger.warn('the users of the published ports could not be saved', { error })
    }
  }
}
