// Gives a machine that joins its place in the tunnel, in the transaction of joining. Pure but for its reads.
import { tunnelLevel } from '../../../protocol/base/levels.ts'
import type { PeerRole } from '../../../protocol/base/roles.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import type { Condition } from '../../../protocol/message/transaction.ts'
import { freeAddress } from '../../../protocol/paths/addresses.ts'
import { peersPrefix, removedPrefix } from '../../../protocol/state/rows.ts'
import { type ClusterNetwork, earlierNetwork } from '../../base/cluster-network.ts'
import { nodesMost } from '../../objects/pods/node-range.ts'
import type { StateReader } from '../../store/types.ts'
import { movedTo } from '../addresses.ts'
import { readClusterNetwork, readPeers } from '../records.ts'
import type { Application } from './join-messages.ts'

/** What of a record says where its member is. */
export type Location = Pick<PeerRecord, 'addresses' | 'endpoints' | 'tunnel'>

/** Where a founder or a joiner is, by the addresses of its machine: in the tunnel these are only its endpoints. */
export function locationOf(addresses: readonly string[], tunnel: PeerRecord['tunnel']): Location {
  if (tunnel === undefined || tunnel.stage !== undefined)
    return { addresses, ...(tunnel === undefined ? {} : { tunnel }) }
  return { addresses: [movedTo(tunnel.address, addresses[0])], endpoints: addresses, tunnel }
}

/**
 * Holds while nobody has joined since this state, but for `joiners` of the transaction itself: a join adds a member,
 * even if a removal took one.
 */
export const nobodyJoined = (store: StateReader, joiners: number): readonly Condition[] => [
  { kind: 'limit', prefix: peersPrefix, limit: store.count(peersPrefix) + joiners },
  { kind: 'limit', prefix: removedPrefix, limit: store.count(removedPrefix) },
]

const isAsEarlier = ({ pods, services, nodePorts, tunnel }: ClusterNetwork): boolean =>
  tunnel === undefined &&
  JSON.stringify([pods, services, nodePorts]) ===
    JSON.stringify([earlierNetwork.pods, earlierNetwork.services, earlierNetwork.nodePorts])

/** Why the applicant does not fit into the cluster's network; undefined if it does. */
export function misfit(store: StateReader, { level, tunnelKey }: Application): string | undefined {
  const network = readClusterNetwork(store)
  if (isAsEarlier(network)) return undefined
  if (level < tunnelLevel || tunnelKey === undefined)
    return "this version of shoal does not know the cluster's network; install a newer one"
  return readPeers(store).some(({ tunnel }) => tunnel?.key === tunnelKey)
    ? 'another member has this WireGuard key'
    : undefined
}

/** The location of a newcomer and the conditions under which it holds, or why it gets none. */
export type Placement =
  | { readonly location: Location; readonly conditions: readonly Condition[] }
  | { readonly why: string }

const remedy = (option: string): string =>
  `A cluster's ranges never change: remove a machine (\`shoal peer remove\`), or make a new cluster with a wider ${option} and restore a backup of this one into it`

/** `role`: a witness runs no Pods, and so needs no addresses for them. */
export function placeNewcomer(store: StateReader, application: Application, role: PeerRole = 'peer'): Placement {
  const { addresses, tunnelKey: key = '' } = application
  const { overlay, pods, tunnel: range } = readClusterNetwork(store)
  const members = readPeers(store)
  const why = misfit(store, application)
  if (why !== undefined) return { why }
  if (role !== 'witness' && members.filter((member) => member.role !== 'witness').length >= nodesMost(pods)) {
    return {
      why: `the range of Pods, ${pods}, has room for ${nodesMost(pods)} machines, and is full. ${remedy('--pod-range')}`,
    }
  }
  if (range === undefined) return { location: { addresses }, conditions: [] }
  if (overlay !== 'wireguard')
    return { why: 'the cluster is moving between VXLAN and WireGuard; let `shoal overlay` finish first' }
  const address = freeAddress(
    range,
    members.flatMap(({ tunnel }) => tunnel?.address ?? []),
  )
  if (address === undefined)
    return { why: `all addresses of the tunnel's range ${range} are taken. ${remedy('--tunnel-range')}` }
  return { location: locationOf(addresses, { address, key }), conditions: nobodyJoined(store, 1) }
}
