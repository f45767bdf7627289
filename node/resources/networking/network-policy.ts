// Network policies: who may talk to Pods, and to whom they may. Defaults, validation and columns only; the rules are those of every
// peer's network (node/network/policy). Source: Kubernetes API reference, NetworkPolicy v1; messages as recorded.
import { has, listIn, mapField, mapItems, numberIn, objectIn, objectsIn, stringIn, stringsIn, valueIn, withDefaults, withFields } from '../../objects/access.ts'
import { addressRange } from '../../objects/address-ranges.ts'
import type { IPBlock, NetworkPolicy, NetworkPolicyEgressRule, NetworkPolicyIngressRule, NetworkPolicyPeer, NetworkPolicyPort } from '../../objects/generated/networking-v1.ts'
import { familyOf } from '../../objects/services/ip-families.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { portName, portNumber } from '../../objects/names.ts'
import { cidrWarnings, lenientNetwork, validateCidr } from '../address-checks.ts'
import { age, name, selectorCell } from '../cells.ts'
import { checkWord } from '../field-checks.ts'
import type { FieldErrors } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import { validateLabelSelector } from '../label-selectors.ts'

type Policy = JsonOf<NetworkPolicy>
type Rule = JsonOf<NetworkPolicyIngressRule & NetworkPolicyEgressRule>

const directions = ['Ingress', 'Egress']

function defaults(policy: Policy): JsonObject {
  const withProtocol = (rule: JsonOf<Pick<NetworkPolicyIngressRule, 'ports'>>): JsonObject => mapItems(rule, 'ports', (port) => withDefaults(port, { protocol: 'TCP' }))
  return mapField(policy, 'spec', (given) => {
    const spec = mapItems(mapItems(given, 'ingress', withProtocol), 'egress', withProtocol)
    if (listIn(spec, 'policyTypes').length > 0) return spec
    return withFields(spec, { policyTypes: listIn(spec, 'egress').length > 0 ? directions : ['Ingress'] })
  })
}

/** The rules of both directions, each with its path and the name of its list of peers. */
function rulesOf(policy: Policy | undefined): readonly { readonly rule: Rule; readonly path: string; readonly peers: 'from' | 'to' }[] {
  return ([['ingress', 'from'], ['egress', 'to']] as const).flatMap(([field, peers]) => {
    const rules: readonly Rule[] = objectsIn(policy, 'spec', field)
    return rules.map((rule, at) => ({ rule, path: `spec.${field}[${at}]`, peers }))
  })
}

/** Every network that the policy names, by its path. */
function networksOf(policy: Policy | undefined): readonly (readonly [string, string])[] {
  return rulesOf(policy).flatMap(({ rule, path, peers }) => objectsIn(rule, peers).flatMap((peer, at) => {
    const block = `${path}.${peers}[${at}].ipBlock`
    const exceptions = stringsIn(peer, 'ipBlock', 'except').map((text, index) => [`${block}.except[${index}]`, text] as const)
    return has(peer, 'ipBlock') ? [[`${block}.cidr`, stringIn(peer, 'ipBlock', 'cidr')] as const, ...exceptions] : []
  }))
}

function validatePort(errors: FieldErrors, port: JsonOf<NetworkPolicyPort>, path: string): void {
  const wanted = valueIn(port, 'port')
  const end = numberIn(port, 'endPort')
  checkWord(errors, `${path}.protocol`, port.protocol, ['TCP', 'UDP', 'SCTP'])
  if (typeof wanted !== 'number') {
    if (end !== undefined) errors.invalid(`${path}.endPort`, end, `may not be specified when \`port\` is ${wanted === undefined ? 'not specified' : 'non-numeric'}`)
    if (typeof wanted === 'string') errors.each(`${path}.port`, wanted, portName(wanted))
    return
  }
  errors.each(`${path}.port`, wanted, portNumber(wanted))
  if (end === undefined) return
  if (end < wanted) errors.invalid(`${path}.endPort`, wanted, 'must be greater than or equal to `port`')
  errors.each(`${path}.endPort`, end, portNumber(end))
}

/** Whether a network is a part of another one, and not all of it. The numbers of IPv4 lie among those of IPv6. */
function isWithin(part: string, whole: string): boolean {
  const [inner, outer] = [addressRange(part), addressRange(whole)]
  if (inner === undefined || outer === undefined || part === whole || familyOf(part) !== familyOf(whole)) return false
  return outer.first <= inner.first && inner.last <= outer.last
}

function validateBlock(errors: FieldErrors, block: JsonOf<IPBlock>, path: string, known: readonly string[]): void {
  const cidr = stringIn(block, 'cidr')
  if (cidr === '') return errors.required(`${path}.cidr`)
  validateCidr(errors, `${path}.cidr`, cidr, known)
  const whole = lenientNetwork(cidr)?.network
  if (whole === undefined) return
  for (const [at, text] of stringsIn(block, 'except').entries()) {
    validateCidr(errors, `${path}.except[${at}]`, text, known)
    const part = lenientNetwork(text)?.network
    if (part !== undefined && !isWithin(part, whole)) errors.invalid(`${path}.except[${at}]`, text, 'must be a strict subset of `cidr`')
  }
}

function validatePeer(errors: FieldErrors, peer: JsonOf<NetworkPolicyPeer>, path: string, known: readonly string[]): void {
  const selectors = (['podSelector', 'namespaceSelector'] as const).filter((field) => has(peer, field))
  for (const field of selectors) validateLabelSelector(errors, objectIn(peer, field), `${path}.${field}`)
  if (!has(peer, 'ipBlock')) {
    if (selectors.length === 0) errors.required(path, 'must specify a peer')
    return
  }
  validateBlock(errors, objectIn(peer, 'ipBlock'), `${path}.ipBlock`, known)
  if (selectors.length > 0) errors.forbidden(path, 'may not specify both ipBlock and another peer')
}

function validate(errors: FieldErrors, policy: Policy, old: Policy | undefined): void {
  validateLabelSelector(errors, objectIn(policy, 'spec', 'podSelector'), 'spec.podSelector')
  // Rules may have moved, so a network that was there may stand anywhere.
  const known = networksOf(old).map(([, text]) => text)
  for (const { rule, path, peers } of rulesOf(policy)) {
    for (const [at, port] of objectsIn(rule, 'ports').entries()) validatePort(errors, port, `${path}.ports[${at}]`)
    for (const [at, peer] of objectsIn(rule, peers).entries()) validatePeer(errors, peer, `${path}.${peers}[${at}]`, known)
  }
  const types = stringsIn(policy, 'spec', 'policyTypes')
  if (types.length > directions.length) return errors.invalid('spec.policyTypes', types, 'may not specify more than two policyTypes')
  for (const [at, type] of types.entries()) checkWord(errors, `spec.policyTypes[${at}]`, type, directions)
}

export const networkPolicies = defineKind({
  key: 'networking.k8s.io/v1/networkpolicies',
  definition: 'io.k8s.api.networking.v1.NetworkPolicy',
  hasGeneration: true, defaults, validate,
  warnings: (policy) => networksOf(policy).flatMap(([path, text]) => cidrWarnings(path, text)),
  cells: (policy, nowMs) => [name(policy), selectorCell(valueIn(policy, 'spec', 'podSelector')), age(policy, nowMs)],
})
