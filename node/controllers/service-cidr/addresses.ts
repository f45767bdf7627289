// Keeps an IPAddress for each cluster address of a Service. They show who has which; that no two Services have the same
// is decided when they are written (resources/networking/allocation.ts). Keys are addresses; see plan.ts.
import { ifAlreadyExists } from '../../client/errors.ts'
import { together } from '../../client/informer.ts'
import {
  ipAddresses as addressType,
  serviceCidrs as cidrType,
  services as serviceType,
} from '../../client/resource-types.ts'
import { plainAddress } from '../../objects/address-ranges.ts'
import type { Service } from '../../objects/generated/core-v1.ts'
import { ownServiceCidr } from '../../objects/services/service-ranges.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { deleteObject } from '../writing.ts'
import { planAddress } from './plan.ts'

const addressIndex = 'address'

/** The Service's cluster addresses, in the form in which IPAddresses are named. */
export const clusterAddressesOf = (service: Service | undefined): readonly string[] =>
  (service?.spec?.clusterIPs ?? []).flatMap((text) => plainAddress(text) ?? [])

/** The controller of IPAddresses. */
export function ipAddressController({ client, informers }: ControllerDeps): Controller {
  const addresses = informers.of(addressType)
  const cidrs = informers.of(cidrType)
  const services = informers.of(serviceType)
  services.addIndex(addressIndex, clusterAddressesOf)

  const watch = (sink: KeySink): (() => void) => {
    const addOf = (service: Service | undefined): void =>
      clusterAddressesOf(service).forEach((address) => sink.add(address))
    return together(
      addresses.onChange(({ object }) => sink.add(object.metadata.name ?? '')),
      services.onChange(({ object, previous }) => [object, previous].forEach(addOf)),
      cidrs.onChange(({ kind, object }) => {
        if (kind === 'added' && object.metadata.name === ownServiceCidr) services.cache.list().forEach(addOf)
      }),
    )
  }

  return {
    name: 'ip-address',
    watch,
    reconcile: async (address) => {
      // Until that one is there, versions are mixed and neither kind is served.
      if (cidrs.cache.get(ownServiceCidr) === undefined) return settled
      const step = planAddress(address, services.cache.byIndex(addressIndex, address)[0], addresses.cache.get(address))
      if (step?.kind === 'delete') await deleteObject(client, addresses, step.object)
      if (step?.kind === 'create')
        await client
          .resource(addressType)
          .create(step.object)
          .then((made) => addresses.assume(made), ifAlreadyExists(undefined))
      return settled
    },
  }
}
