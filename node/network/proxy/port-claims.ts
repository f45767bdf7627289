// Which objects want which ports of a node: Pods, Services on the peers, and those of features. Pure.
import { referenceTo } from '../../client/event-recorder.ts'
import type { Informers } from '../../client/informers.ts'
import { keyOf } from '../../client/object-cache.ts'
import { pods, services } from '../../client/resource-types.ts'
import { plainAddress } from '../../objects/address-ranges.ts'
import type { ContainerPort, ObjectReference, Pod, Service } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { peerPortKey, protocolOf } from './model.ts'
import type { PortUser } from './port-order.ts'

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

/** The ports that a feature opens on every trusted node. */
export interface PortClaimant {
  /** The informers that `claims` reads. */
  readonly followed: (informers: Informers) => readonly { onChange(changed: () => void): () => void }[]
  readonly claims: (informers: Informers) => readonly PortClaim[]
}
