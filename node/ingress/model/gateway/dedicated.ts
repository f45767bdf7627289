// A dedicated Gateway has its own addresses. A LoadBalancer Service reserves them and has a node announce them. The
// Service proxy ignores that Service, so connections arrive at the Ingress proxy's ports unchanged. Pure.
import { plainAddress } from '../../../objects/address-ranges.ts'
import type { Service } from '../../../objects/generated/core-v1.ts'
import { fnv32a } from '../../../objects/pods/fnv.ts'
import { dedicatedGatewayController } from './names.ts'
import type { Gateway, GatewayClass } from './types.ts'

/** Whether the Gateway's class gives it its own addresses. */
export function isDedicated(gateway: Gateway, classes: readonly GatewayClass[]): boolean {
  const own = classes.find(({ metadata }) => metadata.name === gateway.spec.gatewayClassName)
  return own?.spec.controllerName === dedicatedGatewayController
}

/** `namespace/name` of its Service. Unlike a Gateway's, the name must be one DNS label. */
export function serviceKeyOf({ metadata: { namespace, name = '' } }: Gateway): string {
  return `${namespace}/gateway-${name.replaceAll('.', '-').slice(0, 46)}-${fnv32a(name).toString(16)}`
}

/** Whether the Service was made for this Gateway. */
export const isServiceOf = (gateway: Gateway, { metadata }: Service): boolean =>
  metadata.ownerReferences?.some(({ uid }) => uid === gateway.metadata.uid) === true

/** The IP addresses in `spec.addresses`, in their canonical form. */
export const requestedAddresses = ({ spec }: Gateway): readonly string[] =>
  (spec.addresses ?? []).flatMap(({ type = 'IPAddress', value = '' }) =>
    type === 'IPAddress' && value !== '' ? (plainAddress(value) ?? value) : [],
  )

/** Where a dedicated Gateway is served now. */
export function dedicatedAddresses(
  gateway: Gateway,
  serviceAt: (key: string) => Service | undefined,
): readonly string[] {
  const service = serviceAt(serviceKeyOf(gateway))
  if (service === undefined || !isServiceOf(gateway, service)) return []
  const assigned = (service.status?.loadBalancer?.ingress ?? []).flatMap(({ ip = '' }) => plainAddress(ip) ?? [])
  const requested = requestedAddresses(gateway)
  return assigned.filter((address) => requested.length === 0 || requested.includes(address))
}
