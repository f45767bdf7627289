// Services: one name and address for many Pods. Cluster addresses and node ports are given out here, as keys that are
// written with the Service; service-checks.ts says what is wrong with one. Who answers under them is the proxy's work.
import { assert } from '../../../protocol/base/assert.ts'
import { has, isEqual, listIn, mapField, mapItems, numberIn, objectIn, objectsIn, stringIn, stringsIn, valueIn, withDefaults, withFields, withNumbers, withTexts } from '../../objects/access.ts'
import { joinedCondition } from '../../objects/services/address-sharing.ts'
import { type Family, familyOf } from '../../objects/services/ip-families.ts'
import { isOwnBalancer } from '../../objects/services/load-balancer.ts'
import { dnsLabel } from '../../objects/names.ts'
import { addressKey, allocateAddress, allocateNodePort } from './allocation.ts'
import { age, labelsCell, name, orNone } from '../cells.ts'
import { defineKind } from '../kind.ts'
import { rangesOf } from '../ranges.ts'
import { balancerAddresses, balancerWarnings } from './endpoint-checks.ts'
import { isReserved } from './ip-address.ts'
import { validateService } from './service-checks.ts'
import { furtherRanges } from './service-cidr.ts'
import { isBalanced, isExternal, mayHaveNodePorts, needsAddress, needsHealthPort, needsNodePorts, typeOf } from './service-types.ts'
import { serviceWarnings } from './service-warnings.ts'
import type { Service, ServicePort, ServiceSpec } from '../../objects/generated/core-v1.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { onPeersAnnotation } from '../../objects/services/on-peers.ts'
import type { Allocation, StrategyContext } from '../types.ts'

const stickySeconds = 10800

/** Fields that not every type has, with who has them. */
const ofSomeTypes: readonly (readonly [keyof ServiceSpec, (spec: JsonOf<ServiceSpec>) => boolean])[] = [
  ['ipFamilies', needsAddress], ['ipFamilyPolicy', needsAddress], ['externalTrafficPolicy', isExternal], ['healthCheckNodePort', needsHealthPort],
  ['allocateLoadBalancerNodePorts', isBalanced], ['loadBalancerClass', isBalanced],
]

function defaults(given: JsonOf<Service>): JsonObject {
  const service = mapField(given, 'spec', specDefaults)
  if (!isBalanced(objectIn(service, 'spec'))) return service
  return mapField(service, 'status', (status) => mapField(status, 'loadBalancer', (balancer) =>
    mapItems(balancer, 'ingress', (entry) => (stringIn(entry, 'ip') === '' ? entry : withDefaults(entry, { ipMode: 'VIP' })))))
}

function specDefaults(given: JsonOf<ServiceSpec>): JsonObject {
  let spec = withTexts(given, { type: 'ClusterIP', sessionAffinity: 'None' })
  if (spec.sessionAffinity === 'None') spec = withFields(spec, { sessionAffinityConfig: undefined })
  if (spec.sessionAffinity === 'ClientIP' && !has(spec, 'sessionAffinityConfig', 'clientIP', 'timeoutSeconds')) {
    spec = withFields(spec, { sessionAffinityConfig: { clientIP: { timeoutSeconds: stickySeconds } } })
  }
  if (isExternal(spec)) spec = withTexts(spec, { externalTrafficPolicy: 'Cluster' })
  if (typeOf(spec) === 'ClusterIP' || mayHaveNodePorts(spec)) spec = withDefaults(spec, { internalTrafficPolicy: 'Cluster' })
  if (isBalanced(spec)) spec = withDefaults(spec, { allocateLoadBalancerNodePorts: true })
  return mapItems(spec, 'ports', portDefaults)
}

function portDefaults(port: JsonOf<ServicePort>): JsonOf<ServicePort> {
  const target = port.targetPort
  const isUnset = target === undefined || target === 0 || target === ''
  return withTexts(isUnset ? withFields(port, { targetPort: port.port ?? 0 }) : port, { protocol: 'TCP' })
}

/** What follows from the other fields, and what an update leaves out because the server had filled it in. */
function prepare(service: JsonOf<Service>, old: JsonOf<Service> | undefined): JsonObject {
  if (old === undefined) return mapField(service, 'spec', (spec) => familyDefaults(pairAddresses(spec)))
  const before = objectIn(old, 'spec')
  const kept = keepAllocated(followAddress(objectIn(service, 'spec'), before), before)
  const spec = familyDefaults(dropSecond(pairAddresses(kept), before), before)
  const changed = withFields(service, { spec })
  return isBalanced(spec) ? changed : mapField(changed, 'status', (status) => withFields(status, { loadBalancer: {} }))
}

/** clusterIP is the first of clusterIPs. */
function pairAddresses(spec: JsonOf<ServiceSpec>): JsonOf<ServiceSpec> {
  const one = stringIn(spec, 'clusterIP')
  const all = stringsIn(spec, 'clusterIPs')
  return one !== '' && all.length === 0 ? withFields(spec, { clusterIPs: [one] }) : spec
}

/** A client that changes or clears the one field alone means both. */
function followAddress(spec: JsonOf<ServiceSpec>, before: JsonOf<ServiceSpec>): JsonOf<ServiceSpec> {
  const one = stringIn(spec, 'clusterIP')
  const isOneChanged = one !== stringIn(before, 'clusterIP')
  if (!isOneChanged || !isEqual(spec.clusterIPs, before.clusterIPs)) return spec
  return withFields(spec, { clusterIPs: one === '' ? undefined : [one] })
}

/** Who asks for one family gives the second one back, unless the client has changed the lists on purpose. */
function dropSecond(spec: JsonOf<ServiceSpec>, before: JsonOf<ServiceSpec>): JsonOf<ServiceSpec> {
  if (stringIn(spec, 'ipFamilyPolicy') !== 'SingleStack') return spec
  const kept = (['clusterIPs', 'ipFamilies'] as const).filter((field) => listIn(spec, field).length === 2 && isEqual(spec[field], before[field]))
  return withFields(spec, Object.fromEntries(kept.map((field) => [field, listIn(spec, field).slice(0, 1)])))
}

/** The families follow from the addresses that were asked for, and from the policy. Kubernetes documentation, "IPv4/IPv6 dual-stack". */
function familyDefaults(spec: JsonOf<ServiceSpec>, before?: JsonOf<ServiceSpec>): JsonOf<ServiceSpec> {
  if (!needsAddress(spec)) return spec
  const isBareHeadless = stringIn(spec, 'clusterIP') === 'None' && Object.keys(objectIn(spec, 'selector')).length === 0
  const usual = isBareHeadless ? 'RequireDualStack' : 'SingleStack'
  const policy = has(spec, 'ipFamilyPolicy') ? stringIn(spec, 'ipFamilyPolicy') : usual
  const stated = stringsIn(spec, 'ipFamilies')
  const asked = stringIn(spec, 'clusterIP') === '' ? [] : stringsIn(spec, 'clusterIPs').slice(stated.length).filter((address) => address !== 'None')
  const [first = 'IPv4', ...more] = [...stated, ...new Set(asked.map(familyOf).filter((family) => !stated.includes(family)))]
  // A Service that would like two and has one, from a time when the cluster had no more, keeps to it until somebody changes it.
  const isKept = before !== undefined && (['ipFamilyPolicy', 'ipFamilies', 'clusterIPs'] as const).every((field) => isEqual(spec[field], before[field]))
  const isDual = ['PreferDualStack', 'RequireDualStack'].includes(policy) && more.length === 0 && listIn(spec, 'clusterIPs').length < 2 && !isKept
  return withFields(spec, { ipFamilyPolicy: policy, ipFamilies: [first, ...more, ...(isDual ? [first === 'IPv4' ? 'IPv6' : 'IPv4'] : [])] })
}

function keepAllocated(spec: JsonOf<ServiceSpec>, before: JsonOf<ServiceSpec>): JsonOf<ServiceSpec> {
  let kept = spec
  if (needsAddress(spec) && needsAddress(before)) {
    const { clusterIP, clusterIPs, ipFamilies, ipFamilyPolicy } = before
    kept = withDefaults(withTexts(kept, { clusterIP }), { ipFamilies, ipFamilyPolicy })
    if (kept.clusterIP === clusterIP) kept = withDefaults(kept, { clusterIPs })
  }
  const hasSameAddresses = spec.clusterIP === before.clusterIP && (!has(spec, 'clusterIPs') || isEqual(spec.clusterIPs, before.clusterIPs))
  if (!needsAddress(spec) && hasSameAddresses) kept = withFields(kept, { clusterIP: undefined, clusterIPs: undefined })
  if (needsNodePorts(spec) && needsNodePorts(before)) kept = keepNodePorts(kept, before)
  // A change of the type gives back what the old type had; what the client changed on purpose stays to be judged.
  if (!needsNodePorts(spec) && (needsNodePorts(before) || !mayHaveNodePorts(spec)) && mayHaveNodePorts(before)) kept = mapItems(kept, 'ports', (port) => dropNodePort(port, objectsIn(before, 'ports')))
  if (needsHealthPort(spec) && needsHealthPort(before)) kept = withNumbers(kept, { healthCheckNodePort: before.healthCheckNodePort })
  for (const [field, needs] of ofSomeTypes) if (!needs(spec) && needs(before) && isEqual(spec[field], before[field])) kept = withFields(kept, { [field]: undefined })
  return kept
}

/** A port is known by its name, whatever else of it changes; what another one asks for by now is no longer its own. */
function keepNodePorts(spec: JsonOf<ServiceSpec>, before: JsonOf<ServiceSpec>): JsonOf<ServiceSpec> {
  const asked = new Set(objectsIn(spec, 'ports').map((port) => port.nodePort))
  const known = new Map(objectsIn(before, 'ports').filter((port) => !asked.has(port.nodePort)).map((port) => [stringIn(port, 'name'), port.nodePort]))
  return mapItems(spec, 'ports', (port) => ((numberIn(port, 'nodePort') ?? 0) === 0 ? withFields(port, { nodePort: known.get(stringIn(port, 'name')) }) : port))
}

function dropNodePort(port: JsonOf<ServicePort>, before: readonly JsonOf<ServicePort>[]): JsonOf<ServicePort> {
  return before.some((candidate) => candidate.nodePort === port.nodePort) ? withFields(port, { nodePort: undefined }) : port
}

function allocations(service: JsonOf<Service>): readonly Allocation[] {
  const spec = objectIn(service, 'spec')
  const addresses = needsAddress(spec) ? stringsIn(spec, 'clusterIPs').filter((address) => address !== 'None') : []
  const ports = mayHaveNodePorts(spec) ? objectsIn(spec, 'ports').map((port) => numberIn(port, 'nodePort') ?? 0) : []
  const all = new Set([...ports, numberIn(spec, 'healthCheckNodePort') ?? 0].filter((port) => port !== 0))
  const hasJoined = objectsIn(service, 'status', 'conditions').some(({ type }) => type === joinedCondition)
  const reserves = isOwnBalancer(typeOf(spec), stringIn(spec, 'loadBalancerClass')) && !hasJoined
  const entries = reserves ? objectsIn(service, 'status', 'loadBalancer', 'ingress') : []
  const outside = entries.map((entry) => stringIn(entry, 'ip')).filter((ip) => ip !== '')
  return [...addresses.map((address) => ({ key: addressKey(address) })), ...outside.map((address) => ({ key: `balancerips/${address}` })), ...[...all].map((port) => ({ key: `nodeports/${port}` }))]
}

function allocate(service: JsonOf<Service>, old: JsonOf<Service> | undefined, taken: (key: string) => boolean, context: StrategyContext): JsonObject {
  const own = new Set(old === undefined ? [] : allocations(old).map((allocation) => allocation.key))
  const mine = new Set<string>()
  const isTaken = (key: string): boolean => mine.has(key) || (!own.has(key) && (taken(key) || isReserved(key, context)))
  const seed = Number.parseInt(context.random.uid().replace(/[^0-9a-f]/g, '').slice(0, 8), 16)
  assert(Number.isInteger(seed), 'an id has hexadecimal digits')
  const ranges = rangesOf(context)
  return mapField(service, 'spec', (asked) => {
    if (!needsAddress(asked)) return withFields(asked, { internalTrafficPolicy: undefined })
    let spec = withAddresses(asked, objectIn(old, 'spec'), (family, wanted) => allocateAddress(wanted, isTaken, seed, family, ranges, furtherRanges(context)))
    const health = numberIn(spec, 'healthCheckNodePort') ?? 0
    // One that the Service has already may be from a time when any port would do, and must not keep it from being written.
    const isKept = health !== 0 && health === numberIn(objectIn(old, 'spec'), 'healthCheckNodePort')
    if (isKept) mine.add(`nodeports/${health}`)
    const ports = withNodePorts(objectsIn(spec, 'ports'), needsNodePorts(spec), (wanted, at) => {
      // Ports that share one go on doing so when the number of one of them changes.
      const isHeld = wanted !== health && own.has(`nodeports/${wanted}`)
      const given = isHeld ? wanted : allocateNodePort(`spec.ports[${at}].nodePort`, wanted, isTaken, seed + at, ranges)
      mine.add(`nodeports/${given}`)
      return given
    })
    if (ports.length > 0) spec = withFields(spec, { ports })
    if (!needsHealthPort(spec) || isKept) return spec
    // Every peer listens there, so one that is asked for must be a free node port as well.
    return withFields(spec, { healthCheckNodePort: allocateNodePort('spec.healthCheckNodePort', health, isTaken, seed, ranges) })
  })
}

/** One address a family. What the Service has stays its own, even if its range is no longer given out. */
function withAddresses(spec: JsonOf<ServiceSpec>, before: JsonOf<ServiceSpec>, take: (family: Family, wanted: string) => string): JsonOf<ServiceSpec> {
  if (stringIn(spec, 'clusterIP') === 'None') return spec
  const wanted = stringsIn(spec, 'clusterIPs')
  const held = stringsIn(before, 'clusterIPs')
  const families = has(spec, 'ipFamilies') ? stringsIn(spec, 'ipFamilies') : ['IPv4']
  const given = families.map((family, at) => {
    const address = wanted[at] ?? ''
    return held.includes(address) ? address : take(family === 'IPv6' ? family : 'IPv4', address)
  })
  return isEqual(given, wanted) ? spec : withFields(spec, { clusterIP: given[0], clusterIPs: given })
}

/** Ports of one number share a node port: a name server has the same one for TCP and UDP. */
function withNodePorts(ports: readonly JsonOf<ServicePort>[], isNeeded: boolean, take: (wanted: number, at: number) => number): readonly JsonOf<ServicePort>[] {
  const shared = new Map<number, number>()
  return ports.map((port, at) => {
    const number = numberIn(port, 'port') ?? 0
    const asked = numberIn(port, 'nodePort') ?? 0
    if (asked === 0 && !isNeeded) return port
    // Also one that is asked for further down.
    const wanted = asked || (shared.get(number) ?? nodePortAskedFor(ports, number))
    const given = wanted !== 0 && wanted === shared.get(number) ? wanted : take(wanted, at)
    if (!shared.has(number)) shared.set(number, given)
    return given === asked ? port : withFields(port, { nodePort: given })
  })
}

const nodePortAskedFor = (ports: readonly JsonOf<ServicePort>[], number: number): number =>
  ports.filter((port) => port.port === number).map((port) => numberIn(port, 'nodePort') ?? 0).find((port) => port !== 0) ?? 0

function externalCell(service: JsonOf<Service>): string {
  const spec = objectIn(service, 'spec')
  const outside = stringsIn(spec, 'externalIPs')
  if (typeOf(spec) === 'ExternalName') return orNone(stringIn(spec, 'externalName'))
  if (typeOf(spec) !== 'LoadBalancer') return orNone(outside.join(','))
  const all = [...balancerAddresses(service), ...outside]
  if (all.length > 0) return all.join(',')
  const annotations = objectIn(service, 'metadata', 'annotations')
  return stringIn(annotations, onPeersAnnotation) === 'true' ? '<peers>' : '<pending>'
}

function portsCell(service: JsonOf<Service>): string {
  const texts = objectsIn(service, 'spec', 'ports').map((port) => {
    const nodePort = numberIn(port, 'nodePort') ?? 0
    return `${numberIn(port, 'port') ?? 0}${nodePort > 0 ? `:${nodePort}` : ''}/${stringIn(port, 'protocol')}`
  })
  return orNone(texts.join(','))
}

function cells(service: JsonOf<Service>, nowMs: number): readonly Json[] {
  const spec = objectIn(service, 'spec')
  return [name(service), typeOf(spec), orNone(stringIn(spec, 'clusterIP')), externalCell(service), portsCell(service), age(service, nowMs), labelsCell(valueIn(spec, 'selector'))]
}

export const services = defineKind({
  key: '/v1/services',
  definition: 'io.k8s.api.core.v1.Service',
  createsOnUpdate: true,
  subresources: ['status'],
  nameRule: dnsLabel,
  defaults,
  prepare: (object, old, context) => (context.subresource === '' ? prepare(object, old) : object),
  validate: validateService,
  warnings: serviceWarnings,
  statusWarnings: balancerWarnings,
  allocations,
  allocate,
  cells,
  selectable: (object) => ({ 'spec.clusterIP': stringIn(object, 'spec', 'clusterIP'), 'spec.type': stringIn(object, 'spec', 'type') }),
})
