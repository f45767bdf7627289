// Gives Services of type LoadBalancer their address: one write of the status, in which the API takes the address's key, so
// that two have the same only if they share it. Who announces the address is for the peers' networks to find out.
import { sharedAddressesLevel } from '../../../protocol/base/levels.ts'
import { timestamp } from '../../base/clock.ts'
import type { WorkResult } from '../../base/work-queue.ts'
import { together } from '../../client/informer.ts'
import { keyOf } from '../../client/object-cache.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { addressPools as poolType, nodes as nodeType, services as serviceType } from '../../client/resource-types.ts'
import type { Service } from '../../objects/generated/core-v1.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import { takenAddresses } from '../../objects/services/address-choice.ts'
import { requestedPool, requestsOf } from '../../objects/services/address-requests.ts'
import { allowsSharing, hasJoined, joinedCondition } from '../../objects/services/address-sharing.ts'
import { familiesOf, familyOf } from '../../objects/services/ip-families.ts'
import { addressesOf, isOwnBalancer } from '../../objects/services/load-balancer.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { setFinalizers } from '../finalizers.ts'
import { overlappedPool, planBalancer } from './plan.ts'

/** Keys of pools beside those of Services: namespaces have no colon in their names. */
const poolPrefix = 'pool:'

/** Exported Services bring it along from a cloud controller, such as that of k3s, which is not here to remove it. */
const cleanupFinalizer = 'service.kubernetes.io/load-balancer-cleanup'

/** No event tells when the feature level rises, so a Service that may wait for it is looked at this often. */
const levelPollMs = 30_000

/** The Service with these addresses in the order of its families, and with the condition if it has joined another. */
function withAddresses(service: Service, addresses: readonly string[], isJoined: boolean, nowMs: number): Service {
  const ingress = familiesOf(service)
    .flatMap((family) => addresses.filter((address) => familyOf(address) === family))
    .map((ip) => ({ ip, ipMode: 'VIP' }))
  const joined = {
    type: joinedCondition,
    status: 'True',
    reason: 'Joined',
    message: 'It got an address that another Service had.',
    lastTransitionTime: timestamp(nowMs),
  }
  const others = service.status?.conditions?.filter(({ type }) => type !== joinedCondition)
  const conditions = isJoined ? [...(others ?? []), joined] : others
  return { ...service, status: { conditions, loadBalancer: ingress.length === 0 ? {} : { ingress } } }
}

/** Whether a change of another Service could give this one an address, or take one away. */
function dependsOnOthers(service: Service): boolean {
  if (service.spec?.type !== 'LoadBalancer') return false
  if (requestedPool(service) !== undefined) return true
  const has = addressesOf(service)
  const isAsking = requestsOf(service).some(({ address }) => !has.includes(address))
  return isAsking || has.length < familiesOf(service).length || hasJoined(service)
}

/** Whether the change may free an address, or decide who can share one. */
const concernsOthers = (before: Service, after: Service): boolean =>
  addressesOf(before).some((address) => !addressesOf(after).includes(address)) ||
  !sameJson(requestsOf(before), requestsOf(after)) ||
  [before, after].some(allowsSharing)

/** The controller of load balancer addresses. Keys are Services, and pools with a prefix. */
export function loadBalancerController(deps: ControllerDeps): Controller {
  const services = deps.informers.of(serviceType)
  const pools = deps.informers.of(poolType)
  const nodes = deps.informers.of(nodeType)
  const client = deps.client.resource(serviceType)
  const events = deps.events('load-balancer')
  /** Services as the writes that are under way will leave them: several keys are reconciled at once. */
  const writing = new Map<string, Service>()

  const othersThan = (own: string): readonly Service[] =>
    services.cache.keys().flatMap((key) => (key === own ? [] : (writing.get(key) ?? services.cache.get(key) ?? [])))

  const nodeAddresses = (): ReadonlyMap<string, string> =>
    new Map(nodes.cache.list().flatMap(({ metadata, status }) =>
      (status?.addresses ?? []).map(({ address }) => [address, metadata.name ?? ''])))

  const assign = async (service: Service): Promise<void> => {
    writing.set(keyOf(service), service)
    try {
      services.assume(await client.updateStatus(service))
    } finally {
      writing.delete(keyOf(service))
    }
  }

  const letGo = async (service: Service): Promise<WorkResult> => {
    const { finalizers = [] } = service.metadata
    await setFinalizers(deps.client, services, service, finalizers.filter((one) => one !== cleanupFinalizer))
    return settled
  }

  const giveAddress = async (service: Service): Promise<WorkResult> => {
    const canShare = deps.featureLevel() >= sharedAddressesLevel
    // For most Services nobody asks which addresses are taken, and to find that out takes a look at all of them.
    const isBalancer = service.spec?.type === 'LoadBalancer'
    const others = isBalancer ? othersThan(keyOf(service)) : []
    const users = { services: others, nodes: isBalancer ? nodeAddresses() : new Map<string, string>(), canShare }
    const inUse = others.flatMap(addressesOf)
    const plan = planBalancer(service, pools.cache.list(), takenAddresses(service, users), inUse)
    if (plan.kind === 'nothing') return settled
    const reference = referenceTo(serviceType, service)
    if (plan.kind === 'waiting') {
      events.event(reference, 'Warning', plan.reason, plan.message)
      return allowsSharing(service) && !canShare ? { againAfterMs: levelPollMs } : settled
    }
    const staysJoined = hasJoined(service) && plan.kept.length > 0
    const nowMs = deps.clock.wallMs()
    if (plan.kind === 'release') {
      services.assume(await client.updateStatus(withAddresses(service, plan.kept, staysJoined, nowMs)))
      return settled
    }
    const isJoined = staysJoined || inUse.includes(plan.address)
    await assign(withAddresses(service, [...plan.kept, plan.address], isJoined, nowMs))
    events.event(reference, 'Normal', 'AddressAssigned', `It has the address ${plan.address} of the pool ${plan.pool}.`)
    return settled
  }

  const reconcilePool = (name: string): WorkResult => {
    const pool = pools.cache.get(name)
    const other = pool === undefined ? undefined : overlappedPool(pool, pools.cache.list())
    if (pool !== undefined && other !== undefined) events.event(referenceTo(poolType, pool), 'Warning', 'PoolsOverlap', `It shares addresses with the pool ${other}. Each address is given out once all the same; change one of the pools.`)
    return settled
  }

  const reconcile = async (key: string): Promise<WorkResult> => {
    // The addresses of a restored pool are the original cluster's.
    if (deps.rehearsal() !== undefined) return settled
    if (key.startsWith(poolPrefix)) return reconcilePool(key.slice(poolPrefix.length))
    const service = services.cache.get(key)
    if (service === undefined) return settled
    const { metadata: { deletionTimestamp, finalizers = [] }, spec } = service
    const isOurs = spec?.type !== 'LoadBalancer' || isOwnBalancer(spec.type, spec.loadBalancerClass)
    const isHeld = deletionTimestamp !== undefined && finalizers.includes(cleanupFinalizer)
    return isOurs && isHeld ? letGo(service) : giveAddress(service)
  }

  const watch = (sink: KeySink): (() => void) => {
    const waiting = (): void => {
      for (const service of services.cache.list()) if (dependsOnOthers(service)) sink.add(keyOf(service))
    }
    return together(
      services.onChange(({ object, previous, kind }) => {
        sink.add(keyOf(object))
        // What one gives back another may have waited for.
        if (kind === 'deleted' || (previous !== undefined && concernsOthers(previous, object))) waiting()
      }),
      pools.onChange(({ object }) => {
        sink.add(`${poolPrefix}${object.metadata.name ?? ''}`)
        waiting()
      }),
    )
  }
  return { name: 'load-balancer', watch, reconcile }
}
