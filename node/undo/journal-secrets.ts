// After the cluster's keys were replaced, each peer encrypts the Secrets in its own journal anew, as the state's are:
// whoever has copied the old data key reads nothing in a copy of the journal that he takes later. Until then both keys
// open them.
import { every, type Clock, type Timer } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import type { Peer } from '../peer/peer.ts'
import type { Journal } from '../store/journal/journal.ts'
import { journalKeysLookMs } from './limits.ts'
import { sealedAnew } from '../peer/keys/secrets-at-rest.ts'

export interface JournalSecretsDeps {
  readonly journal: Pick<Journal, 'rewrite' | 'rewrittenFor'>
  readonly peer: { readonly rotation: Pick<Peer['rotation'], 'record'>; readonly keys: Pick<Peer['keys'], 'dataKeys'> }
  readonly clock: Clock
  readonly logger: Logger
}

export class JournalSecrets implements Startable {
  readonly #deps: JournalSecretsDeps
  #timer: Timer | undefined
  #busy: Promise<void> = Promise.resolve()

  constructor(deps: JournalSecretsDeps) {
    this.#deps = deps
  }

  start(): Promise<void> {
    this.#timer = every(this.#deps.clock, journalKeysLookMs, () => {
      this.#busy = this.#busy.then(() => this.look())
    })
    return Promise.resolve()
  }

  async stop(): Promise<void> {
    this.#timer?.cancel()
    await this.#busy
  }

  /** Does it if it is due. While the state's own Secrets are not done, some still come under the old key. */
  async look(): Promise<void> {
    const { journal, peer, logger } = this.#deps
    const keys = peer.keys.dataKeys()
    if (keys === undefined || keys.generation === 0 || peer.rotation.record()?.secretsMs === undefined) return
    const generation = String(keys.generation)
    try {
      if ((await journal.rewrittenFor()) === generation) return
      await journal.rewrite(
        (row) =>
          sealedAnew(
            row,
            () => keys.key,
            () => keys.earlier,
          ),
        generation,
      )
      logger.info('the Secrets in the journal are encrypted under the new key', { generation })
    } catch (error) {
      logger.warn('the Secrets in the journal were not encrypted anew yet', { error: messageOf(error) })
    }
  }
}
