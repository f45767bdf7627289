// Reads copies on trial: asks other machines to read those of this one, and reads theirs when they ask. A reader uses
// what it would use in a recovery: its own restic, the key from the cluster, its own route to the holder, and no cache.
import { randomUUID } from 'node:crypto'
import { messageOf } from '../../base/errors.ts'
import { holderFailed } from '../errors.ts'
import type { Holders } from '../holding/holders.ts'
import type { CopyAddress } from '../model/copies.ts'
import type { Repositories } from '../repositories.ts'
import { readersAmong, type ReadOutcome } from './plan.ts'

export interface ReadersDeps {
  /** This machine's Node. */
  readonly self: string
  readonly holders: Pick<Holders, 'fullPeersAlive' | 'askToRead'>
  readonly repositories: Pick<Repositories, 'open' | 'keepCaches'>
}

export class Readers {
  readonly #deps: ReadersDeps
  /** The end of the last read for each machine that has asked. Its next one waits for that, to bound memory. */
  readonly #queues = new Map<string, Promise<unknown>>()

  constructor(deps: ReadersDeps) {
    this.#deps = deps
  }

  /** Asks other machines until one has read the copy. Only if there is none to ask does this one read it. */
  async ask(copy: CopyAddress, signal: AbortSignal): Promise<readonly ReadOutcome[]> {
    const { self, holders } = this.#deps
    const others = holders.fullPeersAlive().filter((name) => name !== self)
    const outcomes: ReadOutcome[] = []
    for (const by of readersAmong(others, copy.holder)) {
      const outcome = await outcomeOf(by, holders.askToRead(by, copy, signal))
      if (outcome?.kind === 'read') return [outcome]
      if (outcome !== undefined) outcomes.push(outcome)
    }
    const own = outcomes.length === 0 ? await outcomeOf(self, this.read(copy, self, signal)) : undefined
    signal.throwIfAborted()
    return own === undefined ? outcomes : [own]
  }

  /** Reads a copy here. Resolves with why that failed, or with '' if it worked. Rejects with holderFailed. */
  read(copy: CopyAddress, asker: string, signal: AbortSignal): Promise<string> {
    const reading = (this.#queues.get(asker) ?? Promise.resolve()).then(() => this.#read(copy, signal))
    this.#queues.set(asker, Promise.allSettled([reading]))
    return reading
  }

  async #read(copy: CopyAddress, signal: AbortSignal): Promise<string> {
    const { repositories } = this.#deps
    const cache = `read-${randomUUID()}`
    try {
      const { restic } = await repositories.open(cache, copy, signal, true)
      await restic.read(copy.id)
      return ''
    } catch (error) {
      if (holderFailed.is(error)) throw error
      return messageOf(error)
    } finally {
      await repositories.keepCaches(cache, [])
    }
  }
}

/** Undefined for a daemon that does not read on trial yet. */
async function outcomeOf(by: string, answer: Promise<string | undefined>): Promise<ReadOutcome | undefined> {
  try {
    const reason = await answer
    if (reason === undefined) return undefined
    return reason === '' ? { kind: 'read', by } : { kind: 'failed', by, reason }
  } catch (error) {
    return { kind: 'unreached', by, reason: messageOf(error) }
  }
}
