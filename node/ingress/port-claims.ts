// The ports of a node that Ingresses and Gateways claim, so that no Service or host port takes them.
import { referenceTo } from '../client/event-recorder.ts'
import type { Informers } from '../client/informers.ts'
import { ingressClasses, ingresses } from '../client/resource-types.ts'
import { ingressesTold } from '../network/limits.ts'
import { peerPortKey, protocolOf } from '../network/proxy/model.ts'
import { type PortClaim, type PortClaimant, socketUser, webPorts } from '../network/proxy/port-claims.ts'
import { gatewayUser } from '../network/proxy/port-order.ts'
import { isOwnIngress } from '../objects/services/ingress-class.ts'
import { gatewayClasses, gateways } from './client/resource-types.ts'
import { ownGateways } from './model/gateway/listeners.ts'

/** By their objects, since a daemon that starts has its rules before Ingresses and Gateways listen. */
function claimsOfEntrances(informers: Informers): readonly PortClaim[] {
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

/** See the head of this file. */
export const ingressPorts: PortClaimant = {
  followed: (informers) => [
    informers.of(ingresses),
    informers.of(ingressClasses),
    informers.of(gateways),
    informers.of(gatewayClasses),
  ],
  claims: claimsOfEntrances,
}
