// Which objects want which ports of a node: Pods, Services on the peers, Ingresses and Gateways. Pure.
import { referenceTo } from '../../client/event-recorder.ts'
import type { Informers } from '../../client/informers.ts'
import { keyOf } from '../../client/object-cache.ts'
import { gatewayClasses, gateways, ingressClasses, ingresses, pods, services } from '../../client/resource-types.ts'
import { ownGateways } from '../../ingress/model/gateway/listeners.ts'
import { plainAddress } from '../../objects/address-ranges.ts'
import type { ContainerPort, ObjectReference, Pod, Service } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { isOwnIngress } from '../../objects/services/ingress-class.ts'
import { ingressesTold } from '../limits.ts'
import { peerPortKey, protocolOf } from './model.ts'
import { gatewayUser, type PortUser } from './port-order.ts'

/** A user, with the object that gets an event if it is refused. */
export interface PortClaim extends PortUser {
  readonly object?: ObjectReference
}

/** The ports of Ingress. */
export const webPorts: readonly string[] = ['80/tcp', '443/tcp']

/** A socket on all addresses. */
export const socketUser = (port: string, name: string): PortUser => ({ port, address: '', kind: 'socket', name })

/** The user for a host port of this Pod. */
export function hostPortUser({ metadata }: Pod, { hostPort = 0, hostIP = '', protocol }: ContainerPort): PortUser {
  const port = peerPortKey(hostPort, protocolOf(protocol))
  return { port, address: plainAddress(hostIP) ?? hostIP, kind: 'pod', name: metadata.namespace ?? '' }
}

/** A Pod in the host's network has none: it opens sockets like any program. */
export function claimsOfPod(pod: Pod): readonly PortClaim[] {
  if (pod.spec?.hostNetwork === true || isPodTerminal(pod)) return []
  return (pod.spec?.containers ?? [])
    .flatMap(({ ports }) => ports ?? [])
    .filter(({ hostPort = 0 }) => hostPort !== 0)
    .map((port) => ({ ...hostPortUser(pod, port), object: referenceTo(pods, pod) }))
}

/** Of a Service that is served on the peers. */
export function claimsOfService(service: Service): readonly PortClaim[] {
  return (service.spec?.ports ?? []).map(({ port, protocol }) => ({
    port: peerPortKey(port, protocolOf(protocol)),
    address: '',
    kind: 'service',
    name: keyOf(service),
    object: referenceTo(services, service),
  }))
}

/** By their objects, since a daemon that starts has its rules before Ingresses and Gateways listen. */
export function claimsOfEntrances(informers: Informers): readonly PortClaim[] {
  const classes = informers.of(ingressClasses).cache.list()
  const allIngresses = informers.of(ingresses).cache.list()
  const ofIngresses = allIngresses
    .filter((ingress) => isOwnIngress(ingress, classes))
    .slice(-ingressesTold)
    .flatMap((one) => webPorts.map((port) => ({ ...socketUser(port, 'Ingress'), object: referenceTo(ingresses, one) })))
  const all = { classes: informers.of(gatewayClasses).cache.list(), gateways: informers.of(gateways).cache.list() }
  const ofGateways = ownGateways(all).flatMap((gateway) =>
    gateway.spec.listeners.map(({ port, protocol }) => ({
      ...socketUser(peerPortKey(port, protocolOf(protocol)), gatewayUser),
      object: referenceTo(gateways, gateway),
    })),
  )
  return [...ofIngresses, ...ofGateways]
}
