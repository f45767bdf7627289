// Guards the networks of Services. The cluster's own is fixed, so its ServiceCIDR says nothing else and is never
// deleted; a further one is refused if it overlaps addresses that are in use, whose packets its Services would take.
import { isEqual, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { guestLabel } from '../../objects/guest-nodes.ts'
import { networksAnnotation } from '../../objects/node-address.ts'
import {
  obstacleTo,
  type Occupied,
  occupiedByNode,
  occupiedByPool,
  ownServiceCidr,
  ownServiceNetworks,
} from '../../objects/services/service-ranges.ts'
import { forbidden } from '../status.ts'
import type { AdmissionPlugin, AdmissionWorld } from './types.ts'

function occupied(world: AdmissionWorld): readonly Occupied[] {
  const peers = [...world.all('', 'nodes')].filter(
    (node) => stringIn(node, 'metadata', 'labels', guestLabel) !== 'true',
  )
  const ofPeers = peers.map((node) => {
    const addresses = objectsIn(node, 'status', 'addresses').map((one) => stringIn(one, 'address'))
    return occupiedByNode(
      stringIn(node, 'metadata', 'name'),
      stringIn(node, 'metadata', 'annotations', networksAnnotation),
      addresses,
    )
  })
  const pools = [...world.all('shoal.dev', 'addresspools')]
  return [
    ...ofPeers,
    ...pools.map((pool) => occupiedByPool(stringIn(pool, 'metadata', 'name'), stringsIn(pool, 'spec', 'addresses'))),
  ]
}

export const serviceRanges: AdmissionPlugin = {
  name: 'ServiceRanges',
  handles: ({ definition, subresource }) =>
    definition.resource === 'servicecidrs' && definition.group === 'networking.k8s.io' && subresource === '',
  admit: ({ operation, definition, name, object, old }, world) => {
    const cidrs = stringsIn(object, 'spec', 'cidrs')
    if (name === ownServiceCidr) {
      const own = ownServiceNetworks(world.ranges)
      const isAllowed = operation === 'update' || (operation === 'create' && isEqual(cidrs, own))
      if (!isAllowed)
        throw forbidden(
          definition,
          name,
          `it shows the cluster's own networks, ${own.join(' and ')}, which never change; add another ServiceCIDR for more addresses`,
        )
      return object
    }
    if (operation === 'delete') return object
    const known = stringsIn(old, 'spec', 'cidrs')
    for (const cidr of cidrs.filter((one) => !known.includes(one))) {
      const obstacle = obstacleTo(cidr, world.ranges, occupied(world))
      if (obstacle !== undefined)
        throw forbidden(definition, name, `${obstacle}: choose a network that nothing else uses`)
    }
    return object
  },
}
