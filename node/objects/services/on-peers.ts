// The annotation with which a Service of type LoadBalancer is served at the peers' own addresses. Rented servers have
// no spare addresses for a pool. Pure.
import type { Service } from '../generated/core-v1.ts'
import { sourceRangesOf } from './load-balancer.ts'

/** With the value `true`, the Service's ports are open on every peer, and it takes no address from a pool. */
export const onPeersAnnotation = 'shoal.dev/on-peers'

/**
 * Whether the Service asks for that. One that admits only some clients does not get it: ports of machines are open to
 * all.
 */
export function isOnPeers(service: Service): boolean {
  const { metadata, spec } = service
  const admitsAll = sourceRangesOf(service).length === 0
  return spec?.type === 'LoadBalancer' && admitsAll && metadata.annotations?.[onPeersAnnotation] === 'true'
}
