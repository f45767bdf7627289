// Where a backend of an Ingress leads: to the endpoints of a Service, to the host that an ExternalName Service names,
// or nowhere because that would not be safe. Pure. The proxy, the controller, admission and `shoal why` all ask here.
import { unroutedIPv4, unroutedRanges } from '../../../../protocol/base/address-ranges.ts'
import { shellWord } from '../../../base/findings/shell-word.ts'
import { addressNumber, addressRange, contains } from '../../../objects/address-ranges.ts'
import { routesClosedBy, schemeAnnotation } from '../../../objects/foreign/annotations.ts'
import type { Namespace, Service, ServicePort } from '../../../objects/generated/core-v1.ts'
import type { Ingress, IngressClass, IngressServiceBackend } from '../../../objects/generated/networking-v1.ts'
import { isForTraefik, portOf } from '../../../objects/services/ingress-class.ts'
import { grantsOf } from '../../../objects/team/grants.ts'
import { readAnnotations } from './annotations.ts'

/** What a destination depends on. */
export interface DestinationWorld {
  readonly classes: readonly IngressClass[]
  /** By `namespace/name`. */
  readonly service: (key: string) => Service | undefined
  /** An external name is followed only from a namespace that is known. */
  readonly namespace?: ((name: string) => Namespace | undefined) | undefined
}

/** How the Service wants to be spoken to, if it says so. */
interface Spoken {
  readonly scheme: string | undefined
}

/** See the head of this file. */
export type Destination =
  | ({ readonly kind: 'endpoints'; readonly service: Service; readonly port: ServicePort } & Spoken)
  | ({ readonly kind: 'host'; readonly host: string; readonly port: number } & Spoken)
  | { readonly kind: 'closed'; readonly why: string }

/** What only a node itself can reach. The last two are the metadata services of AWS and Alibaba Cloud. */
const ofNodeAlone = [
  ...(['unspecified', 'loopback', 'link-local', 'multicast'] as const).flatMap(unroutedRanges),
  unroutedIPv4.reserved,
  'fd00:ec2::/32',
  '100.100.100.200/32',
].flatMap((text) => addressRange(text) ?? [])

/** Whether a name or an address would publish what only a node itself can reach. */
export function isForNodeAlone(host: string): boolean {
  const number = addressNumber(host.replace(/%.*/, ''))
  return number === undefined ? /(^|\.)localhost$/.test(host) : contains(ofNodeAlone, number)
}

/** The `namespace/name` of the Service that a host name means. Nodes do not ask the cluster's DNS. */
export function serviceKeyOf(host: string): string | undefined {
  const [, name, namespace] = /^([\w-]+)\.([\w-]+)\.svc(?:\.cluster\.local\.?)?$/.exec(host) ?? []
  return name === undefined ? undefined : `${namespace}/${name}`
}

/** Undefined for a Service of another type. */
export const externalNameOf = ({ spec }: Service): string | undefined =>
  spec?.type === 'ExternalName' ? (spec.externalName ?? '') : undefined

/** Why no Ingress may follow an external name from a namespace; undefined if one may. */
export function externalNameRefusal(host: string, from: Namespace | undefined): string | undefined {
  const leads = `Ingress routes to the ExternalName ${host} answer 503`
  if (isForNodeAlone(host.replace(/\.$/, '')))
    return `${leads}: loopback, link-local and metadata addresses are not published. Name an address on your network.`
  if (from === undefined) return `${leads} while the namespace of its Service is unknown.`
  const { name = '' } = from.metadata
  // A node sends these requests, and no network policy stops a node.
  const grant = `external-name=${host}`
  if (grantsOf(from)?.includes(grant) !== false || serviceKeyOf(host)?.startsWith(`${name}/`) === true) return undefined
  const remedy = `An administrator can allow it with: shoal grant ${name} ${shellWord(grant)}`
  return `${leads}: the project is confined. ${remedy}`
}

/** Traefik goes by the port unless it is told otherwise. That is also all that is known of an external host. */
function schemeOf(ingress: Ingress, service: Service, { port, name = '' }: ServicePort): string | undefined {
  const goesByPort = isForTraefik(ingress) || externalNameOf(service) !== undefined
  const isSecure = goesByPort && (port === 443 || name.startsWith('https'))
  return service.metadata.annotations?.[schemeAnnotation]?.trim() ?? (isSecure ? 'https' : undefined)
}

const closed = (why: string): Destination => ({ kind: 'closed', why })

/** Where an external name leads that is the name of another Service. */
function aliased(key: string, number: number, scheme: string | undefined, world: DestinationWorld): Destination {
  const service = world.service(key)
  const port = service?.spec?.ports?.find((one) => one.port === number && (one.protocol ?? 'TCP') === 'TCP')
  const leads = `An ExternalName leads to the Service ${key}`
  if (service !== undefined && externalNameOf(service) !== undefined)
    return closed(`${leads}, which is an ExternalName too: its routes answer 503. Name the final host.`)
  if (service === undefined || port === undefined)
    return closed(`${leads}, which does not exist or has no port ${number}: its routes answer 503.`)
  const guard = routesClosedBy('Service', service)
  return guard === undefined ? { kind: 'endpoints', service, port, scheme } : closed(guard)
}

/** Undefined if there is no such Service or port. */
export function destinationOf(
  ingress: Ingress,
  backend: IngressServiceBackend,
  world: DestinationWorld,
): Destination | undefined {
  const { namespace = '' } = ingress.metadata
  const service = world.service(`${namespace}/${backend.name}`)
  const port = service && portOf(service, backend)
  if (service === undefined || port === undefined) return undefined
  const host = externalNameOf(service)
  const guard = routesClosedBy('Service', service)
  if (guard !== undefined) return closed(guard)
  const scheme = schemeOf(ingress, service, port)
  if (host === undefined) return { kind: 'endpoints', service, port, scheme }
  const refusal = externalNameRefusal(host, world.namespace?.(namespace))
  if (refusal !== undefined) return closed(refusal)
  // ingress-nginx connects to the target port, and Traefik to the port.
  const number = typeof port.targetPort === 'number' && !isForTraefik(ingress) ? port.targetPort : port.port
  const key = serviceKeyOf(host)
  if (key !== undefined) return aliased(key, number, scheme, world)
  // Nothing in such a connection could show that it has come back to the proxy.
  if (readAnnotations(ingress, world.classes).settings.isPassthrough === true)
    return closed(`TLS is not passed through to the ExternalName ${host}. Use a Service with an EndpointSlice.`)
  return { kind: 'host', host, port: number, scheme }
}
