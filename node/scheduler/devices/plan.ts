// What a Pod's claims mean for one attempt to place it: on which Nodes they can be met, how well, and with which
// devices. Pure.
// Source: Kubernetes reference, scheduling plugins, DynamicResources, with its words.
import { isOwnedBy, isReservedFor, notOwned, referenceOf, resultsOf } from '../../objects/devices/claims.ts'
import { alternativesMost, consumersMost } from '../../objects/devices/limits.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import type { AllocationResult, ResourceClaim } from '../../objects/generated/resource-v1.ts'
import { isGuestNode } from '../../objects/guest-nodes.ts'
import { meetsNodeSelector } from '../../objects/pods/node-match.ts'
import { amountsOf, podRequests } from '../../objects/pods/requests.ts'
import { reject, type Rejection, type Verdict } from '../types.ts'
import { allocate, allocationOf, type Inventory, type Outcome } from './allocator.ts'
import { alternativesOf, requestsOf } from './candidates.ts'
import { Effort } from './effort.ts'
import { type ExtendedClaim, extendedClaimOf } from './extended-claim.ts'
import { readinessOf } from './readiness.ts'

/** What the scheduler knows of devices. */
export interface DeviceState extends Inventory {
  readonly nowMs: number
  /** By `namespace/name`. */
  readonly claim: (key: string) => ResourceClaim | undefined
  /** Whether an allocation of the claim is on its way to the API. */
  readonly isPending: (claim: ResourceClaim) => boolean
  /** The name of the class that an extended resource stands for. */
  readonly classOfResource: (resource: string) => string | undefined
  /** Claims for the Pod's extended resources that earlier attempts have left. */
  readonly leftovers: (pod: Pod) => readonly ResourceClaim[]
}

/** What is written to a claim before its Pod is bound. One without a uid is made first. */
export interface Reservation {
  readonly claim: ResourceClaim
  /** Undefined if it has its devices already. */
  readonly allocation: AllocationResult | undefined
  /** Of the claim for extended resources. */
  readonly mappings?: ExtendedClaim['mappings']
}

/** The claims that the Pod names, or why it must wait for them. */
function claimsOf(pod: Pod, state: DeviceState): readonly ResourceClaim[] | string {
  const claims = new Set<ResourceClaim>()
  const { name, namespace } = pod.metadata
  for (const entry of pod.spec?.resourceClaims ?? []) {
    const reference = referenceOf(pod, entry)
    if (reference.kind === 'notMade') return `pod "${namespace}/${name}": ResourceClaim not created yet`
    if (!('name' in reference)) continue
    const claim = state.claim(`${namespace}/${reference.name}`)
    if (claim === undefined) return `could not find ResourceClaim "${namespace}/${reference.name}"`
    const obstacle =
      reference.kind === 'own' && !isOwnedBy(claim, pod) ? notOwned(claim, pod) : obstacleOf(claim, pod, state)
    if (obstacle !== undefined) return obstacle
    claims.add(claim)
  }
  return [...claims]
}

function obstacleOf(claim: ResourceClaim, pod: Pod, state: DeviceState): string | undefined {
  const { name, namespace, deletionTimestamp } = claim.metadata
  if (deletionTimestamp !== undefined) return `resourceclaim "${name}" is being deleted`
  if (isAllocated(claim)) {
    const isFull = (claim.status?.reservedFor ?? []).length >= consumersMost && !isReservedFor(claim, pod)
    return isFull ? `resourceclaim "${name}" is in use by ${consumersMost} pods, and can have no more` : undefined
  }
  if (state.isPending(claim)) return `resource claim ${namespace}/${name} is in the process of being allocated`
  const unknown = requestsOf(claim)
    .flatMap(alternativesOf)
    .find(({ wanted }) => state.deviceClass(wanted.deviceClassName) === undefined)
  return unknown === undefined
    ? undefined
    : `request ${unknown.name}: device class ${unknown.wanted.deviceClassName} does not exist`
}

const isAllocated = (claim: ResourceClaim): boolean => claim.status?.allocation !== undefined

/** The better the alternatives that a claim's requests get, the more points. */
function pointsOf(claim: ResourceClaim, chosen: readonly string[]): number {
  const ranks = requestsOf(claim)
    .filter(({ firstAvailable }) => firstAvailable !== undefined)
    .map((request) => alternativesOf(request).findIndex(({ name }) => chosen.includes(name)))
  return ranks.reduce((sum, rank) => sum + alternativesMost - rank, 0)
}

/** What was found on a Node. */
interface Finding {
  /** Those that need devices, the one for extended resources last. */
  readonly claims: readonly ResourceClaim[]
  readonly extended: ExtendedClaim | undefined
  readonly outcome: Outcome
}

/** One attempt for one Pod. Each Node is searched once, however often it is asked about. */
export class DevicePlan {
  readonly verdict: Verdict
  /**
   * Claims whose devices keep the Pod from a Node that would do otherwise, or will never be ready. They are let go if
   * no Node is found.
   */
  readonly obstacles = new Set<ResourceClaim>()
  readonly leftovers: readonly ResourceClaim[]
  readonly #pod: Pod
  readonly #state: DeviceState
  readonly #claims: readonly ResourceClaim[]
  /** The name of the class for each extended resource of the Pod that has one. */
  readonly #classes = new Map<string, string>()
  readonly #effort = new Effort()
  readonly #findings = new Map<Node, Finding>()

  constructor(pod: Pod, state: DeviceState) {
    this.#pod = pod
    this.#state = state
    this.leftovers = state.leftovers(pod)
    for (const [resource, amount] of podRequests(pod)) {
      const className = amount > 0 ? state.classOfResource(resource) : undefined
      if (className !== undefined) this.#classes.set(resource, className)
    }
    const claims =
      this.leftovers.length > 0
        ? 'the claim that an earlier attempt made for extended resources is being removed'
        : claimsOf(pod, state)
    this.#claims = typeof claims === 'string' ? [] : claims
    this.verdict =
      typeof claims === 'string'
        ? { refusal: claims }
        : {
            filter:
              () =>
              ({ node }) =>
                this.#rejectionOf(node),
            score:
              () =>
              ({ node }) =>
                this.#score(node),
            scale: 'highestBest',
          }
  }

  /** Whether a class stands for the extended resource, so that a Node without a device plugin for it may do. */
  provides(resource: string): boolean {
    return this.#classes.has(resource)
  }

  /** What to write to the claims if the Pod goes to the Node, which must have passed the filter. */
  reservationsOn(node: Node, newUid: () => string): readonly Reservation[] {
    const { claims, extended, outcome } = this.#find(node)
    const choices = 'choices' in outcome ? outcome.choices : []
    const fresh = claims.map((claim, at): Reservation => ({
      claim,
      allocation: allocationOf(claim, choices[at] ?? [], node.metadata.name ?? '', this.#state, newUid),
      ...(claim === extended?.claim ? { mappings: extended.mappings } : {}),
    }))
    return [...this.#claims.filter(isAllocated).map((claim) => ({ claim, allocation: undefined })), ...fresh]
  }

  /** Pods are not preempted for their devices, as in Kubernetes. */
  #rejectionOf(node: Node): Rejection | undefined {
    const unavailable = this.#claims.filter((claim) => {
      const selector = claim.status?.allocation?.nodeSelector
      return (
        (selector !== undefined && !meetsNodeSelector(selector, node)) ||
        readinessOf(claim, this.#state.nowMs).kind === 'failed'
      )
    })
    for (const claim of unavailable) this.obstacles.add(claim)
    if (unavailable.length > 0) return reject('resourceclaim not available on the node', false)
    const { outcome } = this.#find(node)
    if ('choices' in outcome) return undefined
    // The devices of a guest must not keep Pods from other nodes.
    const isFatal = outcome.isSelectorError === true && !isGuestNode(node)
    return { ...reject(outcome.reason, false), isFatal }
  }

  #score(node: Node): number {
    const { claims, outcome } = this.#find(node)
    const choices = 'choices' in outcome ? outcome.choices : []
    const fresh = claims.map((claim, at) =>
      pointsOf(
        claim,
        (choices[at] ?? []).map(({ offer }) => offer.name),
      ),
    )
    const kept = this.#claims.filter(isAllocated).map((claim) =>
      pointsOf(
        claim,
        resultsOf(claim).map(({ request }) => request),
      ),
    )
    return [...fresh, ...kept].reduce((sum, points) => sum + points, 0)
  }

  #find(node: Node): Finding {
    const known = this.#findings.get(node)
    if (known !== undefined) return known
    // Where a device plugin has the resource, the Pod gets it from there.
    const allocatable = amountsOf(this.#classes.size === 0 ? undefined : node.status?.allocatable)
    const classes = new Map([...this.#classes].filter(([resource]) => (allocatable.get(resource) ?? 0) === 0))
    const extended = classes.size === 0 ? undefined : extendedClaimOf(this.#pod, classes)
    const claims = [
      ...this.#claims.filter((claim) => !isAllocated(claim)),
      ...(extended === undefined ? [] : [extended.claim]),
    ]
    const outcome = claims.length === 0 ? { choices: [] } : allocate(claims, node, this.#state, this.#effort)
    const finding = { claims, extended, outcome }
    this.#findings.set(node, finding)
    return finding
  }
}
