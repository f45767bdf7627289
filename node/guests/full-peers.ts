// Those who hold the state, as a machine asks them for what it lacks: by the agreed table, the live ones first.
import { isTrusted } from '../../protocol/base/roles.ts'
import type { PeerRecord } from '../../protocol/engine/types.ts'
import type { MembershipView, MemberView } from '../base/views.ts'
import type { Peer } from '../peer/peer.ts'
import { hostsOf } from '../peer/addresses.ts'

type Known = Pick<Peer, 'peers' | 'members' | 'identity'>

/**
 * Live membership of those that hold the state: what witnesses and guests send is not to be trusted. With `only`, of
 * that one machine if it is trusted.
 */
export function fullPeers(peer: Known, only?: string): MembershipView {
  const isAsked = (record: PeerRecord): boolean =>
    only === undefined ? record.role === 'peer' : record.name === only && isTrusted(record)
  const names = (): ReadonlySet<string> =>
    new Set(
      peer
        .peers()
        .filter(isAsked)
        .map(({ name }) => name),
    )
  return {
    members: () => {
      const full = names()
      return peer.members.members().filter(({ name }) => full.has(name))
    },
    onChange: (listener) => peer.members.onChange(listener),
  }
}

/**
 * The names of those that hold the state: those that seem alive first, and of these the leader, which knows most of the
 * others.
 */
export function holdersToAsk(peer: Known & Pick<Peer, 'status'>): readonly string[] {
  const leader = peer.status()?.leader
  const rank = ({ state, peerId }: MemberView): number => (state === 'alive' ? Number(peerId !== leader) : 2)
  return fullPeers(peer)
    .members()
    .toSorted((a, b) => rank(a) - rank(b))
    .map(({ name }) => name)
}

/**
 * Where the others are reached: those that seem alive, beginning with any of them so that guests spread over all, then
 * suspected ones; all if nobody seems to live. Before a machine has the table it asks those that it joined.
 */
export function fullPeerHosts(peer: Known, below: (bound: number) => number): readonly string[] {
  const records = peer.peers().length > 0 ? peer.peers() : peer.identity.file.peers
  const states = new Map(peer.members.members().map(({ name, state }) => [name, state]))
  const hosts = (...wanted: readonly string[]): readonly string[] =>
    records
      .filter(
        ({ name, role = 'peer' }) =>
          role === 'peer' && name !== peer.identity.file.name && wanted.includes(states.get(name) ?? 'alive'),
      )
      .flatMap(({ addresses }) => hostsOf(addresses))
  const alive = hosts('alive')
  const first = alive.length === 0 ? 0 : below(alive.length)
  const living = [...alive.slice(first), ...alive.slice(0, first), ...hosts('suspect')]
  return [...new Set(living.length > 0 ? living : hosts('dead', 'left'))]
}

/** Where the holders are reached to which this machine is attached, the best first; none in a small cluster. */
export function attachedHosts(peer: Pick<Peer, 'peers' | 'status'>): readonly string[] {
  const attached = peer.status()?.attachment?.holders ?? []
  return attached.flatMap((holder) => hostsOf(peer.peers().find((record) => record.peer === holder)?.addresses ?? []))
}
