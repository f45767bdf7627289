// Leases against the true time: when the leader of the newest term lets others take over what a peer held, that peer's
// own lease ended at least the stopping time before, by its own clock. Looked at in samples, not at every event.
import type { PeerId, Term } from '../../protocol/base/ids.ts'
import { leaseStopMs } from '../../protocol/ownership/limits.ts'
import type { Cluster } from '../cluster.ts'
import { demand } from '../violation.ts'
import type { Watcher } from '../watcher.ts'
import type { SimUs } from '../world/world.ts'

/** How often leases are compared. */
export const leaseSampleUs: SimUs = 500_000

/** Compares from now on until the run ends. */
export function watchLeases(cluster: Cluster): void {
  cluster.world.after(leaseSampleUs, () => {
    compare(cluster)
    watchLeases(cluster)
  })
}

function compare(cluster: Cluster): void {
  for (const id of cluster.leader()?.engine.status().expired ?? []) {
    const peer = cluster.runningMember(id)
    if (peer === undefined) continue
    const { leaseUntilMs } = peer.engine.status()
    demand(leaseUntilMs + leaseStopMs <= peer.clock.bootMs(), 'leases', () => `${id} may still run unique Pods for ${leaseUntilMs + leaseStopMs - peer.clock.bootMs()} ms when others may take over`)
  }
}

/**
 * A leader that had a successor when a peer asked grants it nothing, because no majority confirms that it leads (P24).
 * The samples above seldom show such a lease: it mostly ends before the successor lets others take over.
 */
export function confirmedLeases(liar: PeerId): Watcher {
  let newestTerm: Term = 0
  /** By peer and sequence: the newest term when the request was first sent. */
  const requests = new Map<string, Term>()
  return {
    led(_peer, term) {
      newestTerm = Math.max(newestTerm, term)
    },
    carried(from, to, { body }) {
      if (from === liar || to === liar) return
      if (body.kind === 'leaseAsk') {
        const request = `${from} ${body.sequence}`
        if (!requests.has(request)) requests.set(request, newestTerm)
      }
      if (body.kind !== 'leaseGrant') return
      const askedTerm = requests.get(`${to} ${body.sequence}`) ?? 0
      const describe = (): string => `${to} asked in term ${askedTerm}, and gets a lease of term ${body.term}`
      demand(body.term >= askedTerm, 'leases', describe)
    },
  }
}
