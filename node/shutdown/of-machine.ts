// The shutdown of a running full peer or guest: what it sees of the cluster, and what it gives up.
import { join } from 'node:path'
import { onlyPublicPeer } from '../../protocol/engine/sole-voter.ts'
import type { Clock } from '../base/clock.ts'
import type { Logger } from '../base/logger.ts'
import { createClient } from '../client/client.ts'
import type { Informers } from '../client/informers.ts'
import { endpointSlices, nodes } from '../client/resource-types.ts'
import type { Transport } from '../client/types.ts'
import type { Kubelet } from '../kubelet/types.ts'
import { isShutDown } from '../objects/pods/shutdown.ts'
import type { Peer } from '../peer/peer.ts'
import type { StateStore } from '../store/types.ts'
import { LentVote } from './lent-vote.ts'
import { Shutdown } from './shutdown.ts'

export interface ShutdownParts {
  readonly store: StateStore
  readonly peer: Peer
  readonly clock: Clock
  readonly logger: Logger
  readonly informers: Informers
  /** As this machine's Node. */
  readonly transport: Transport
  /** It is made later, since it asks whether the machine shuts down. */
  readonly kubelet: () => Kubelet
  readonly dataDirectory: string
}

/** Makes both; nothing happens before their start. */
export function shutdownOf({
  store,
  peer,
  clock,
  logger,
  informers,
  transport,
  kubelet,
  dataDirectory,
}: ShutdownParts): { readonly shutdown: Shutdown; readonly vote: LentVote } {
  const { name } = peer.identity.file
  const self = peer.peerId
  const allNodes = informers.of(nodes).cache
  const hasSuccessor = (): boolean => {
    const down = allNodes
      .list()
      .filter(isShutDown)
      .map(({ metadata }) => metadata.name)
    const alive = peer.members
      .members()
      .filter(({ state }) => state === 'alive')
      .map(({ peerId }) => peerId)
    return peer
      .peers()
      .some(
        (other) =>
          other.role === 'peer' && other.peer !== self && alive.includes(other.peer) && !down.includes(other.name),
      )
  }
  const keepsVote = (): boolean => peer.voters().length === 1 && onlyPublicPeer(peer.peers()) === self
  const handsLeadOver = (): boolean => peer.status()?.leader === self && !keepsVote()
  const vote = new LentVote({
    store,
    clock,
    logger,
    self,
    name,
    file: join(dataDirectory, 'vote-lent'),
    commit: peer.commit.bind(peer),
    voters: () => peer.voters(),
  })
  const shutdown: Shutdown = new Shutdown({
    clock,
    logger,
    name,
    client: createClient(transport),
    pods: () => kubelet().pods(),
    nodes: () => allNodes.list(),
    slices: () => informers.of(endpointSlices).cache.list(),
    hasQuorum: () => peer.status()?.quorum === true,
    hasRoles: () => (handsLeadOver() || peer.works.reports().length > 0) && hasSuccessor(),
    changed: async () => {
      kubelet().reportNode()
      peer.agreed.standAside('shutdown', shutdown.isUnderWay)
      if (shutdown.isUnderWay && hasSuccessor()) await vote.lend()
    },
  })
  return { shutdown, vote }
}
