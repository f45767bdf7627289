// Writes the status of the cluster's own GatewayClasses and Gateways, and of the ListenerSets, routes and policies that
// concern them. All is decided at once, since Gateways share ports and routes share Gateways; so there is one key. It
// serves no request: that is every peer's network.
import { Gathering } from '../../../base/gathering.ts'
import type { WorkResult } from '../../../base/work-queue.ts'
import { ApiError } from '../../../client/errors.ts'
import { GatewayObjects } from '../../client/gateway-objects.ts'
import { together } from '../../../client/informer.ts'
import { Lookups } from '../../../client/lookups.ts'
import { keyOf } from '../../../client/object-cache.ts'
import { ingressClasses, ingresses, nodes, secrets, services } from '../../../client/resource-types.ts'
import { gatewayClasses } from '../../client/resource-types.ts'
import { hasOwnController } from '../../model/gateway/names.ts'
import type { GatewayClass } from '../../model/gateway/types.ts'
import { readyAddresses } from '../../../objects/node-address.ts'
import { sameJson } from '../../../objects/pods/fnv.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../../../controllers/controller.ts'
import { classStatus } from './class-plan.ts'
import { writeStatus } from './write-status.ts'

const everything = 'everything'

/** The controller of the status of Gateway API. */
export function gatewayController(deps: ControllerDeps): Controller {
  const { client, informers, clock } = deps
  const objects = new GatewayObjects(informers)
  const [usedServices, usedSecrets] = [
    new Lookups(informers.of(services).cache),
    new Lookups(informers.of(secrets).cache),
  ]
  const [ingressInformer, classInformer, nodeInformer] = [
    informers.of(ingresses),
    informers.of(ingressClasses),
    informers.of(nodes),
  ]

  const writeClass = async (own: GatewayClass): Promise<void> => {
    const status = classStatus(own, clock.wallMs())
    await writeStatus(client, informers.of(gatewayClasses), own, status).catch((error: unknown) => {
      if (!(error instanceof ApiError) || error.reason !== 'Invalid') throw error
      // Experimental definitions before release 1.2 have another form of the features.
      return writeStatus(client, informers.of(gatewayClasses), own, { conditions: status.conditions })
    })
  }

  const reconcile = async (): Promise<WorkResult> => {
    if (!objects.hasSynced) return settled
    usedServices.forget()
    usedSecrets.forget()
    const snapshot = objects.snapshot()
    const { further } = objects
    for (const one of snapshot.gatewayClasses.filter(({ spec }) => hasOwnController(spec))) {
      await writeClass(one)
    }
    if (further === undefined && snapshot.httpRoutes.length === 0) return settled
    // Loaded where there are Gateways, and not with every daemon.
    const { writeAll } = await import('./write-all.ts')
    return writeAll(deps, further, {
      ...snapshot,
      ingresses: ingressInformer.cache.list(),
      ingressClasses: classInformer.cache.list(),
      service: usedServices.get,
      secret: usedSecrets.get,
      nodePorts: deps.ranges?.nodePorts,
      peers: readyAddresses(nodeInformer.cache.list()),
    })
  }

  const watch = (sink: KeySink): (() => void) => {
    const { changed: all, cancel } = new Gathering(
      clock,
      () => objects.routeCount + ingressInformer.cache.size,
      () => sink.add(everything),
    )
    // Most clusters have no Gateway.
    const ifUsed = (): void => {
      if (objects.further !== undefined) all()
    }
    return together(
      cancel,
      objects.follow({ changed: all, statusChanged: all }),
      ingressInformer.onChange(ifUsed),
      classInformer.onChange(ifUsed),
      informers.of(services).onChange(({ object }) => {
        if (usedServices.concern(keyOf(object))) all()
      }),
      informers.of(secrets).onChange(({ object }) => {
        if (usedSecrets.concern(keyOf(object))) all()
      }),
      nodeInformer.onChange(({ kind, object, previous }) => {
        if (
          kind === 'deleted' ||
          !sameJson(readyAddresses([object]), previous === undefined ? [] : readyAddresses([previous]))
        )
          ifUsed()
      }),
    )
  }
  return { name: 'gateway', watch, reconcile }
}
