// Follows claims, classes and slices for the scheduler, and writes what a plan (plan.ts) has decided. A device counts
// as taken from the decision on: first as pending here, then by its claim. A scheduler that takes the work over lists
// the claims anew, and the writes of the one before it are refused by then, so it needs nothing from here.
import { timestamp } from '../../base/clock.ts'
import { ApiError, ifNotFound } from '../../client/errors.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import type { Informer } from '../../client/informer.ts'
import { type Change, keyOf } from '../../client/object-cache.ts'
import { deviceClasses, pods, resourceClaims, resourceSlices } from '../../client/resource-types.ts'
import {
  deviceClaimKeysOf,
  deviceId,
  extendedClaimAnnotation,
  generatedName,
  isReservedFor,
  resultsOf,
} from '../../objects/devices/claims.ts'
import { classOfResource } from '../../objects/devices/extended-resources.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import type {
  DeviceClass,
  DeviceRequestAllocationResult,
  ResourceClaim,
  ResourceSlice,
} from '../../objects/generated/resource-v1.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { ClaimWriter } from './claim-writer.ts'
import { devicesNotBound } from './errors.ts'
import { DevicePlan, type DeviceState, type Reservation } from './plan.ts'
import { Pools } from './pools.ts'
import { readinessOf } from './readiness.ts'
import { SelectorCache } from './selector-cache.ts'
import type { DeviceAttempt, DeviceSchedulingDeps } from './types.ts'

const deviceIndex = 'device'
const leftoverIndex = 'extended resources of'

/** The uid of the Pod for whose extended resources the claim holds devices, or may come to. */
function extendedOwnerOf({ metadata, status }: ResourceClaim): readonly string[] {
  const isDone = metadata.deletionTimestamp !== undefined && status?.allocation === undefined
  const owner = controllerOf(metadata)?.uid
  return metadata.annotations?.[extendedClaimAnnotation] !== 'true' || isDone || owner === undefined ? [] : [owner]
}

/** See the head of this file. */
export class DeviceBinder {
  readonly #deps: DeviceSchedulingDeps
  readonly #freed: () => void
  readonly #claims: Informer<ResourceClaim>
  readonly #classes: Informer<DeviceClass>
  readonly #slices: Informer<ResourceSlice>
  readonly #writer: ClaimWriter
  readonly #selectors = new SelectorCache()
  /** Allocations that are decided and not known to be written or refused. */
  readonly #pending = new Set<Reservation>()
  /** What waits for a change of any claim. */
  readonly #waiting = new Set<() => void>()
  /** Undefined after a slice has changed. */
  #pools: Pools | undefined

  /** `freed` is called when there may be devices for Pods that found none. */
  constructor(deps: DeviceSchedulingDeps, freed: () => void) {
    this.#deps = deps
    this.#freed = freed
    this.#claims = deps.informers.of(resourceClaims)
    this.#classes = deps.informers.of(deviceClasses)
    this.#slices = deps.informers.of(resourceSlices)
    this.#writer = new ClaimWriter({ ...deps, client: deps.client.resource(resourceClaims), claims: this.#claims })
    this.#claims.addIndex(deviceIndex, (claim) => resultsOf(claim).map(deviceId))
    this.#claims.addIndex(leftoverIndex, extendedOwnerOf)
    this.#claims.onChange((change) => this.#claimChanged(change))
    this.#slices.onChange(() => {
      this.#pools = undefined
      freed()
    })
    deps.informers.of(pods).onChange(({ object, previous }) => {
      const isNamed =
        previous !== undefined &&
        !sameJson(previous.status?.resourceClaimStatuses, object.status?.resourceClaimStatuses)
      if (isNamed && !deps.signal.aborted) deps.changed((pod) => pod.metadata.uid === object.metadata.uid)
    })
    deps.signal.addEventListener('abort', () => this.#wakeAll(), { once: true })
  }

  /** Pods that have nothing to do but wait for a driver. */
  get waitingPods(): number {
    return this.#waiting.size
  }

  /** Begins an attempt to place the Pod. */
  attempt(pod: Pod): DeviceAttempt {
    const plan = new DevicePlan(pod, this.#state())
    const release = (): Promise<void> =>
      this.#release(pod, plan).catch((error: unknown) => {
        this.#deps.logger.debug('devices that stand in the way of a Pod could not be let go', {
          pod: keyOf(pod),
          error,
        })
      })
    return { plan, bind: (node) => this.#bind(pod, node, plan), release }
  }

  #state(): DeviceState {
    this.#pools ??= new Pools(this.#slices.cache.list())
    return {
      pools: this.#pools,
      selectors: this.#selectors,
      nowMs: this.#deps.clock.wallMs(),
      holdings: this.#holdings(),
      claim: (key) => this.#claims.cache.get(key),
      deviceClass: (name) => this.#classes.cache.get(name),
      classOfResource: (resource) => classOfResource(resource, this.#classes.cache.list()),
      isPending: ({ metadata }) => this.#pending.values().some(({ claim }) => claim.metadata.uid === metadata.uid),
      leftovers: ({ metadata }) =>
        this.#claims.cache
          .byIndex(leftoverIndex, metadata.uid ?? '')
          .filter((claim) => claim.metadata.namespace === metadata.namespace),
    }
  }

  #holdings(): (id: string) => readonly DeviceRequestAllocationResult[] {
    const pending = Map.groupBy(
      [...this.#pending].flatMap(({ allocation }) => allocation?.devices?.results ?? []),
      deviceId,
    )
    return (id) => {
      const written = this.#claims.cache
        .byIndex(deviceIndex, id)
        .flatMap(resultsOf)
        .filter((result) => deviceId(result) === id)
      // The watch may show an allocation before the answer to its write is here.
      const unwritten = (pending.get(id) ?? []).filter(
        ({ shareID }) => shareID === undefined || !written.some((one) => one.shareID === shareID),
      )
      return [...written, ...unwritten]
    }
  }

  #claimChanged({ kind, object, previous }: Change<ResourceClaim>): void {
    if (this.#deps.signal.aborted) return
    this.#wakeAll()
    const hadDevices = previous !== undefined && resultsOf(previous).length > 0
    const isFreed =
      hadDevices && (kind === 'deleted' || !sameJson(previous.status?.allocation, object.status?.allocation))
    if (isFreed) return this.#freed()
    const owner = controllerOf(object.metadata)?.uid
    this.#deps.changed((pod) => pod.metadata.uid === owner || deviceClaimKeysOf(pod).includes(keyOf(object)))
  }

  #wakeAll(): void {
    for (const wake of [...this.#waiting]) wake()
  }

  async #bind(pod: Pod, node: Node, plan: DevicePlan): Promise<void> {
    const allocationTimestamp = timestamp(this.#deps.clock.wallMs())
    const reservations = plan.reservationsOn(node, () => this.#newUid())
    for (const reservation of reservations) if (reservation.allocation !== undefined) this.#pending.add(reservation)
    const reserved: ResourceClaim[] = []
    try {
      for (const reservation of reservations) {
        const claim =
          reservation.mappings === undefined
            ? reservation.claim
            : await this.#writer.create(this.#named(reservation.claim))
        const { allocation } = reservation
        await this.#writer.reserve(
          claim,
          pod,
          allocation === undefined ? undefined : { ...allocation, allocationTimestamp },
        )
        this.#pending.delete(reservation)
        reserved.push(claim)
      }
      const mappings = reservations.at(-1)?.mappings
      await this.#tellExtended(
        pod,
        mappings === undefined
          ? undefined
          : { resourceClaimName: reserved.at(-1)?.metadata.name ?? '', requestMappings: mappings },
      )
      await this.#awaitDrivers(pod, node, reserved)
    } catch (error) {
      // A Pod that holds some of its devices while it waits for the others could keep another from the same for ever.
      if (!this.#deps.signal.aborted)
        await Promise.allSettled(reserved.map((claim) => this.#writer.unreserve(claim, pod)))
      // A quota, say, or a policy: the Pod is told.
      throw error instanceof ApiError ? devicesNotBound.make({ reason: error.message }, error) : error
    } finally {
      const dropped = reservations.filter((reservation) => this.#pending.delete(reservation))
      if (dropped.length > 0) this.#freed()
    }
  }

  /**
   * The Pod's status leads its kubelet to the claim for its extended resources. What an earlier attempt has written
   * there goes.
   */
  async #tellExtended(pod: Pod, status: NonNullable<Pod['status']>['extendedResourceClaimStatus']): Promise<void> {
    if (status === undefined && pod.status?.extendedResourceClaimStatus === undefined) return
    const { name = '', namespace, uid } = pod.metadata
    const patch = { metadata: { uid }, status: { extendedResourceClaimStatus: status ?? null } }
    await this.#deps.client.resource(pods).patch(name, namespace, patch, { subresource: 'status' })
  }

  /** Resolves when the binding conditions of all devices hold. */
  async #awaitDrivers(pod: Pod, node: Node, claims: readonly ResourceClaim[]): Promise<void> {
    if (this.#waitsUntil(pod, claims) === undefined) return
    const message = `waiting for binding conditions for device on node ${node.metadata.name}`
    this.#deps.events.event(referenceTo(pods, pod), 'Normal', 'BindingConditionsPending', message)
    for (let untilMs = this.#waitsUntil(pod, claims); untilMs !== undefined; untilMs = this.#waitsUntil(pod, claims)) {
      await this.#nextChange(untilMs - this.#deps.clock.wallMs())
    }
  }

  /** Until when the Pod waits at most; undefined if it need not. Throws devicesNotBound. */
  #waitsUntil(pod: Pod, claims: readonly ResourceClaim[]): number | undefined {
    if (this.#deps.signal.aborted) throw devicesNotBound.make({ reason: 'the scheduler is stopping' })
    const deadlines = claims.flatMap((claim) => {
      const now = this.#claims.cache.get(keyOf(claim))
      if (now === undefined || !isReservedFor(now, pod))
        throw devicesNotBound.make({ reason: `claim ${keyOf(claim)} is not reserved for the pod any more` })
      const readiness = readinessOf(now, this.#deps.clock.wallMs())
      if (readiness.kind === 'failed') throw devicesNotBound.make({ reason: readiness.reason })
      return readiness.kind === 'waiting' ? [readiness.untilMs] : []
    })
    return deadlines.length === 0 ? undefined : Math.min(...deadlines)
  }

  #nextChange(mostMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel()
        this.#waiting.delete(wake)
        resolve()
      }
      const timer = this.#deps.clock.after(mostMs, wake)
      this.#waiting.add(wake)
      this.#deps.waits()
    })
  }

  async #release(pod: Pod, { obstacles, leftovers }: DevicePlan): Promise<void> {
    const own = [...obstacles].filter(
      (claim) => isReservedFor(claim, pod) || (claim.status?.reservedFor ?? []).length === 0,
    )
    if (own.length === 0 && leftovers.length === 0) return
    // A binding whose answer was lost may have been made after all, and the Pod may run on these devices.
    const now = await this.#deps.client
      .resource(pods)
      .get(pod.metadata.name ?? '', pod.metadata.namespace)
      .catch(ifNotFound(undefined))
    if (now === undefined || now.metadata.uid !== pod.metadata.uid || (now.spec?.nodeName ?? '') !== '') return
    for (const claim of own) await this.#writer.unreserve(claim, pod)
    for (const claim of leftovers) await this.#writer.discard(claim, pod)
  }

  /** With a name from here, a creation that is repeated makes no second claim. */
  #named(claim: ResourceClaim): ResourceClaim {
    return {
      ...claim,
      metadata: { ...claim.metadata, name: generatedName(claim.metadata.generateName ?? '', this.#newUid()) },
    }
  }

  /** A random UUID. RFC 9562, section 5.4. */
  #newUid(): string {
    const { random } = this.#deps
    return 'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'.replaceAll(/[xy]/g, (place) =>
      (place === 'x' ? random.integer(16) : 8 + random.integer(4)).toString(16),
    )
  }
}
