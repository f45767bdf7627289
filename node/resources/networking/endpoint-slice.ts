// Endpoint slices: parts of the addresses behind a Service, with what is known of each. The proxy and the name server of
// every peer follow them.
import { isEqual, mapField, mapItems, numberIn, objectIn, objectsIn, stringIn, stringsIn, withDefaults, withFields } from '../../objects/access.ts'
import { dnsLabel, dnsSubdomain, labelValueErrors, qualifiedName } from '../../objects/names.ts'
import { familyOf } from '../../objects/services/ip-families.ts'
import { canonicalIpErrors, ipErrors } from '../address-checks.ts'
import { age, name } from '../cells.ts'
import { checkIfSet, checkUnlessEmpty, checkWord, repetitions, type TextRule } from '../field-checks.ts'
import { defineKind } from '../kind.ts'
import { endpointAddressesMost, endpointHintsMost, sliceEndpointsMost, slicePortsMost } from '../limits.ts'
import { protocols, shortList, validateReachable } from './endpoint-checks.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { Endpoint, EndpointPort, EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

type Slice = JsonOf<EndpointSlice>

const addressTypes: readonly string[] = ['FQDN', 'IPv4', 'IPv6']
const hintRules: readonly (readonly ['forZones' | 'forNodes', TextRule])[] = [['forZones', labelValueErrors], ['forNodes', dnsSubdomain]]

/** This version of the API cannot write `deprecatedTopology`. Labels say whose slice it is, so a change of them is a new generation. */
function prepare(given: Slice, old: Slice | undefined): JsonObject {
  const slice = mapItems(given, 'endpoints', (endpoint) => withFields(endpoint, { deprecatedTopology: undefined }))
  if (old === undefined || isEqual(objectIn(slice, 'metadata', 'labels'), objectIn(old, 'metadata', 'labels'))) return slice
  return mapField(slice, 'metadata', (metadata) => withFields(metadata, { generation: (numberIn(old, 'metadata', 'generation') ?? 0) + 1 }))
}

function validateDomainName(errors: FieldErrors, path: string, text: string): void {
  if (text === '') return errors.required(path)
  const domain = text.replace(/\.$/, '')
  const labels = domain.split('.')
  const tooLong = labels.find((label) => dnsLabel(label).length > 0)
  if (dnsSubdomain(domain).length > 0) errors.invalid(path, domain, dnsSubdomain(domain).join())
  else if (labels.length < 2) errors.invalid(path, domain, 'should be a domain with at least two segments separated by dots')
  else if (tooLong !== undefined) errors.invalid(path, tooLong, dnsLabel(tooLong).join())
}

function validateAddresses(errors: FieldErrors, type: string, addresses: readonly string[], path: string): void {
  if (addresses.length === 0) errors.required(path, 'must contain at least 1 address')
  if (addresses.length > endpointAddressesMost) errors.tooMany(path, addresses.length, endpointAddressesMost)
  for (const [at, address] of addresses.entries()) {
    if (type === 'FQDN') validateDomainName(errors, `${path}[${at}]`, address)
    if (type !== 'IPv4' && type !== 'IPv6') continue
    const wrong = type === 'IPv4' ? ipErrors(address) : canonicalIpErrors(address)
    errors.each(`${path}[${at}]`, address, wrong)
    if (wrong.length > 0) continue
    if (familyOf(address) !== type) errors.invalid(path, address, `must be an ${type} address`)
    validateReachable(errors, `${path}[${at}]`, address)
  }
}

function validateHints(errors: FieldErrors, endpoint: JsonOf<Endpoint>, path: string): void {
  for (const [field, rule] of hintRules) {
    const names = objectsIn(endpoint, 'hints', field).map((hint) => stringIn(hint, 'name'))
    if (names.length > endpointHintsMost) return errors.tooMany(`${path}.${field}`, names.length, endpointHintsMost)
    const isRepeated = repetitions()
    for (const [at, own] of names.entries()) {
      if (isRepeated(own)) errors.duplicate(`${path}.${field}[${at}].name`, own)
      errors.each(`${path}.${field}[${at}].name`, own, rule(own))
    }
  }
}

function validateEndpoints(errors: FieldErrors, type: string, list: readonly JsonOf<Endpoint>[]): void {
  if (list.length > sliceEndpointsMost) return errors.tooMany('endpoints', list.length, sliceEndpointsMost)
  for (const [at, endpoint] of list.entries()) {
    const path = `endpoints[${at}]`
    validateAddresses(errors, type, stringsIn(endpoint, 'addresses'), `${path}.addresses`)
    checkIfSet(errors, `${path}.nodeName`, endpoint.nodeName, dnsSubdomain)
    checkIfSet(errors, `${path}.hostname`, endpoint.hostname, dnsLabel)
    if (endpoint.hints !== undefined) validateHints(errors, endpoint, `${path}.hints`)
  }
}

function validatePorts(errors: FieldErrors, ports: readonly JsonOf<EndpointPort>[]): void {
  if (ports.length > slicePortsMost) return errors.tooMany('ports', ports.length, slicePortsMost)
  const isRepeated = repetitions()
  for (const [at, port] of ports.entries()) {
    const own = stringIn(port, 'name')
    checkUnlessEmpty(errors, `ports[${at}].name`, own, dnsLabel)
    if (isRepeated(own)) errors.duplicate(`ports[${at}].name`, own)
    checkWord(errors, `ports[${at}].protocol`, port.protocol, protocols)
    checkIfSet(errors, `ports[${at}].appProtocol`, port.appProtocol, qualifiedName)
  }
}

function validate(errors: FieldErrors, slice: Slice, old: Slice | undefined): void {
  const type = stringIn(slice, 'addressType')
  errors.oneOf('addressType', type, addressTypes)
  validatePorts(errors, objectsIn(slice, 'ports'))
  if (old === undefined || !isEqual(slice.endpoints, old.endpoints)) validateEndpoints(errors, type, objectsIn(slice, 'endpoints'))
  if (old !== undefined) errors.immutable('addressType', type, stringIn(old, 'addressType'))
}

const orUnset = (texts: readonly string[]): string => (texts.length === 0 ? '<unset>' : shortList(texts))
const portText = (port: JsonOf<EndpointPort>): string => String(numberIn(port, 'port') ?? stringIn(port, 'name'))

export const endpointSlices = defineKind({
  key: 'discovery.k8s.io/v1/endpointslices',
  definition: 'io.k8s.api.discovery.v1.EndpointSlice',
  hasGeneration: true,
  defaults: (object) => mapItems(object, 'ports', (port) => withDefaults(port, { name: '', protocol: 'TCP' })),
  prepare,
  validate,
  warnings: ({ addressType }, old) => (addressType === 'FQDN' && old === undefined ? ['spec.addressType: FQDN endpoints are deprecated'] : []),
  cells: (object, nowMs) => [
    name(object), stringIn(object, 'addressType'), orUnset(objectsIn(object, 'ports').map(portText)),
    orUnset(objectsIn(object, 'endpoints').flatMap((endpoint) => stringsIn(endpoint, 'addresses'))), age(object, nowMs),
  ],
})
