// Keeps a peer from taking a revoked certificate or token for valid unnoticed, because its copy of the state is old: it
// is cut off, has just started, or was set back to a snapshot. Owners must get in without a quorum, so such a request
// is served, and reported once the peer learns of the revocation. Only a peer that knows of its rollback refuses.
import type { Clock, Timer } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import { someOf } from '../../base/many.ts'
import { ApiError } from '../../client/errors.ts'
import { credentialOf } from '../../identity/credentials.ts'
import type { User } from '../../identity/users.ts'
import { setBackRefusal } from '../../objects/no-quorum.ts'
import { serviceUnavailable } from '../status.ts'
import type { Storage } from '../storage.ts'
import { type CredentialRecords, revocationOf } from './credential-records.ts'

/** After an attempt to catch up, the next requests do not wait for another. */
const checkEveryMs = 1_000
/** Longer after one that failed, which may have taken seconds. Unchecked uses are reviewed as often. */
const retryMs = 10_000
/** Further credentials that are used without a quorum are not remembered. */
const uncheckedMost = 1_000

/** A node that was set back, and the voters that it waits for and does not reach. */
export interface CatchUp {
  readonly node: string
  readonly absent: readonly string[]
}

function setBackText({ node, absent }: CatchUp = { node: 'this node', absent: [] }): string {
  const remedy =
    absent.length === 0
      ? `Try again in a moment, use another node, or run the command as root on ${node}`
      : `Start ${someOf(absent)}, which it needs to catch up. If that is impossible, see \`shoal recover\` on ${node}`
  return `${node} ${setBackRefusal}. ${remedy}`
}

export interface RevocationCheckDeps {
  readonly storage: Pick<Storage, 'store' | 'isCurrent'>
  readonly clock: Clock
  readonly logger: Logger
  /** Whether other peers have told this one of a rollback from which it has not caught up. */
  readonly isSetBack: () => boolean
  /** For the words of that refusal. */
  readonly catchUp?: (() => CatchUp) | undefined
}

export class RevocationCheck {
  readonly #deps: RevocationCheckDeps
  readonly #records: Pick<CredentialRecords, 'noteUseWhileRevoked'>
  /** The last use of each credential that could not be checked. */
  readonly #unchecked = new Map<string, { readonly user: User; readonly usedMs: number }>()
  #last = { isCurrent: false, untilMs: -Infinity }
  #review: Timer | undefined
  #isStopped = false

  constructor(deps: RevocationCheckDeps, records: Pick<CredentialRecords, 'noteUseWhileRevoked'>) {
    this.#deps = deps
    this.#records = records
  }

  /** Why the user's credential counts no more; undefined if it does, or may. Throws 503 on a peer that was set back. */
  async refusalOf(user: User): Promise<string | undefined> {
    const { storage, clock, isSetBack, catchUp } = this.#deps
    const id = credentialOf(user)
    const known = revocationOf(storage.store, user)
    if (id === undefined || known !== undefined) return known
    const isCurrent = clock.bootMs() < this.#last.untilMs ? this.#last.isCurrent : await this.#catchUp()
    if (isSetBack() && !(await this.#catchUp())) throw serviceUnavailable(setBackText(catchUp?.()))
    const refusal = revocationOf(storage.store, user)
    if (refusal === undefined && !isCurrent && this.#unchecked.size < uncheckedMost) {
      // Its tokens are revoked apart from a credential itself.
      this.#unchecked.set(`${id} ${user.name}`, { user, usedMs: clock.wallMs() })
      this.#reviewLater()
    }
    return refusal
  }

  stop(): void {
    this.#isStopped = true
    this.#review?.cancel()
  }

  /** Whether this peer's copy now shows every revocation. */
  async #catchUp(): Promise<boolean> {
    const { storage, clock } = this.#deps
    const startMs = clock.bootMs()
    const isCurrent = await storage.isCurrent()
    // Without a quorum the answer comes at once, and the next request may as well ask again.
    const hasWaited = clock.bootMs() - startMs >= checkEveryMs
    const failedPauseMs = hasWaited ? retryMs : 0
    this.#last = { isCurrent, untilMs: clock.bootMs() + (isCurrent ? checkEveryMs : failedPauseMs) }
    return isCurrent
  }

  #reviewLater(): void {
    const { clock, logger } = this.#deps
    if (this.#isStopped || this.#unchecked.size === 0) return
    this.#review ??= clock.after(retryMs, () => {
      void this.#report()
        .catch((error: unknown) => {
          logger[error instanceof ApiError ? 'debug' : 'error']('the use of a credential was not reviewed', { error })
        })
        .finally(() => {
          this.#review = undefined
          this.#reviewLater()
        })
    })
  }

  async #report(): Promise<void> {
    const { storage, logger } = this.#deps
    if (!(await this.#catchUp())) return
    for (const [key, { user, usedMs }] of this.#unchecked) {
      const id = credentialOf(user) ?? ''
      if (revocationOf(storage.store, user) !== undefined) {
        await this.#records.noteUseWhileRevoked({ id, user: user.name, usedMs })
        logger.warn('a revoked credential was accepted while this node was not up to date', { id, user: user.name })
      }
      this.#unchecked.delete(key)
    }
  }
}
