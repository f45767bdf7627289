// Takes one step of a move between VXLAN and the tunnel, for `shoal overlay`, which asks again and again: this daemon
// starts anew in its own turn. node/tunnel/move.ts says which step; each is one transaction, and the machines follow
// their records by themselves.
import { tunnelLevel } from '../../../protocol/base/levels.ts'
import type { TunnelPlace } from '../../../protocol/base/tunnel-place.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import { addressOf, idOf } from '../../../protocol/paths/addresses.ts'
import { isIn } from '../../../protocol/paths/endpoints.ts'
import type { ClusterNetwork, OverlayKind } from '../../base/cluster-network.ts'
import type { MoveProgress } from '../../base/control.ts'
import { chooseNetwork, freeTunnelRange, overlapsOf } from '../../objects/cluster-ranges.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import { internalAddress } from '../../objects/node-address.ts'
import { type ManageDeps, manageTimeoutMs } from '../../peer/joining/invitations.ts'
import { nobodyJoined } from '../../peer/joining/tunnel-places.ts'
import {
  clusterKey,
  isUpgrading,
  parseObject,
  peerKeyOf,
  putJson,
  readClusterNetwork,
  readPeers,
  unchanged,
} from '../../peer/records.ts'
import { agreedLevel } from '../../peer/writes/feature-levels.ts'
import { moveRefused } from '../errors.ts'
import { modeOf, type MoveStep, planMove } from '../move.ts'
import { moveAnswerMs } from './limits.ts'
import { type Asker, askOffer, askStandings, type Offer } from './questions.ts'

export interface MovingDeps extends Pick<ManageDeps, 'store' | 'commit'> {
  readonly asker: Asker
  readonly nodes: () => readonly Node[]
}

/** What the command asks for. */
export interface MoveWish {
  readonly to: OverlayKind
  /** Empty takes one that is free on all machines. */
  readonly range: string
  readonly passedOver: readonly string[]
}

const stageWords = {
  beside: 'runs the tunnel beside VXLAN',
  planned: 'stops its tunnel',
  inside: 'moves into the tunnel',
} as const

/**
 * Writes the network and these members' places, unless any of them has changed since it was read: then the next step
 * begins anew.
 */
async function write(
  { store, commit }: MovingDeps,
  network: ClusterNetwork,
  places: ReadonlyMap<string, TunnelPlace | undefined>,
): Promise<boolean> {
  const changed = (key: string, fields: object): ReturnType<typeof putJson> =>
    putJson(key, { ...parseObject(store.get(key)?.value), ...fields })
  const writes = [
    changed(clusterKey, { network }),
    ...[...places].map(([peer, tunnel]) => changed(peerKeyOf(peer), { tunnel })),
  ]
  const conditions = [...nobodyJoined(store, 0), ...writes.map(({ key }) => unchanged(store, key))]
  return (await commit({ conditions, writes }, manageTimeoutMs)).kind === 'applied'
}

async function offersOf(deps: MovingDeps, records: readonly PeerRecord[]): Promise<readonly Offer[]> {
  const offers = await Promise.all(
    records.map(async (record) => {
      const offer = await askOffer(deps.asker, record, moveAnswerMs)
      if (offer === undefined) throw moveRefused.make({ why: `${record.name} does not respond` })
      if (offer.problem !== undefined) throw moveRefused.make({ why: `on ${record.name}, ${offer.problem}` })
      return { ...offer, networks: offer.networks.map((network) => ({ ...network, device: record.name })) }
    }),
  )
  if (new Set(offers.map(({ key }) => key)).size < offers.length)
    throw moveRefused.make({ why: 'two nodes have the same WireGuard key' })
  return offers
}

function rangeFor(network: ClusterNetwork, offers: readonly Offer[], wished: string): string {
  const networks = offers.flatMap((offer) => offer.networks)
  const { pods, services, nodePorts } = network
  const given = {
    overlay: 'wireguard',
    podRange: pods,
    serviceRange: services,
    nodePorts: `${nodePorts.first}-${nodePorts.last}`,
    tunnelRange: wished,
  }
  const range = wished === '' ? freeTunnelRange(network, networks) : chooseNetwork(given).tunnel
  if (range === undefined)
    throw moveRefused.make({ why: 'no private range is free on all nodes; specify one with --tunnel-range' })
  const overlap = overlapsOf({ ...network, tunnel: range }, networks).find(({ name }) => name === 'tunnel')
  if (overlap === undefined) return range
  const free = overlap.suggestion === undefined ? '' : `; ${overlap.suggestion} is free`
  throw moveRefused.make({ why: `the network ${overlap.cidr} of ${overlap.device} overlaps ${range}${free}` })
}

async function plan(deps: MovingDeps, wished: string): Promise<boolean> {
  const { store } = deps
  if (agreedLevel(store) < tunnelLevel || isUpgrading(store))
    throw moveRefused.make({
      why: 'some nodes run a version of Shoal without the tunnel, or were only just upgraded',
    })
  const records = readPeers(store)
  const offers = await offersOf(deps, records)
  const network = readClusterNetwork(store)
  const range = rangeFor(network, offers, wished)
  if (idOf(range, addressOf(range, records.length)) === undefined)
    throw moveRefused.make({ why: `${range} is too small for ${records.length} nodes` })
  // Somebody has joined or left while the offers came.
  if (
    readPeers(store)
      .map(({ peer }) => peer)
      .join() !== records.map(({ peer }) => peer).join()
  )
    return false
  const places = records.map(
    ({ peer }, at) =>
      [peer, { address: addressOf(range, at + 1), key: offers[at]?.key ?? '', stage: 'planned' }] as const,
  )
  return write(deps, { ...network, tunnel: range }, new Map(places))
}

async function take(deps: MovingDeps, step: MoveStep, wish: MoveWish): Promise<MoveProgress> {
  const network = readClusterNetwork(deps.store)
  const records = readPeers(deps.store)
  const took = (isDone: boolean, did: string): MoveProgress => (isDone ? { kind: 'step', did } : { kind: 'again' })
  switch (step.kind) {
    case 'done':
    case 'wait':
      return step
    case 'refuse':
      throw moveRefused.make({ why: step.why })
    case 'plan':
      return took(await plan(deps, wish.range), 'every machine has an address in the tunnel')
    case 'overlay':
      return took(
        await write(deps, { ...network, overlay: step.overlay }, new Map()),
        step.overlay === 'wireguard' ? 'VXLAN is taken down' : 'VXLAN can carry this cluster',
      )
    case 'clear': {
      const { tunnel: _tunnel, ...rest } = network
      return took(
        await write(deps, rest, new Map(records.map(({ peer }) => [peer, undefined]))),
        'the tunnel is taken down',
      )
    }
    case 'stage': {
      const { peer = '', tunnel } = records.find(({ name }) => name === step.name) ?? {}
      if (tunnel === undefined) return { kind: 'again' }
      const place = {
        address: tunnel.address,
        key: tunnel.key,
        ...(step.stage === undefined ? {} : { stage: step.stage }),
      }
      return took(
        await write(deps, network, new Map([[peer, place]])),
        `${step.name} ${stageWords[step.stage ?? 'inside']}`,
      )
    }
  }
}

/** Throws SHOAL_MOVE_REFUSED, SHOAL_NO_AGREEMENT. */
export async function takeStep(deps: MovingDeps, wish: MoveWish): Promise<MoveProgress> {
  const standings = await askStandings(deps.asker, moveAnswerMs)
  const { overlay, tunnel: range } = readClusterNetwork(deps.store)
  const places = new Map(readPeers(deps.store).map(({ name, tunnel }) => [name, tunnel]))
  const movers = standings.map(({ name, runs, view }) => {
    const place = places.get(name)
    const address = internalAddress(deps.nodes().find(({ metadata }) => metadata.name === name))
    const isInside = range !== undefined && isIn(address ?? '', [range])
    return { name, place, runs, view, isNodeRight: address === undefined || isInside === (modeOf(place) === 'inside') }
  })
  return take(
    deps,
    planMove({ to: wish.to, overlay, hasRange: range !== undefined, movers, passedOver: wish.passedOver }),
    wish,
  )
}
