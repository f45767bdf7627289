// A guest's way to the full peers: one is asked after the other until one answers as expected, the one that did so last
// first. Who takes long is not waited for: the next is asked beside it.
import type { PeerId } from '../../../protocol/base/ids.ts'
import type { Clock } from '../../base/clock.ts'
import { fullPeerPatienceMs, holderPatienceMs } from '../limits.ts'
import type { Reply } from '../writes/asking.ts'

export interface FullPeersDeps {
  readonly clock: Pick<Clock, 'after'>
  readonly ask: (to: PeerId, frame: Uint8Array) => Promise<Reply>
  /** All others that hold the state, those that seem to be there first. */
  readonly peers: () => readonly PeerId[]
}

export class FullPeers {
  readonly #deps: FullPeersDeps
  #last: PeerId | undefined
  #isAttached = false

  constructor(deps: FullPeersDeps) {
    this.#deps = deps
  }

  /** Whether this machine is attached to holders of a large cluster. Those come first then, whoever answered last. */
  attached(isAttached: boolean): void {
    this.#isAttached = isAttached
  }

  /** In the order in which they are to be asked. */
  all(): readonly PeerId[] {
    const peers = this.#deps.peers()
    if (this.#isAttached) return peers
    return [...peers.filter((peer) => peer === this.#last), ...peers.filter((peer) => peer !== this.#last)]
  }

  /**
   * The first answer of which `read` makes something; undefined when there is none. For questions that may be asked
   * twice.
   */
  ask<Answer>(frame: Uint8Array, read: (frame: Uint8Array) => Answer | undefined): Promise<Answer | undefined> {
    const { ask, clock } = this.#deps
    const waiting = [...this.all()]
    const found = Promise.withResolvers<Answer | undefined>()
    let asked = 0
    let isFound = false
    const next = (): void => {
      const peer = isFound ? undefined : waiting.shift()
      if (peer === undefined) {
        if (asked === 0) found.resolve(undefined)
        return
      }
      asked++
      const late = clock.after(this.#isAttached ? holderPatienceMs : fullPeerPatienceMs, next)
      void ask(peer, frame).then((reply) => {
        late.cancel()
        asked--
        const answer = 'frame' in reply ? read(reply.frame) : undefined
        if (answer === undefined) return next()
        if (!isFound) this.#last = peer
        isFound = true
        found.resolve(answer)
      })
    }
    next()
    return found.promise
  }
}
