// The annotation with which a Service of type LoadBalancer is served at the peers' own addresses. Rented servers have
// no spare addresses for a pool. Pure.
import type { Service } from '../generated/core-v1.ts'
import { sourceRangesOf } from './load-balancer.ts'

/** With the value `true`, the Service's ports are open on every peer, and it takes no address from a pool. */
export const onPeersAnnotation = 'shoal.dev/on-peers'

/** The remedy for a Service that expects the nodes' addresses, or finds no other. */
export const onPeersAdvice =
  "To serve it at the nodes' own addresses, as k3s's ServiceLB does, " +
  `annotate it with ${onPeersAnnotation}=true and ask for no address`

/** Whether the Service asks for that. */
export function isOnPeers({ metadata, spec }: Service): boolean {
  return spec?.type === 'LoadBalancer' && metadata.annotations?.[onPeersAnnotation] === 'true'
}

/**
 * Whether it is served at the peers alone. Shoal 0.2.0 served one with source ranges at a pool address instead, and its
 * clients still use that.
 */
export function needsNoAddress(service: Service): boolean {
  const hasAddress = (service.status?.loadBalancer?.ingress ?? []).length > 0 || Boolean(service.spec?.loadBalancerIP)
  return isOnPeers(service) && !(hasAddress && sourceRangesOf(service).length > 0)
}
