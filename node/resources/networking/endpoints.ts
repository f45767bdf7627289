// Endpoints: the addresses behind a Service, in the form that older clients read. EndpointSlices are what Shoal uses itself.
import { mapItems, numberIn, objectsIn, stringIn, withTexts } from '../../objects/access.ts'
import { dnsLabel, dnsSubdomain, portNumber, qualifiedName } from '../../objects/names.ts'
import { ipWarnings, validateIp } from '../address-checks.ts'
import { age, name, orNone } from '../cells.ts'
import { checkIfSet, checkUnlessEmpty } from '../field-checks.ts'
import { defineKind } from '../kind.ts'
import { protocols, shortList, validatePortName, validateReachable } from './endpoint-checks.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { EndpointAddress, EndpointPort, Endpoints, EndpointSubset } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { ResourceDefinition } from '../types.ts'

/** The addresses of a subset, ready or not, each with its path. */
function addressesOf(subset: JsonOf<EndpointSubset>, path: string): readonly (readonly [string, JsonOf<EndpointAddress>])[] {
  return (['addresses', 'notReadyAddresses'] as const).flatMap((list) => objectsIn(subset, list).map((address, at) => [`${path}.${list}[${at}]`, address] as const))
}

function validateAddress(errors: FieldErrors, address: JsonOf<EndpointAddress>, path: string): void {
  validateIp(errors, `${path}.ip`, stringIn(address, 'ip'))
  checkUnlessEmpty(errors, `${path}.hostname`, stringIn(address, 'hostname'), dnsLabel)
  checkIfSet(errors, `${path}.nodeName`, address.nodeName, dnsSubdomain)
  validateReachable(errors, `${path}.ip`, stringIn(address, 'ip'))
}

function validatePort(errors: FieldErrors, port: JsonOf<EndpointPort>, hasOthers: boolean, path: string): void {
  validatePortName(errors, `${path}.name`, stringIn(port, 'name'), hasOthers)
  const number = numberIn(port, 'port') ?? 0
  errors.each(`${path}.port`, number, portNumber(number))
  errors.oneOf(`${path}.protocol`, stringIn(port, 'protocol'), protocols)
  checkIfSet(errors, `${path}.appProtocol`, port.appProtocol, qualifiedName)
}

function validate(errors: FieldErrors, object: JsonOf<Endpoints>): void {
  for (const [at, subset] of objectsIn(object, 'subsets').entries()) {
    const path = `subsets[${at}]`
    const addresses = addressesOf(subset, path)
    if (addresses.length === 0) errors.required(path, 'must specify `addresses` or `notReadyAddresses`')
    for (const [own, address] of addresses) validateAddress(errors, address, own)
    const ports = objectsIn(subset, 'ports')
    for (const [index, port] of ports.entries()) validatePort(errors, port, ports.length > 1, `${path}.ports[${index}]`)
  }
}

function warnings(object: JsonOf<Endpoints>): readonly string[] {
  const addresses = objectsIn(object, 'subsets').flatMap((subset, at) => addressesOf(subset, `subsets[${at}]`))
  return addresses.flatMap(([path, address]) => ipWarnings(`${path}.ip`, stringIn(address, 'ip')))
}

function endpointsCell(object: JsonOf<Endpoints>): string {
  const texts: string[] = []
  for (const subset of objectsIn(object, 'subsets')) {
    const ports = objectsIn(subset, 'ports')
    const addresses = objectsIn(subset, 'addresses').map((address) => stringIn(address, 'ip'))
    if (ports.length === 0) texts.push(...addresses)
    for (const port of ports) texts.push(...addresses.map((ip) => `${ip.includes(':') ? `[${ip}]` : ip}:${numberIn(port, 'port') ?? 0}`))
  }
  return orNone(shortList(texts))
}

export const endpoints: ResourceDefinition = {
  ...defineKind({
    key: '/v1/endpoints',
    definition: 'io.k8s.api.core.v1.Endpoints',
    createsOnUpdate: true,
    defaults: (object) => mapItems(object, 'subsets', (subset) => mapItems(subset, 'ports', (port) => withTexts(port, { protocol: 'TCP' }))),
    validate,
    warnings,
    cells: (object, nowMs) => [name(object), endpointsCell(object), age(object, nowMs)],
  }),
  deprecation: 'v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice',
}
