// What other members say of this machine: that it was removed, that it is a copy of another one, or that it belongs to
// the cluster as something else. Each may end what runs here, so it counts only from those that hold the state: they
// could as well have agreed on it.
import type { PeerId } from '../../protocol/base/ids.ts'
import type { PeerRecord } from '../../protocol/engine/types.ts'
import type { Logger } from '../base/logger.ts'
import { keyCopied } from './errors.ts'
import type { KeyCopies } from './keys/key-copies.ts'
import type { Others } from './others.ts'

export interface HearsayDeps {
  readonly logger: Logger
  readonly peers: () => readonly PeerRecord[]
  readonly others: Others
  readonly copies: KeyCopies
  readonly leader: () => PeerId | undefined
  /** Whether this peer has belonged to a majority since it started. */
  readonly hadQuorum: () => boolean
  readonly removed: (toldBy: string) => void
  readonly failed: (error: Error) => void
  readonly otherRole: () => void
}

export class Hearsay {
  readonly #deps: HearsayDeps
  /** Who said that this peer was removed, and was not believed: told once in the log. */
  readonly #disbelieved = new Set<PeerId>()

  constructor(deps: HearsayDeps) {
    this.#deps = deps
  }

  /** This peer was removed. Its Pods do not end by the word of just anybody. */
  removed(by: PeerId): void {
    const { others, removed, logger } = this.#deps
    if (others.full().includes(by)) return removed(this.#nameOf(by))
    if (this.#disbelieved.has(by)) return
    this.#disbelieved.add(by)
    logger.warn(
      'somebody whose word does not count for that says that this peer was removed: a witness, a guest, or one that joined since',
      { peer: this.#nameOf(by) },
    )
  }

  /** This machine is a copy of the one at the address `kept`. */
  copy(by: PeerId, kept: string): void {
    const { others, copies, leader, hadQuorum, failed, logger } = this.#deps
    const error = keyCopied.make({ kept, by: this.#nameOf(by) })
    const full = others.full()
    // Others hold nothing that a copy could take, and their word ends nobody.
    if (full.includes(by) && copies.accused(by, full, leader(), hadQuorum())) failed(error)
    else logger.error('another peer takes this machine for a copy', { error })
  }

  /** This machine is a guest and runs as none, or the reverse. */
  otherRole(by: PeerId): void {
    if (this.#deps.others.full().includes(by)) this.#deps.otherRole()
  }

  #nameOf(by: PeerId): string {
    return this.#deps.peers().find(({ peer }) => peer === by)?.name ?? by
  }
}
