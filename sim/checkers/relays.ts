// Leases through relays: none is granted in a term whose successor had a leader when the machine asked. That leader counts every lease
// from its own election, and would let others take over while this one still runs.
import type { PeerId, Term } from '../../protocol/base/ids.ts'
import { demand } from '../violation.ts'
import type { Watcher } from '../watcher.ts'

/** Follows each request from its machine to its answer. What `liar` says, and is answered, proves nothing. */
export function noLeaseOfPastTerms(liar: PeerId): Watcher {
  let newestTerm: Term = 0
  /** The newest term that had a leader at the moment of each request. */
  const askedIn = new Map<string, Term>()
  return {
    led(_peer, term) {
      newestTerm = Math.max(newestTerm, term)
    },
    carried(from, to, { body }) {
      if (body.kind === 'relayAsk' && !askedIn.has(`${from} ${body.sequence}`)) askedIn.set(`${from} ${body.sequence}`, newestTerm)
      if (body.kind !== 'relayGrant' || from === liar) return
      const term = askedIn.get(`${to} ${body.sequence}`) ?? 0
      demand(to === liar || body.term >= term, 'leases', () => `${to} asked in term ${term}, and gets a lease of term ${body.term}`)
    },
  }
}
