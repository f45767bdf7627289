// Writes down which peer answers for a Service's load balancer address, so that the address stays with it while it can. The
// peers themselves decide who answers, and do not wait for this; it follows what is agreed about endpoints, never what seems.
import type { WorkResult } from '../../base/work-queue.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { together } from '../../client/informer.ts'
import { keyOf } from '../../client/object-cache.ts'
import { endpointSlices as sliceType, nodes as nodeType, services as serviceType } from '../../client/resource-types.ts'
import { servicesByAddress } from '../../client/services-by-address.ts'
import { slicesByService } from '../../client/slices-by-service.ts'
import type { Service } from '../../objects/generated/core-v1.ts'
import { guestsIn } from '../../objects/guest-nodes.ts'
import { nodesByAddress, strangersTo } from '../../objects/node-address.ts'
import { isExcludedNode } from '../../objects/nodes/health.ts'
import { byPrecedence } from '../../objects/services/address-sharing.ts'
import {
  announcedBy, announcedByAnnotation, announcerOf, servingNodes, servingShared,
} from '../../objects/services/announcer.ts'
import { serviceKeys } from '../../objects/services/endpoints.ts'
import { ownAddressesOf } from '../../objects/services/load-balancer.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'

/** The controller of the annotation `shoal.dev/announced-by`. Keys are Services. */
export function announcerController(deps: ControllerDeps): Controller {
  const services = deps.informers.of(serviceType)
  const slices = deps.informers.of(sliceType)
  const nodes = deps.informers.of(nodeType)
  const slicesOf = slicesByService(deps.informers)
  const holdersOf = servicesByAddress(deps.informers)
  const client = deps.client.resource(serviceType)
  const events = deps.events('load-balancer')

  /** Who answers and for what; nobody for a Service without an address from here. */
  const answering = (service: Service): readonly { readonly name: string; readonly address: string }[] => {
    return ownAddressesOf(service).flatMap((address) => {
      const known = nodes.cache.list()
      const excluded = known.filter(isExcludedNode).map(({ metadata }) => metadata.name ?? '')
      const unable = new Set([...guestsIn(known), ...strangersTo(address, known), ...excluded])
      const holders = holdersOf(address).toSorted(byPrecedence)
      const serving = servingShared(holders, (one) =>
        servingNodes(address, slicesOf(keyOf(one)), nodesByAddress(known), unable))
      const name = announcerOf(holders[0] ?? service, address, serving)
      return name === undefined ? [] : [{ name, address }]
    })
  }

  const reconcile = async (key: string): Promise<WorkResult> => {
    const service = services.cache.get(key)
    if (service === undefined || service.metadata.deletionTimestamp !== undefined) return settled
    const { name = '', namespace, uid, annotations } = service.metadata
    const now = answering(service)
    // Who answers while nobody has an endpoint is not worth to be kept, and neither is it worth to be forgotten.
    if (now.length === 0) return settled
    const before = annotations?.[announcedByAnnotation] ?? ''
    const said = now.map(({ name: peer, address }) => announcedBy(peer, address))
    if (before === said.join()) return settled
    services.assume(await client.patch(name, namespace, { metadata: { uid, annotations: { [announcedByAnnotation]: said.join() } } }))
    for (const [at, { name: peer, address }] of now.entries()) {
      if (!before.split(',').includes(said[at] ?? '')) events.event(referenceTo(serviceType, service), 'Normal', 'AddressAnnounced', `The node ${peer} answers for ${address}.`)
    }
    return settled
  }

  /** Services of one address all name the same peer, so that it stays when one of them goes. */
  const addWithSharers = (sink: KeySink, service: Service | undefined): void => {
    const addresses = service === undefined ? [] : ownAddressesOf(service)
    for (const holder of addresses.flatMap(holdersOf)) sink.add(keyOf(holder))
  }

  const watch = (sink: KeySink): (() => void) => together(
    services.onChange(({ object }) => addWithSharers(sink, object)),
    nodes.onChange(({ object, previous = object }) => {
      if (isExcludedNode(object) === isExcludedNode(previous)) return
      for (const service of services.cache.list()) addWithSharers(sink, service)
    }),
    slices.onChange(({ object }) => {
      for (const key of serviceKeys(object)) addWithSharers(sink, services.cache.get(key))
    }),
  )
  return { name: 'load-balancer-announcer', watch, reconcile }
}
