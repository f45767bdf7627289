// Which load balancer addresses this peer answers for. Pure: every peer computes it from what it knows itself. The live peers
// with an endpoint are the candidates (objects/announcer.ts says which of them announces), and when the one that announced
// seems gone, another does at once. Where views differ two may announce for a moment; both serve.
import type { MemberView } from '../../base/views.ts'
import { plainAddress } from '../../objects/address-ranges.ts'
import { announcerOf, servingNodes } from '../../objects/services/announcer.ts'
import { isOwnBalancer } from '../../objects/services/load-balancer.ts'
import type { Service } from '../../objects/generated/core-v1.ts'
import type { EndpointSlice } from '../../objects/generated/discovery-v1.ts'

export interface RankingInput {
  readonly services: readonly Service[]
  /** EndpointSlices of a Service, by `namespace/name`. */
  readonly slicesOf: (key: string) => readonly EndpointSlice[]
  readonly members: readonly MemberView[]
  /** Name of this node. */
  readonly self: string
  /** Node name by node address, for endpoints that name no node; its names are all the nodes. */
  readonly nodeByAddress: ReadonlyMap<string, string>
  /** Nodes that answer for no address. */
  readonly guests: ReadonlySet<string>
  /** Nodes that shut down: they answer only for their own endpoints, or if nobody else can. */
  readonly shuttingDown?: ReadonlySet<string>
  /** Nodes that cannot answer for this one, since they are in another network. */
  readonly strangersTo?: (address: string) => readonly string[]
}

/** The addresses that this node answers for now, sorted. */
export function heldAddresses(input: RankingInput): readonly string[] {
  const alive = new Set(input.members.filter((member) => member.state === 'alive').map((member) => member.name)).add(input.self)
  const liveNodes = [...input.nodeByAddress.values()].filter((name) => alive.has(name))
  const held = new Set<string>()
  for (const service of input.services) {
    if (!isOwnBalancer(service.spec?.type, service.spec?.loadBalancerClass)) continue
    const key = `${service.metadata.namespace ?? ''}/${service.metadata.name ?? ''}`
    for (const { ip } of service.status?.loadBalancer?.ingress ?? []) {
      // As the proxy reads it: `ip` would take 010.0.0.1 for 8.0.0.1.
      const address = plainAddress(ip ?? '')
      if (ip === undefined || address === undefined) continue
      const unable = new Set([...input.guests, ...input.strangersTo?.(ip) ?? []])
      const serving = servingNodes(ip, input.slicesOf(key), input.nodeByAddress, unable).filter((name) => alive.has(name))
      // Nobody who may answer has an endpoint: somebody still leads to those of guests, or tells clients that there is none, by refusing.
      const able = liveNodes.filter((name) => !unable.has(name))
      // With the policy Local only the machine of an endpoint that is ending still leads to it.
      const staying = service.spec?.externalTrafficPolicy === 'Local' ? [] : able.filter((name) => input.shuttingDown?.has(name) !== true)
      const candidates = [serving, staying, able].find((names) => names.length > 0) ?? []
      if (announcerOf(service, ip, candidates) === input.self) held.add(address)
    }
  }
  return [...held].sort()
}
