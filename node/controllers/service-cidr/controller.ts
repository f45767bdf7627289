// Keeps the ServiceCIDR of the cluster's own networks, says of each ServiceCIDR whether it gives out addresses, and
// keeps one that is deleted while Services need it. Keys are names of ServiceCIDRs; see plan.ts.
import { timestamp } from '../../base/clock.ts'
import { earlierNetwork } from '../../base/cluster-network.ts'
import type { WorkResult } from '../../base/work-queue.ts'
import { isAlreadyExists, isNotFound } from '../../client/errors.ts'
import { together } from '../../client/informer.ts'
import {
  addressPools as poolType,
  nodes as nodeType,
  serviceCidrs as cidrType,
  services as serviceType,
} from '../../client/resource-types.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import type { ServiceCIDR } from '../../objects/generated/networking-v1.ts'
import { withoutGuests } from '../../objects/guest-nodes.ts'
import { networksAnnotation } from '../../objects/node-address.ts'
import {
  obstacleTo,
  type Occupied,
  occupiedByNode,
  occupiedByPool,
  ownServiceCidr,
  ownServiceNetworks,
} from '../../objects/services/service-ranges.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { setFinalizers } from '../finalizers.ts'
import { patchStatus } from '../writing.ts'
import { clusterAddressesOf } from './addresses.ts'
import { newKindsLookMs } from './limits.ts'
import { planCidr } from './plan.ts'

function ofNode({ metadata, status }: Node): Occupied {
  return occupiedByNode(
    metadata.name ?? '',
    metadata.annotations?.[networksAnnotation] ?? '',
    (status?.addresses ?? []).map(({ address }) => address),
  )
}

/** The controller of ServiceCIDRs. */
export function serviceCidrController({
  client,
  informers,
  clock,
  ranges = earlierNetwork,
}: ControllerDeps): Controller {
  const cidrs = informers.of(cidrType)
  const services = informers.of(serviceType)
  const nodes = informers.of(nodeType)
  const pools = informers.of(poolType)

  /** A guest speaks for itself alone, so its networks stop nothing. */
  const obstacleOf = ({ metadata, spec }: ServiceCIDR): string | undefined => {
    if (metadata.name === ownServiceCidr) return undefined
    const ofPools = pools.cache
      .list()
      .map((pool) => occupiedByPool(pool.metadata.name ?? '', pool.spec?.addresses ?? []))
    const occupied = [...withoutGuests(nodes.cache.list()).map(ofNode), ...ofPools]
    return spec?.cidrs?.map((cidr) => obstacleTo(cidr, ranges, occupied)).find((why) => why !== undefined)
  }

  const makeOwn = async (): Promise<WorkResult> => {
    try {
      cidrs.assume(
        await client
          .resource(cidrType)
          .create({ metadata: { name: ownServiceCidr }, spec: { cidrs: ownServiceNetworks(ranges) } }),
      )
    } catch (error) {
      // The kind is not served while versions are mixed.
      if (isNotFound(error)) return { againAfterMs: newKindsLookMs }
      if (!isAlreadyExists(error)) throw error
    }
    return settled
  }

  const reconcile = async (name: string): Promise<WorkResult> => {
    const range = cidrs.cache.get(name)
    if (range === undefined) return name === ownServiceCidr ? makeOwn() : settled
    const nowMs = clock.wallMs()
    const step = planCidr({
      range,
      all: cidrs.cache.list(),
      obstacle: obstacleOf(range),
      addresses: () => services.cache.list().flatMap(clusterAddressesOf),
      nowMs,
    })
    if (step?.kind === 'wait') return { againAfterMs: step.delayMs }
    if (step?.kind === 'finalizers') await setFinalizers(client, cidrs, range, step.finalizers)
    if (step?.kind === 'readiness') {
      const others = (range.status?.conditions ?? []).filter(({ type }) => type !== 'Ready')
      await patchStatus(client, cidrs, range, {
        conditions: [...others, { type: 'Ready', ...step.readiness, lastTransitionTime: timestamp(nowMs) }],
      })
    }
    return settled
  }

  const watch = (sink: KeySink): (() => void) => {
    const add = (isConcerned: (range: ServiceCIDR) => boolean) => (): void => {
      for (const range of cidrs.cache.list()) if (isConcerned(range)) sink.add(range.metadata.name ?? '')
    }
    const addFurther = add(({ metadata }) => metadata.name !== ownServiceCidr)
    const addEnding = add(({ metadata }) => metadata.deletionTimestamp !== undefined)
    sink.add(ownServiceCidr)
    return together(
      cidrs.onChange(({ object }) => {
        sink.add(object.metadata.name ?? '')
        addEnding()
      }),
      services.onChange(addEnding),
      nodes.onChange(addFurther),
      pools.onChange(addFurther),
    )
  }
  return { name: 'service-cidr', watch, reconcile }
}
