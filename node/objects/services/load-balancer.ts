// Which Services are given an address from a pool, as the API, the controller and every peer's network see it alike.
// Source: Kubernetes API reference, ServiceSpec.loadBalancerClass: other classes belong to somebody else.
import type { Service } from '../generated/core-v1.ts'

/** The class of the cluster's own load balancer; a Service that names none means it too. */
export const ownBalancerClass = 'shoal.dev/address'

/** Whether a Service of this type and class gets its outside address here. */
export const isOwnBalancer = (type: string | undefined, balancerClass: string | undefined): boolean =>
  type === 'LoadBalancer' && (balancerClass === undefined || balancerClass === '' || balancerClass === ownBalancerClass)

/** The addresses that a Service has now. */
export const addressesOf = (service: Service): readonly string[] =>
  (service.status?.loadBalancer?.ingress ?? []).flatMap(({ ip = '' }) => (ip === '' ? [] : [ip]))

/** Those that the cluster announces. */
export const ownAddressesOf = (service: Service): readonly string[] =>
  isOwnBalancer(service.spec?.type, service.spec?.loadBalancerClass) ? addressesOf(service) : []

/** Said who may connect before there was a field for it: networks with commas between them. */
export const sourceRangesAnnotation = 'service.beta.kubernetes.io/load-balancer-source-ranges'

/** The networks from which clients may reach the Service's outside addresses; empty if all may. */
export function sourceRangesOf({ metadata, spec }: Service): readonly string[] {
  const listed = spec?.loadBalancerSourceRanges ?? []
  const annotated = metadata.annotations?.[sourceRangesAnnotation]?.trim() ?? ''
  const texts = listed.length > 0 || annotated === '' ? listed : annotated.split(',')
  return texts.map((text) => text.trim())
}
