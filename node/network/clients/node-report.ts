// What a node tells the others in its Node, so that they can preserve client addresses and know its LAN.
import type { NodeStatus } from '../../objects/generated/core-v1.ts'
import { addressesAnnotation } from '../../objects/services/allowed-clients.ts'
import { interfacesNow } from '../../platform/kernel/interfaces.ts'
import { hasDevice } from './device.ts'
import { clientsFeature } from './rules.ts'

/** Further addresses are left out, and their networks do not count as the node's LAN. */
const maxAddresses = 64

const containerDevices = /^(shoal[0.]|docker\d|br-[\da-f]{12}$)/

/** The annotation with this node's addresses. */
export function addressAnnotations(): Readonly<Record<string, string>> {
  const addresses = Object.entries(interfacesNow())
    .flatMap(([device, list = []]) => (containerDevices.test(device) ? [] : list))
    .filter(({ internal, scopeid = 0 }) => !internal && scopeid === 0)
    .flatMap(({ cidr }) => cidr ?? [])
  return { [addressesAnnotation]: addresses.slice(0, maxAddresses).toSorted().join() }
}

/** Declares the feature while the device is there. Unlike an annotation, an older version removes it. */
export function withClientsFeature(status: NodeStatus): NodeStatus {
  if (!hasDevice()) return status
  return { ...status, declaredFeatures: [...(status.declaredFeatures ?? []), clientsFeature].toSorted() }
}
