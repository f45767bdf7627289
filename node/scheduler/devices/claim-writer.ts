// The scheduler's writes to claims of devices. Each is made on the version that it has seen, and is repeated until its
// outcome is known: an allocation that may still arrive must count as there.
import { BackOff, shortBackOff } from '../../base/back-off.ts'
import { type Clock, delay } from '../../base/clock.ts'
import { unlessAborted } from '../../base/unless-aborted.ts'
import type { ResourceClient } from '../../client/client.ts'
import { ApiError, ifNotFound, isAlreadyExists, isConflict } from '../../client/errors.ts'
import type { Informer } from '../../client/informer.ts'
import { keyOf } from '../../client/object-cache.ts'
import { claimFinalizer, isReservedFor, withConsumers } from '../../objects/devices/claims.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { AllocationResult, ResourceClaim } from '../../objects/generated/resource-v1.ts'
import { devicesNotBound } from './errors.ts'
import { claimConflictsMost, claimWriteRetryMs } from './limits.ts'

export interface ClaimWriterDeps {
  readonly client: ResourceClient<ResourceClaim>
  readonly claims: Informer<ResourceClaim>
  readonly clock: Clock
  readonly signal: AbortSignal
}

/** Whether the API has surely not done what failed so. */
const isRefusal = (error: unknown): boolean => error instanceof ApiError && error.code < 500 && error.code !== 408

const failure = (claim: ResourceClaim, what: string): Error =>
  devicesNotBound.make({ reason: `claim ${keyOf(claim)} ${what}` })

/** See the head of this file. All methods reject with devicesNotBound or an ApiError. */
export class ClaimWriter {
  readonly #deps: ClaimWriterDeps

  constructor(deps: ClaimWriterDeps) {
    this.#deps = deps
  }

  /** Makes a claim that has a name of the scheduler's choice. */
  async create(claim: ResourceClaim): Promise<ResourceClaim> {
    const { client } = this.#deps
    const { name = '', namespace } = claim.metadata
    return this.#surely(() => client.create(claim)).catch((error: unknown) => {
      if (!isAlreadyExists(error)) throw error
      return this.#surely(() => client.get(name, namespace))
    })
  }

  /** Enters the Pod as a consumer, and gives the claim its devices if it has none. */
  reserve(claim: ResourceClaim, pod: Pod, allocation: AllocationResult | undefined): Promise<void> {
    const { client } = this.#deps
    const consumer = { resource: 'pods', name: pod.metadata.name ?? '', uid: pod.metadata.uid ?? '' }
    const expected = allocation ?? claim.status?.allocation
    return this.#change(claim, (now) => {
      const { metadata, status } = now
      if (isReservedFor(now, pod) && isSameAllocation(status?.allocation, expected)) return undefined
      if (metadata.deletionTimestamp !== undefined) throw failure(now, 'got deleted in the meantime')
      if (!isSameAllocation(status?.allocation, claim.status?.allocation))
        throw failure(now, 'got allocated or deallocated elsewhere in the meantime')
      const finalizers = metadata.finalizers ?? []
      if (allocation !== undefined && !finalizers.includes(claimFinalizer)) {
        return () => client.update({ ...now, metadata: { ...metadata, finalizers: [...finalizers, claimFinalizer] } })
      }
      return () =>
        client.updateStatus({
          ...now,
          status: { ...status, allocation: expected, reservedFor: [...(status?.reservedFor ?? []), consumer] },
        })
    })
  }

  /** Takes the Pod out of the claim's consumers. If there are no others, its devices are free again. */
  unreserve(claim: ResourceClaim, pod: Pod): Promise<void> {
    return this.#change(claim, (now) => {
      const others = (now.status?.reservedFor ?? []).filter(({ uid }) => uid !== pod.metadata.uid)
      const without = withConsumers(now, others)
      const isSame = !isReservedFor(now, pod) && without.status?.allocation === now.status?.allocation
      return isSame ? undefined : () => this.#deps.client.updateStatus(without)
    })
  }

  /**
   * Deletes a claim that was made for the Pod's extended resources. The controller of claims takes its finalizer away.
   */
  async discard(claim: ResourceClaim, pod: Pod): Promise<void> {
    const { name = '', namespace, uid } = claim.metadata
    await this.unreserve(claim, pod)
    await this.#deps.client.delete(name, namespace, { uid }).catch(ifNotFound(undefined))
  }

  /** Makes the writes that `next` asks for, each on the claim as the last one left it, until it asks for none. */
  async #change(
    claim: ResourceClaim,
    next: (now: ResourceClaim) => (() => Promise<ResourceClaim>) | undefined,
  ): Promise<void> {
    const { name = '', namespace, uid } = claim.metadata
    let now = claim
    let conflicts = 0
    for (let write = next(now); write !== undefined; write = next(now)) {
      now = await this.#surely(write).catch((error: unknown) => {
        if (!isConflict(error) || ++conflicts > claimConflictsMost) throw error
        // The other write may have been our own, whose answer was lost.
        return this.#surely(() => this.#deps.client.get(name, namespace))
      })
      if (now.metadata.uid !== uid) throw failure(claim, 'got deleted in the meantime')
    }
  }

  /**
   * Repeats a request until the API has answered it one way or the other. The informer has the answer before the caller
   * does.
   */
  async #surely(request: () => Promise<ResourceClaim>): Promise<ResourceClaim> {
    const { claims, clock, signal } = this.#deps
    const backOff = new BackOff(clock, shortBackOff(claimWriteRetryMs))
    for (;;) {
      try {
        const answer = await request()
        claims.assume(answer)
        return answer
      } catch (error) {
        if (isRefusal(error) || signal.aborted) throw error
        await unlessAborted(delay(clock, backOff.nextMs(error)), signal)
      }
    }
  }
}

/** An allocation never changes, so its time and its devices tell it from a later one. */
function isSameAllocation(one: AllocationResult | undefined, other: AllocationResult | undefined): boolean {
  const outline = (allocation: AllocationResult | undefined): string =>
    JSON.stringify([
      allocation?.allocationTimestamp,
      allocation?.devices?.results?.map(({ pool, device, shareID }) => [pool, device, shareID]) ?? [],
    ])
  return (one === undefined) === (other === undefined) && outline(one) === outline(other)
}
