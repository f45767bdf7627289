// Whom a machine that wants in asks, and how often. Members let a few in at a time and tell the others when to come
// back: it asks each of them, and all of them again while somebody only has no time. It says what it waits for, and
// gives up after a stated time with the reason that it heard last.
import type { Libp2p } from 'libp2p'
import { randomInt } from 'node:crypto'
import type { Clock } from '../../base/clock.ts'
import type { PeerIdentity } from '../data-directory.ts'
import { joinNoTurn, joinRefused, joinUnreachable, noAgreement } from '../errors.ts'
import { joinAgainMostMs, joinAgainMs } from '../limits.ts'
import { type Applicant, askPeer, type JoinOptions, NotNow, type Pass, Unreachable } from './join-talk.ts'

/** Of the time that it has waited, a machine waits at least this share again. */
const waitedShare = 0.25

/**
 * Asks until somebody lets it in. Throws what is final, SHOAL_JOIN_UNREACHABLE when nobody answers, and
 * SHOAL_JOIN_NO_TURN.
 */
export async function askAround(
  node: Libp2p,
  pass: Pass,
  applicant: Applicant,
  options: JoinOptions,
  clock: Clock,
): Promise<PeerIdentity> {
  const startMs = clock.bootMs()
  for (let round = 0; ; round++) {
    const answer = await askEach(node, pass, applicant, options, clock).catch((error: unknown) => {
      // Somebody was there before. While hundreds knock, even its kernel may take no more connections.
      if (round > 0 && joinUnreachable.is(error)) return new NotNow('no node answers any more', joinAgainMs, error)
      throw error
    })
    if (!(answer instanceof NotNow)) return answer
    // The longer the queue, the less often each of those in it asks: every question costs a member a handshake.
    const leastMs = Math.max(answer.afterMs, Math.min(joinAgainMostMs, (clock.bootMs() - startMs) * waitedShare))
    // Up to half as long again, or all who were told the same would come at once.
    const waitMs = leastMs + randomInt(Math.ceil(leastMs / 2) + 1)
    const waitedMs = clock.bootMs() - startMs
    if (waitedMs + waitMs > pass.patienceMs)
      throw answer.refusal ?? joinNoTurn.make({ seconds: Math.round(waitedMs / 1_000), why: answer.message })
    options.waits?.(answer.message)
    await pause(clock, waitMs, options.signal)
  }
}

/** Waits, unless nobody wants to join any more. Throws SHOAL_NO_AGREEMENT then. */
async function pause(clock: Clock, waitMs: number, signal: AbortSignal | undefined): Promise<void> {
  const ended = Promise.withResolvers<void>()
  const timer = clock.after(waitMs, ended.resolve)
  signal?.addEventListener('abort', () => ended.resolve(), { once: true })
  await ended.promise
  timer.cancel()
  if (signal?.aborted === true) throw noAgreement.make({ reason: 'stopped' })
}

/** One round: an answer is final, everything else makes it ask the next. Answers the shortest wait that it was told. */
async function askEach(
  node: Libp2p,
  pass: Pass,
  applicant: Applicant,
  options: JoinOptions,
  clock: Clock,
): Promise<PeerIdentity | NotNow> {
  let refusal: Error | undefined
  let soonest: NotNow | undefined
  for (const address of pass.addresses) {
    try {
      return await askPeer(node, address, pass, applicant, options, clock)
    } catch (error) {
      if (error instanceof NotNow) soonest = soonest === undefined || error.afterMs < soonest.afterMs ? error : soonest
      else if (joinRefused.is(error)) refusal = error
      else if (!(error instanceof Unreachable)) throw error
    }
  }
  if (soonest !== undefined) return soonest
  throw refusal ?? joinUnreachable.make({ tried: pass.addresses })
}
