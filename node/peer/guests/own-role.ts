// As what this machine belongs to the cluster may change while it runs. It may be told so by a table that is old, and
// what it would give up for that is gone for good; so it asks a full peer that has made sure to know the newest state,
// until one answers.
import type { StoredRole } from '../../../protocol/base/roles.ts'
import type { Clock, Timer } from '../../base/clock.ts'
import { roleAskMs } from '../limits.ts'
import { parseObject } from '../records.ts'
import type { FullPeers } from './full-peers.ts'

const question = Buffer.from(JSON.stringify({ what: 'role' }))

/** The answer to whoever has this role. */
export const roleAnswer = (role: StoredRole | undefined): Uint8Array => Buffer.from(JSON.stringify({ role }))

const roles: readonly StoredRole[] = ['peer', 'witness', 'guest', 'follower']

export interface OwnRoleDeps {
  readonly clock: Pick<Clock, 'after'>
  readonly peers: Pick<FullPeers, 'ask'>
  /** It is another one. Called once. */
  readonly changed: (role: StoredRole) => void
}

export class OwnRole {
  readonly #deps: OwnRoleDeps
  #role: StoredRole
  #isAsking = false
  /** The answer that is under way may be older than the latest doubt. */
  #isDoubtedAgain = false
  #isOver = false
  #again: Timer | undefined

  /** `role`: as what it runs. */
  constructor(deps: OwnRoleDeps, role: StoredRole) {
    this.#deps = deps
    this.#role = role
  }

  /** As what this machine runs, or the other role that a full peer has confirmed since. */
  get confirmed(): StoredRole {
    return this.#role
  }

  /** Somebody, or the own table, says that it has another role. */
  async doubt(): Promise<void> {
    this.#isDoubtedAgain = this.#isAsking
    if (this.#isAsking || this.#isOver) return
    this.#isAsking = true
    const { peers, clock, changed } = this.#deps
    const role = await peers.ask(question, (frame) => roles.find((one) => one === parseObject(frame)?.['role']))
    if (this.#isOver) return
    if (role === undefined) {
      this.#again = clock.after(roleAskMs, () => {
        this.#isAsking = false
        void this.doubt()
      })
      return
    }
    this.#isAsking = false
    if (role === this.#role) return this.#isDoubtedAgain ? this.doubt() : undefined
    this.#role = role
    this.stop()
    changed(role)
  }

  stop(): void {
    this.#isOver = true
    this.#again?.cancel()
  }
}
