// Nodes: the machines. A Node registers with its status; its Pod range is given out when it is created and never again.
// Conditions and taints are set by the kubelet and the node controller; this zone checks their form.
import { has, isTrue, mapField, objectIn, objectsIn, stringIn, stringsIn, withDefaults, withFields } from '../objects/access.ts'
import { nodeRangeBits } from '../objects/pods/node-range.ts'
import { familyOf, podRangeIpv6 } from '../objects/services/ip-families.ts'
import { labelValueErrors, qualifiedName } from '../objects/names.ts'
import { cidrWarnings, lenientNetwork, validateCidr } from './address-checks.ts'
import { ipv4Range, ipv4Text } from './addresses.ts'
import { age, name, orNone } from './cells.ts'
import { allocationExhausted } from './errors.ts'
import { repetitions } from './field-checks.ts'
import { defineKind } from './kind.ts'
import { noEffect } from './no-effect.ts'
import { rangesOf } from './ranges.ts'
import { validateAmount } from './resource-names.ts'
import type { FieldErrors } from './field-errors.ts'
import type { Node, NodeSpec, NodeStatus, NodeSystemInfo, Taint } from '../objects/generated/core-v1.ts'
import type { Json, JsonObject } from '../objects/json.ts'
import type { JsonOf } from '../objects/typed-json.ts'

const effects: readonly string[] = ['NoSchedule', 'PreferNoSchedule', 'NoExecute']
const excludedLabel = 'node.kubernetes.io/exclude-from-external-load-balancers'
const featureName = /^[A-Z][a-zA-Z0-9]*(?:\/[a-zA-Z][a-zA-Z0-9]*)*$/
const featureNameMost = 253
const rolePrefix = 'node-role.kubernetes.io/'

/** podCIDR is the first of podCIDRs, either may be given; everything is allocatable unless said otherwise. */
function defaults(given: JsonOf<Node>): JsonObject {
  const node = mapField(given, 'status', (status) => withDefaults(status, { allocatable: status.capacity }))
  const spec = objectIn(node, 'spec')
  const one = stringIn(spec, 'podCIDR')
  const all = stringsIn(spec, 'podCIDRs')
  if (one !== '' && all[0] !== one) return withFields(node, { spec: withFields(spec, { podCIDRs: [one] }) })
  if (one === '' && all.length > 0) return withFields(node, { spec: withFields(spec, { podCIDR: all[0] }) })
  return node
}

/** Who made a Node was given its ranges without asking, and need not repeat them. */
function withRangesOf({ podCIDR, podCIDRs }: JsonOf<NodeSpec>, node: JsonOf<Node>): JsonOf<Node> {
  if (podCIDR === undefined || stringIn(node, 'spec', 'podCIDR') !== '') return node
  return withFields(node, { spec: withFields(objectIn(node, 'spec'), { podCIDR, podCIDRs }) })
}

/** A kubelet's configuration from a ConfigMap is gone from Kubernetes, which drops its fields. */
function prepare(node: JsonOf<Node>, old: JsonOf<Node> | undefined): JsonObject {
  const withoutSource = mapField(withRangesOf(objectIn(old, 'spec'), node), 'spec', (spec) => withFields(spec, { configSource: undefined }))
  return mapField(withoutSource, 'status', (status) => withFields(status, { config: undefined }))
}

function validateTaints(errors: FieldErrors, taints: readonly JsonOf<Taint>[]): void {
  const isRepeated = repetitions()
  for (const [at, taint] of taints.entries()) {
    const path = `metadata.taints[${at}]`
    const [key, value, effect] = [stringIn(taint, 'key'), stringIn(taint, 'value'), stringIn(taint, 'effect')]
    errors.each(`${path}.key`, key, qualifiedName(key))
    if (labelValueErrors(value).length > 0) errors.invalid(`${path}.value`, value, labelValueErrors(value).join(';'))
    errors.oneOf(`${path}.effect`, effect, effects)
    const shown = { Key: key, Value: value, Effect: effect, TimeAdded: taint.timeAdded ?? null }
    if (isRepeated(`${key}:${effect}`)) errors.duplicate(path, shown, 'taints must be unique by key and effect pair')
  }
}

function validateFeatures(errors: FieldErrors, features: readonly string[]): void {
  const form = "must start with an UpperCamelCase segment, with subsequent segments separated by '/' (e.g., MyFeature or MyFeature/mySubFeature), "
    + 'and contain only alphanumeric characters and slashes'
  for (const [at, feature] of features.entries()) {
    const path = `status.declaredFeatures[${at}]`
    const before = features[at - 1]
    if (feature === before) errors.duplicate(path, feature)
    if (before !== undefined && feature < before) errors.invalid(path, feature, 'list must be sorted alphabetically')
    const refuse = (why: string): void => errors.invalid(path, feature, `invalid feature name ${JSON.stringify(feature)}: ${why}`)
    if (feature.length > featureNameMost) refuse(`must be no more than ${featureNameMost} characters`)
    else if (!featureName.test(feature)) refuse(form)
  }
}

function validateStatus(errors: FieldErrors, status: JsonOf<NodeStatus>): void {
  for (const field of ['capacity', 'allocatable'] as const) {
    for (const [resource, amount] of Object.entries(objectIn(status, field))) validateAmount(errors, `status.${field}.${resource}`, resource, String(amount))
  }
  validateFeatures(errors, stringsIn(status, 'declaredFeatures'))
}

function validateRanges(errors: FieldErrors, ranges: readonly string[]): void {
  for (const [at, range] of ranges.entries()) validateCidr(errors, `spec.podCIDRs[${at}]`, range)
  const families = new Set(ranges.flatMap((range) => lenientNetwork(range)?.network ?? []).map(familyOf))
  if (ranges.length > 1 && families.size < ranges.length) errors.invalid('spec.podCIDRs', ranges, 'may specify no more than one CIDR for each IP family')
}

function validateUpdate(errors: FieldErrors, node: JsonOf<Node>, old: JsonOf<Node>): void {
  const isRepeated = repetitions()
  for (const [at, address] of objectsIn(node, 'status', 'addresses').entries()) {
    const shown = { Type: stringIn(address, 'type'), Address: stringIn(address, 'address') }
    if (isRepeated(JSON.stringify(shown))) errors.duplicate(`status.addresses[${at}]`, shown)
  }
  const before = stringsIn(old, 'spec', 'podCIDRs').join()
  if (before !== '' && before !== stringsIn(node, 'spec', 'podCIDRs').join()) errors.forbidden('spec.podCIDRs', 'node updates may not change podCIDR except from "" to valid')
  const provider = stringIn(old, 'spec', 'providerID')
  if (provider !== '' && provider !== stringIn(node, 'spec', 'providerID')) errors.forbidden('spec.providerID', 'node updates may not change providerID except from "" to valid')
  if (stringIn(node, 'spec', 'externalID') !== stringIn(old, 'spec', 'externalID')) errors.forbidden('spec.externalID', 'may not be updated')
}

function validate(errors: FieldErrors, node: JsonOf<Node>, old: JsonOf<Node> | undefined): void {
  validateTaints(errors, objectsIn(node, 'spec', 'taints'))
  validateStatus(errors, objectIn(node, 'status'))
  validateRanges(errors, stringsIn(node, 'spec', 'podCIDRs'))
  if (old !== undefined) validateUpdate(errors, node, old)
}

function warnings(node: JsonOf<Node>): readonly string[] {
  const texts = stringsIn(node, 'spec', 'podCIDRs').flatMap((range, at) => cidrWarnings(`spec.podCIDRs[${at}]`, range))
  if (stringIn(node, 'spec', 'externalID') !== '') texts.unshift('spec.externalID: this field is deprecated, and is unused by Kubernetes')
  if (has(node, 'metadata', 'labels', excludedLabel)) texts.push(noEffect(`label ${excludedLabel}`, 'any node may answer for an address'))
  return texts
}

/** The first range of the Pod network that no Node has, and the IPv6 range that follows from it. */
function allocate(node: JsonOf<Node>, taken: (key: string) => boolean, podNetwork: string): JsonObject {
  if (stringIn(node, 'spec', 'podCIDR') !== '') return node
  const { first, count } = ipv4Range(podNetwork)
  const step = 2 ** (32 - nodeRangeBits)
  for (let offset = 0; offset < count; offset += step) {
    const range = `${ipv4Text(first + offset)}/${nodeRangeBits}`
    if (!taken(`podcidrs/${range}`)) return withFields(node, { spec: { ...objectIn(node, 'spec'), podCIDR: range, podCIDRs: [range, podRangeIpv6(range) ?? []].flat() } })
  }
  throw allocationExhausted.make({ range: podNetwork })
}

function statusCell(node: JsonOf<Node>): string {
  const ready = objectsIn(node, 'status', 'conditions').find((condition) => stringIn(condition, 'type') === 'Ready')
  const words = [ready === undefined ? 'Unknown' : stringIn(ready, 'status') === 'True' ? 'Ready' : 'NotReady']
  if (isTrue(node, 'spec', 'unschedulable')) words.push('SchedulingDisabled')
  return words.join(',')
}

function rolesCell(node: JsonOf<Node>): string {
  const roles = new Set<string>()
  for (const [label, value] of Object.entries(objectIn(node, 'metadata', 'labels'))) {
    if (label.startsWith(rolePrefix) && label.length > rolePrefix.length) roles.add(label.slice(rolePrefix.length))
    if (label === 'kubernetes.io/role' && value !== '') roles.add(String(value))
  }
  return orNone([...roles].sort().join(','))
}

function addressCell(node: JsonOf<Node>, type: string): string {
  const address = objectsIn(node, 'status', 'addresses').find((candidate) => stringIn(candidate, 'type') === type)
  return address === undefined ? '<none>' : stringIn(address, 'address')
}

function cells(node: JsonOf<Node>, nowMs: number): readonly Json[] {
  const info = (field: keyof NodeSystemInfo): string => stringIn(node, 'status', 'nodeInfo', field)
  const known = (field: keyof NodeSystemInfo): string => info(field) || '<unknown>'
  return [
    name(node), statusCell(node), rolesCell(node), age(node, nowMs), info('kubeletVersion'), addressCell(node, 'InternalIP'), addressCell(node, 'ExternalIP'),
    known('osImage'), known('kernelVersion'), known('containerRuntimeVersion'),
  ]
}

export const nodes = defineKind({
  key: '/v1/nodes',
  definition: 'io.k8s.api.core.v1.Node',
  subresources: ['status'],
  hasNamespaceLabel: false,
  createsStatus: true,
  defaults,
  prepare,
  validate,
  warnings,
  allocate: (object, old, taken, context) => (old === undefined ? allocate(object, taken, rangesOf(context).pods) : object),
  allocations: (object) => stringsIn(object, 'spec', 'podCIDRs').map((range) => ({ key: `podcidrs/${range}` })),
  cells,
  selectable: (object) => ({ 'spec.unschedulable': String(isTrue(object, 'spec', 'unschedulable')) }),
})
