// What relays pass on. A lease was granted by a leader that had heard of that very request, in a term that had no
// successor yet when the machine asked: a later leader counts every lease from its own election. An entry in the tree
// is committed.
import type { LogIndex, PeerId, Term } from '../../protocol/base/ids.ts'
import type { RelayGrant } from '../../protocol/message/ownership.ts'
import { demand } from '../violation.ts'
import type { Watcher } from '../watcher.ts'

/** Follows each request from its machine to its answer. What `liar` says, and is answered, proves nothing. */
export function grantedLeases(liar?: PeerId): Watcher {
  let newestTerm: Term = 0
  /** Counts messages, and so orders them. */
  let now = 0
  const requests = new Map<string, { readonly at: number; readonly term: Term }>()
  const bulks = new Map<string, { readonly at: number; readonly peers: readonly PeerId[] }>()
  /** By relay and machine: when the newest bulk left that was granted. */
  const granted = new Map<string, number>()
  const check = (relay: PeerId, machine: PeerId, { sequence, term, leader }: RelayGrant): void => {
    const asked = requests.get(`${machine} ${sequence}`) ?? { at: Infinity, term: 0 }
    demand(
      term >= asked.term,
      'leases',
      () => `${machine} asked in term ${asked.term}, and gets a lease of term ${term}`,
    )
    const isGranted = relay === leader || asked.at < (granted.get(`${relay} ${machine}`) ?? 0)
    demand(isGranted, 'leases', () => `${relay} gives ${machine} a lease that ${leader} has not granted`)
  }
  return {
    led(_peer, term) {
      newestTerm = Math.max(newestTerm, term)
    },
    carried(from, to, { body }) {
      now++
      if (from === liar || to === liar) return
      if (body.kind === 'relayAsk') requests.set(`${from} ${body.sequence}`, { at: now, term: newestTerm })
      if (body.kind === 'bulkAsk') bulks.set(`${from} ${body.sequence}`, { at: now, peers: body.peers })
      if (body.kind === 'relayGrant') check(from, to, body)
      const bulk = body.kind === 'bulkGrant' ? bulks.get(`${to} ${body.sequence}`) : undefined
      if (bulk === undefined) return
      for (const peer of bulk.peers) granted.set(`${to} ${peer}`, Math.max(granted.get(`${to} ${peer}`) ?? 0, bulk.at))
    },
  }
}

/** `commitOf` says how far a peer knows the log as committed. */
export function committedPushes(commitOf: (peer: PeerId) => LogIndex, liar?: PeerId): Watcher {
  return {
    carried(from, _to, { body }) {
      const last = body.kind === 'pushed' && from !== liar ? body.entries.at(-1) : undefined
      if (last !== undefined)
        demand(
          last.index <= commitOf(from),
          'the tree',
          () => `${from} passes on entry ${last.index}, which is not committed`,
        )
    },
  }
}
