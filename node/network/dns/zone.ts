// Answers questions about the cluster's own zone from this peer's copy of Services and endpoints. Pure: a question and a
// view of the objects in, records out. The names are those of the Kubernetes DNS specification 1.1.0.
import type { Service } from '../../objects/generated/core-v1.ts'
import type { EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import { addressNumber, addressText } from '../../objects/address-ranges.ts'
import { addressOfAnnotation, hasOtherName, serviceNameOf } from '../../objects/services/dns-names.ts'
import { endpointsIn } from '../../objects/services/endpoints.ts'
import { familiesOf, type Family, familyOf } from '../../objects/services/ip-families.ts'

export type DnsRecord =
  | { readonly type: 'A' | 'AAAA'; readonly name: string; readonly data: string }
  | { readonly type: 'CNAME' | 'PTR'; readonly name: string; readonly data: string }
  | { readonly type: 'SRV'; readonly name: string; readonly data: { readonly target: string; readonly port: number; readonly priority: number; readonly weight: number } }

/** What the zone is answered from. */
export interface ZoneView {
  readonly domain: string
  service(namespace: string, name: string): Service | undefined
  slices(namespace: string, name: string): readonly EndpointSlice[]
  hasNamespace(namespace: string): boolean
  /** The Service with this cluster IP. */
  serviceByAddress(address: string): Service | undefined
  /** Endpoints with this address that have a name of their own: host name, Service and namespace. */
  namedEndpoint(address: string): { readonly hostname: string; readonly service: string; readonly namespace: string } | undefined
  /** The namespace in which short names are looked up for a client with this address (short-names.ts). */
  namespaceOfClient?(address: string): string | undefined
  /** The networks that this client shares with other projects; undefined if there are none (shared-names.ts). */
  networksOfClient?(address: string): readonly string[] | undefined
  /** The Services of this name that are on such a network. */
  sharedServices?(name: string): readonly Service[]
  /** What is left of some endpoints when those of suspected peers are taken away. */
  trusted<E extends { readonly node: string }>(endpoints: readonly E[]): readonly E[]
}

/** `outside`: not ours, to be forwarded. `missing`: the name does not exist. Found may be empty: the name has no such record. */
export type ZoneAnswer = { readonly kind: 'outside' } | { readonly kind: 'missing' } | { readonly kind: 'found'; readonly records: readonly DnsRecord[]; readonly additional: readonly DnsRecord[] }

const found = (records: readonly DnsRecord[], additional: readonly DnsRecord[] = []): ZoneAnswer => ({ kind: 'found', records, additional })
const missing: ZoneAnswer = { kind: 'missing' }

interface NamedAddress {
  readonly hostname: string
  readonly address: string
  readonly ports: readonly { readonly name: string; readonly protocol: string; readonly port: number }[]
}

const dashed = (address: string): string => address.replaceAll(/[.:]/g, '-')
const addressRecord = (name: string, address: string): DnsRecord => ({ type: familyOf(address) === 'IPv4' ? 'A' : 'AAAA', name, data: address })
/** The records of this type for these addresses. */
export const addressRecords = (name: string, type: string, addresses: readonly string[]): readonly DnsRecord[] =>
  addresses.map((address) => addressRecord(name, address)).filter((record) => record.type === type)

/** Addresses of a headless Service: ready ones (or all that are published), those of suspected peers subtracted. */
const endpointsOf = (view: ZoneView, service: Service): readonly NamedAddress[] => familiesOf(service).flatMap((family) => endpointsOfFamily(view, service, family))

function endpointsOfFamily(view: ZoneView, service: Service, family: Family): readonly NamedAddress[] {
  const namespace = service.metadata.namespace ?? ''
  const all = view.slices(namespace, service.metadata.name ?? '').flatMap((slice) =>
    slice.addressType !== family
      ? []
      : endpointsIn(slice)
          .filter((endpoint) => endpoint.conditions?.ready !== false || service.spec?.publishNotReadyAddresses === true)
          .flatMap((endpoint) =>
            endpoint.addresses.map((address) => ({
              node: endpoint.nodeName ?? '',
              hostname: endpoint.hostname ?? dashed(address),
              address,
              ports: (slice.ports ?? []).map((port) => ({ name: port.name ?? '', protocol: (port.protocol ?? 'TCP').toLowerCase(), port: port.port ?? 0 })),
            })),
          ),
  )
  return view.trusted(all)
}

/** Whether the name of the Service stands for its endpoints. */
export const isHeadless = (service: Service): boolean => service.spec?.clusterIP === 'None'
/** The cluster IPs of a Service. */
export const clusterAddresses = ({ spec }: Service): readonly string[] => (spec?.clusterIPs ?? [spec?.clusterIP ?? '']).filter((address) => address !== '')

function serviceRecords(view: ZoneView, service: Service, name: string, type: string, base: string): ZoneAnswer {
  if (service.spec?.type === 'ExternalName') return found([{ type: 'CNAME', name, data: service.spec.externalName ?? '' }])
  // The specification names ports by a prefix; CoreDNS answers for all of them at the plain name, and clients ask there.
  if (type === 'SRV') return portRecords(view, service, name, undefined, base)
  if (type !== 'A' && type !== 'AAAA') return found([])
  return found(addressRecords(name, type, addressesOf(view, service)))
}

function addressesOf(view: ZoneView, service: Service): readonly string[] {
  if (!isHeadless(service)) return clusterAddresses(service)
  const { namespace = '', annotations } = service.metadata
  const lenderName = annotations?.[addressOfAnnotation]
  const lender = lenderName === undefined ? undefined : view.service(namespace, lenderName)
  // Until the other Service is there, there is no answer: a client might keep the address of a Pod for ever.
  if (lenderName !== undefined) return lender === undefined || isHeadless(lender) ? [] : clusterAddresses(lender)
  return endpointsOf(view, service).map(({ address }) => address)
}

/** A port, as the first two labels of a name give it. */
interface WantedPort {
  readonly port: string
  readonly protocol: string
}

/** Where the wanted port is, or every port. */
function portRecords(view: ZoneView, service: Service, name: string, wanted: WantedPort | undefined, base: string): ZoneAnswer {
  const isWanted = (port = '', protocol = 'tcp'): boolean => wanted === undefined || (port === wanted.port && protocol.toLowerCase() === wanted.protocol)
  const none = wanted === undefined ? found([]) : missing
  if (isHeadless(service)) {
    const targets = endpointsOf(view, service).flatMap((endpoint) =>
      endpoint.ports.filter((port) => isWanted(port.name, port.protocol)).map((port) => ({ target: `${endpoint.hostname}.${base}`, port: port.port, address: endpoint.address })),
    )
    if (targets.length === 0) return none
    // An endpoint with a name of its own has it for both of its addresses.
    const places = [...new Map(targets.map((one) => [`${one.target}:${one.port}`, one])).values()]
    return found(
      places.map(({ target, port }) => ({ type: 'SRV', name, data: { target, port, priority: 0, weight: Math.max(1, Math.floor(100 / places.length)) } })),
      [...new Map(targets.map(({ target, address }) => [`${target} ${address}`, addressRecord(target, address)])).values()],
    )
  }
  const ports = (service.spec?.ports ?? []).filter((port) => isWanted(port.name, port.protocol))
  const addresses = clusterAddresses(service)
  if (ports.length === 0 || addresses.length === 0) return none
  return found(ports.map(({ port }) => ({ type: 'SRV', name, data: { target: base, port, priority: 0, weight: Math.floor(100 / ports.length) } })), addresses.map((address) => addressRecord(base, address)))
}

/** Questions below `svc.<domain>`; `labels` lie left of `svc`, nearest last. */
function answerService(view: ZoneView, name: string, type: string, labels: readonly string[]): ZoneAnswer {
  const namespace = labels.at(-1)
  if (namespace === undefined) return found([])
  if (!view.hasNamespace(namespace)) return missing
  const serviceName = labels.at(-2)
  if (serviceName === undefined) return found([])
  const wholeName = labels.slice(0, -1).join('.')
  const renamed = view.service(namespace, serviceNameOf(wholeName))
  if (renamed !== undefined && hasOtherName(renamed, wholeName)) {
    return serviceRecords(view, renamed, name, type, `${renamed.metadata.name}.${namespace}.svc.${view.domain}`)
  }
  const service = view.service(namespace, serviceName)
  if (service === undefined) return missing
  const base = `${serviceName}.${namespace}.svc.${view.domain}`
  const rest = labels.slice(0, -2)
  if (rest.length === 0) return serviceRecords(view, service, name, type, base)
  const [first = '', second = ''] = rest
  if (rest.length === 2 && first.startsWith('_') && second.startsWith('_')) {
    const answer = portRecords(view, service, name, { port: first.slice(1), protocol: second.slice(1) }, base)
    return answer.kind === 'found' && type !== 'SRV' ? found([]) : answer
  }
  if (rest.length === 1 && isHeadless(service)) {
    const own = endpointsOf(view, service).filter((endpoint) => endpoint.hostname === first)
    if (own.length === 0) return missing
    return found(addressRecords(name, type, own.map(({ address }) => address)))
  }
  return missing
}

/** The address that a reverse name asks about: octets (RFC 1035, section 3.5) or hexadecimal digits (RFC 3596, section 2.5), the last first. */
export function reversedAddress(name: string): string {
  const parts = name.split('.').slice(0, -2).reverse()
  if (!name.endsWith('.ip6.arpa')) return parts.join('.')
  const number = addressNumber(parts.join('').replaceAll(/.{4}(?=.)/g, '$&:'))
  return number === undefined ? '' : addressText(number)
}

/** Whether a name in lower case stands for an address. */
export const isReverseName = (name: string): boolean => name.endsWith('.in-addr.arpa') || name.endsWith('.ip6.arpa')

function answerReverse(view: ZoneView, name: string): ZoneAnswer {
  const address = reversedAddress(name)
  if (address === '') return { kind: 'outside' }
  const service = view.serviceByAddress(address)
  if (service !== undefined) {
    return found([{ type: 'PTR', name, data: `${service.metadata.name ?? ''}.${service.metadata.namespace ?? ''}.svc.${view.domain}` }])
  }
  const endpoint = view.namedEndpoint(address)
  if (endpoint !== undefined) return found([{ type: 'PTR', name, data: `${endpoint.hostname}.${endpoint.service}.${endpoint.namespace}.svc.${view.domain}` }])
  return { kind: 'outside' }
}

/** The answer to one question. Names come without the last dot, in any case. */
export function answer(view: ZoneView, question: { readonly name: string; readonly type: string }): ZoneAnswer {
  const name = question.name.toLowerCase()
  if (isReverseName(name)) return answerReverse(view, name)
  if (name !== view.domain && !name.endsWith(`.${view.domain}`)) return { kind: 'outside' }
  const labels = name.slice(0, -view.domain.length).split('.').filter((label) => label !== '')
  const kind = labels.at(-1)
  if (kind === undefined) return found([])
  if (kind === 'svc') return answerService(view, question.name, question.type, labels.slice(0, -1))
  if (kind === 'pod') {
    const [dashes = '', namespace = ''] = labels
    const address = /^\d+-\d+-\d+-\d+$/.test(dashes) ? dashes.replaceAll('-', '.') : dashes.replaceAll('-', ':')
    if (labels.length !== 3 || !view.hasNamespace(namespace) || addressNumber(address) === undefined) return missing
    return found(addressRecords(question.name, question.type, [address]))
  }
  return missing
}
