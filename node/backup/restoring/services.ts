// A Service of a backup in a cluster that has other ranges: it keeps the addresses and node ports that lie within them,
// and gives up the others. Pure; who writes the Service fills the gaps.
import type { ObjectRanges } from '../../base/cluster-network.ts'
import {
  mapField,
  mapItems,
  numberIn,
  objectIn,
  objectsIn,
  stringIn,
  stringsIn,
  withFields,
} from '../../objects/access.ts'
import { addressNumber, addressRange } from '../../objects/address-ranges.ts'
import type { JsonObject } from '../../objects/json.ts'
import { familyOf } from '../../objects/services/ip-families.ts'

export interface FittedService {
  readonly object: JsonObject
  /** What it had outside the ranges, in words: `address 10.96.3.4`, `node port 30080`. */
  readonly lost: readonly string[]
}

/** The range of IPv6 is the same in every cluster. The first and the last address of a range are no Service's. */
function isAddressOutside(address: string, { services }: ObjectRanges): boolean {
  const number = addressNumber(address)
  const range = addressRange(services)
  if (number === undefined || range === undefined || familyOf(address) !== 'IPv4') return false
  return number <= range.first || number >= range.last
}

function isPortOutside(port: number | undefined, { nodePorts }: ObjectRanges): boolean {
  if (port === undefined || port === 0) return false
  return port < nodePorts.first || port > nodePorts.last
}

/** An empty text asks for a free address, and keeps the place of its family in the list. */
function withoutAddresses(spec: JsonObject, lost: readonly string[]): JsonObject {
  if (lost.length === 0) return spec
  const clusterIPs = stringsIn(spec, 'clusterIPs').map((address) => (lost.includes(address) ? '' : address))
  return withFields(spec, { clusterIP: clusterIPs[0], clusterIPs })
}

function withPortsOf(present: JsonObject, spec: JsonObject, ranges: ObjectRanges): JsonObject {
  const byName = new Map(
    objectsIn(present, 'ports').map((port) => [stringIn(port, 'name'), numberIn(port, 'nodePort')]),
  )
  const fitted = mapItems(spec, 'ports', (port) => {
    const isOutside = isPortOutside(numberIn(port, 'nodePort'), ranges)
    return isOutside ? withFields(port, { nodePort: byName.get(stringIn(port, 'name')) }) : port
  })
  if (!isPortOutside(numberIn(spec, 'healthCheckNodePort'), ranges)) return fitted
  return withFields(fitted, { healthCheckNodePort: numberIn(present, 'healthCheckNodePort') })
}

/**
 * The Service without what lies outside. If it is there `now`, it takes the node ports of that one, so that restoring
 * again changes nothing.
 */
export function fitService(before: JsonObject, now: JsonObject | undefined, ranges: ObjectRanges): FittedService {
  const spec = objectIn(before, 'spec')
  const nodePorts = objectsIn(spec, 'ports').map((port) => numberIn(port, 'nodePort'))
  const allPorts = new Set([...nodePorts, numberIn(spec, 'healthCheckNodePort')])
  const ports = [...allPorts].filter((port) => isPortOutside(port, ranges))
  const addresses = stringsIn(spec, 'clusterIPs').filter((address) => isAddressOutside(address, ranges))
  const lost = [...addresses.map((address) => `address ${address}`), ...ports.map((port) => `node port ${port}`)]
  if (lost.length === 0) return { object: before, lost }
  const fitted = withPortsOf(objectIn(now, 'spec'), withoutAddresses(spec, addresses), ranges)
  return { object: mapField(before, 'spec', () => fitted), lost }
}
