// Ends the watches, logs and shells of those whose credential counts no more. One timer looks at all of them, and only
// while there are any: so it also notices an end by the clock, and a state that was replaced as a whole.
import { type Clock, every, type Timer } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { User } from '../../identity/users.ts'
import { kubeconfigFact } from '../../objects/team/settings.ts'
import { type Authenticator, mayLapse } from './authenticator.ts'
import { cutOffMostMs, standingCheckMs } from './limits.ts'

export interface OpenStreamsDeps {
  readonly authenticator: Pick<Authenticator, 'lapse'>
  readonly hasQuorum: () => boolean
  readonly clock: Clock
  readonly logger: Logger
}

interface Open {
  readonly user: User
  /** Streams with the same key have the same credential, and an administrator may have thousands. */
  readonly key: string
  readonly end: (why: string) => void
}

export class OpenStreams {
  readonly #deps: OpenStreamsDeps
  readonly #open = new Set<Open>()
  #timer: Timer | undefined
  #cutOffSinceMs: number | undefined

  constructor(deps: OpenStreamsDeps) {
    this.#deps = deps
  }

  /**
   * Calls `end` once if the user's credential lapses. Answers what to call when the stream has ended; undefined if it
   * cannot lapse.
   */
  guard(user: User, end: Open['end']): (() => void) | undefined {
    if (!mayLapse(user)) return undefined
    const open = { user, key: JSON.stringify(user), end }
    this.#open.add(open)
    this.#timer ??= every(this.#deps.clock, standingCheckMs, () => {
      this.#check().catch((error: unknown) => this.#deps.logger.error('open streams could not be checked', { error }))
    })
    return () => this.#forget(open)
  }

  #forget(open: Open): void {
    this.#open.delete(open)
    if (this.#open.size > 0) return
    this.#timer?.cancel()
    this.#timer = undefined
    this.#cutOffSinceMs = undefined
  }

  async #check(): Promise<void> {
    const { authenticator, clock, hasQuorum } = this.#deps
    this.#cutOffSinceMs = hasQuorum() ? undefined : (this.#cutOffSinceMs ?? clock.bootMs())
    const isCutOff = clock.bootMs() - (this.#cutOffSinceMs ?? Infinity) >= cutOffMostMs
    const valid = new Set<string>()
    for (const open of this.#open) {
      if (valid.has(open.key)) continue
      const isPersonal = open.user.extra?.[kubeconfigFact] !== undefined
      const why = isCutOff && isPersonal ? 'this node reaches no quorum' : await authenticator.lapse(open.user)
      if (why === undefined) valid.add(open.key)
      if (why === undefined || !this.#open.has(open)) continue
      this.#forget(open)
      open.end(why)
    }
  }
}
