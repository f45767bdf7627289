// From Pods to addresses of a Service: which Pods answer for it, on which port numbers, and whether each is ready.
// EndpointSlices and Endpoints are two ways to write the same down; their controllers do that.
// Source: Kubernetes concepts, Service and EndpointSlices (conditions ready, serving, terminating).
import type { Node, ObjectReference, Pod, Service } from '../generated/core-v1.ts'
import type { Endpoint, EndpointHints } from '../generated/discovery-v1.ts'
import { zoneOf } from '../node-address.ts'
import { isPodReady, isPodTerminal } from '../pods/lifecycle.ts'
import { isAwaited } from '../pods/retention.ts'
import { type Family, familyOf } from './ip-families.ts'

/** A port with its number on this Pod. */
export interface ResolvedPort {
  readonly name: string
  readonly protocol: string
  readonly port: number
  readonly appProtocol: string | undefined
}

export interface PodAddress {
  readonly address: string
  readonly ports: readonly ResolvedPort[]
  readonly ready: boolean
  readonly serving: boolean
  readonly terminating: boolean
  readonly nodeName: string | undefined
  readonly hostname: string | undefined
  readonly target: ObjectReference
}

/** A Service whose endpoints are derived from Pods. */
export function hasDerivedEndpoints(service: Service): boolean {
  return service.spec?.type !== 'ExternalName' && service.spec?.selector !== undefined && Object.keys(service.spec.selector).length > 0
}

export const isHeadless = (service: Service): boolean => service.spec?.clusterIP === 'None'

/** The addresses of one family, in a fixed order. Pods that ended or have no address yet are left out. */
export function podAddresses(service: Service, pods: readonly Pod[], family: Family): readonly PodAddress[] {
  const found: PodAddress[] = []
  for (const pod of pods) {
    const address = addressOf(pod, family)
    if (address === undefined || isPodTerminal(pod)) continue
    // It would count as ready beside its replacement, for as long as its machine is gone.
    if (service.spec?.publishNotReadyAddresses === true && isAwaited(pod)) continue
    found.push(addressOfPod(service, pod, address))
  }
  return found.sort((a, b) => ((a.target.uid ?? '') < (b.target.uid ?? '') ? -1 : 1))
}

function addressOf(pod: Pod, family: Family): string | undefined {
  const all = pod.status?.podIPs?.map((one) => one.ip) ?? []
  const single = pod.status?.podIP === undefined || pod.status.podIP === '' ? [] : [pod.status.podIP]
  return [...all, ...single].find((address) => familyOf(address) === family)
}

function addressOfPod(service: Service, pod: Pod, address: string): PodAddress {
  const serving = isPodReady(pod)
  const terminating = pod.metadata.deletionTimestamp !== undefined
  const publishAll = service.spec?.publishNotReadyAddresses === true
  const isNamed = isHeadless(service) && pod.spec?.hostname !== undefined && pod.spec.hostname !== '' && pod.spec.subdomain === service.metadata.name
  return {
    address, serving, terminating,
    ready: publishAll || (serving && !terminating),
    ports: resolvePorts(service, pod),
    nodeName: pod.spec?.nodeName,
    hostname: isNamed ? pod.spec?.hostname : undefined,
    target: { kind: 'Pod', namespace: pod.metadata.namespace, name: pod.metadata.name, uid: pod.metadata.uid },
  }
}

/** Ports of the Service on this Pod; a port whose name the Pod does not have is left out. */
function resolvePorts(service: Service, pod: Pod): readonly ResolvedPort[] {
  const resolved: ResolvedPort[] = []
  for (const wanted of service.spec?.ports ?? []) {
    const protocol = wanted.protocol ?? 'TCP'
    const target = wanted.targetPort ?? wanted.port
    const port = typeof target === 'number' ? target : portByName(pod, target, protocol)
    if (port !== undefined) resolved.push({ name: wanted.name ?? '', protocol, port, appProtocol: wanted.appProtocol })
  }
  return resolved
}

function portByName(pod: Pod, name: string, protocol: string): number | undefined {
  if (/^\d+$/.test(name)) return Number(name)
  const sidecars = (pod.spec?.initContainers ?? []).filter((container) => container.restartPolicy === 'Always')
  for (const container of [...(pod.spec?.containers ?? []), ...sidecars]) {
    const port = container.ports?.find((one) => one.name === name && (one.protocol ?? 'TCP') === protocol)
    if (port !== undefined) return port.containerPort
  }
  return undefined
}

/** The address as an EndpointSlice has it. */
export function endpointOf(address: PodAddress, node: (name: string) => Node | undefined, distribution: string | undefined): Endpoint {
  const zone = address.nodeName === undefined ? undefined : zoneOf(node(address.nodeName))
  const { ready, serving, terminating, nodeName, hostname, target } = address
  const hints = ready ? hintsOf(distribution, zone, nodeName) : undefined
  return { addresses: [address.address], conditions: { ready, serving, terminating }, hostname, nodeName, targetRef: target, zone, ...(hints && { hints }) }
}

/** For whom an endpoint is meant. Every distribution prefers the zone: that is where `PreferSameNode` goes if a Node has no endpoint. */
function hintsOf(distribution: string | undefined, zone: string | undefined, nodeName: string | undefined): EndpointHints | undefined {
  if (distribution === undefined) return undefined
  const forZones = zone === undefined ? undefined : { forZones: [{ name: zone }] }
  return distribution === 'PreferSameNode' && nodeName !== undefined ? { ...forZones, forNodes: [{ name: nodeName }] } : forZones
}
