// Keeps the status of disruption budgets: what the eviction API may still grant. It evicts nothing itself.
// The status is written at the version that it was computed from, since evictions count it down meanwhile.
import type { WorkResult } from '../../base/work-queue.ts'
import { isNotFound } from '../../client/errors.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { together } from '../../client/informer.ts'
import { type Change, keyOf } from '../../client/object-cache.ts'
import {
  deployments as deploymentType, podDisruptionBudgets as budgetType, pods as podType, replicaSets as replicaSetType, replicationControllers as replicationControllerType,
  statefulSets as statefulSetType,
} from '../../client/resource-types.ts'
import type { ApiObject } from '../../client/types.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { PodDisruptionBudget } from '../../objects/generated/policy-v1.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import { selects } from '../../objects/pods/label-match.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { candidates, selecting } from '../label-index.ts'
import { foreignScaleEveryMs } from '../limits.ts'
import { readScale } from '../scales.ts'
import { asksOwners, planDisruption } from './plan.ts'

const unmanagedMessage = 'Some of the selected Pods have no owner that says how many there should be, and are not expected. Give minAvailable as a number to count them.'

/** Owners whose size the informers know. */
const watchedOwners = new Set(['ReplicaSet', 'ReplicationController', 'StatefulSet'])

/** By their uid, the sizes of the Pods' other owners, such as an operator's objects. Undefined for one that has no scale. */
async function foreignScales(deps: ControllerDeps, pods: readonly Pod[], signal: AbortSignal): Promise<ReadonlyMap<string, number | undefined>> {
  const sizes = new Map<string, number | undefined>()
  for (const pod of pods) {
    const owner = controllerOf(pod.metadata)
    if (owner === undefined || isPodTerminal(pod) || watchedOwners.has(owner.kind) || sizes.has(owner.uid)) continue
    const found = await readScale(deps, pod.metadata.namespace, owner, signal)
    const isOwners = typeof found !== 'string' && found.scale.metadata.uid === owner.uid
    sizes.set(owner.uid, isOwners ? found.scale.spec?.replicas ?? 0 : undefined)
  }
  return sizes
}

/** The disruption controller. */
export function disruptionController(deps: ControllerDeps): Controller {
  const budgets = deps.informers.of(budgetType)
  const pods = deps.informers.of(podType)
  const deployments = deps.informers.of(deploymentType)
  const replicaSets = deps.informers.of(replicaSetType)
  const replicationControllers = deps.informers.of(replicationControllerType)
  const statefulSets = deps.informers.of(statefulSetType)
  const events = deps.events('controllermanager')

  /** By budget, the owners whose size it has asked for, as `kind/name`. A change of any other leaves its status as it is. */
  const askedOwners = new Map<string, ReadonlySet<string>>()

  const scaleOf = (pod: Pod, asked: Set<string>, foreign: ReadonlyMap<string, number | undefined>): { readonly owner: string; readonly replicas: number } | undefined => {
    const owner = controllerOf(pod.metadata)
    const key = `${pod.metadata.namespace}/${owner?.name}`
    asked.add(`${owner?.kind}/${owner?.name}`)
    const size = foreign.get(owner?.uid ?? '')
    if (owner !== undefined && size !== undefined) return { owner: owner.uid, replicas: size }
    if (owner?.kind === 'StatefulSet') {
      const replicas = statefulSets.cache.get(key)?.spec?.replicas
      return replicas === undefined ? undefined : { owner: owner.uid, replicas }
    }
    const set = owner?.kind === 'ReplicaSet' ? replicaSets.cache.get(key) : owner?.kind === 'ReplicationController' ? replicationControllers.cache.get(key) : undefined
    if (owner === undefined || set === undefined) return undefined
    const upper = controllerOf(set.metadata)
    asked.add(`${upper?.kind}/${upper?.name}`)
    const deployment = upper?.kind === 'Deployment' ? deployments.cache.get(`${pod.metadata.namespace}/${upper.name}`) : undefined
    // Both ReplicaSets of a rollout are one application.
    if (upper !== undefined && deployment !== undefined) return { owner: upper.uid, replicas: deployment.spec?.replicas ?? 1 }
    return { owner: owner.uid, replicas: set.spec?.replicas ?? 1 }
  }

  const reconcile = async (key: string, signal: AbortSignal): Promise<WorkResult> => {
    const budget = budgets.cache.get(key)
    askedOwners.delete(key)
    if (budget === undefined) return settled
    const selected = candidates(pods, budget, budget.spec?.selector?.matchLabels).filter((pod) => selects(budget.spec?.selector, pod.metadata.labels))
    const foreign = await foreignScales(deps, asksOwners(budget) ? selected : [], signal)
    const asked = new Set<string>()
    askedOwners.set(key, asked)
    const plan = planDisruption({ budget, pods: selected, scaleOf: (pod) => scaleOf(pod, asked, foreign), nowMs: deps.clock.wallMs() })
    const about = referenceTo(budgetType, budget)
    if (selected.length === 0) events.event(about, 'Normal', 'NoPods', 'No matching pods found')
    const hasUnmanaged = asksOwners(budget) && selected.some((pod) => controllerOf(pod.metadata) === undefined)
    if (hasUnmanaged) events.event(about, 'Warning', 'UnmanagedPods', unmanagedMessage)
    if (plan.failure !== undefined) events.event(about, 'Warning', 'CalculateExpectedPodCountFailed', `Failed to calculate the number of expected pods: ${plan.failure}`)
    await report(budget, plan.status)
    return { againAfterMs: foreign.size === 0 ? plan.againAfterMs : Math.min(plan.againAfterMs ?? foreignScaleEveryMs, foreignScaleEveryMs) }
  }

  const report = async (budget: PodDisruptionBudget, status: NonNullable<PodDisruptionBudget['status']>): Promise<void> => {
    if (sameJson({ disruptedPods: {}, ...budget.status }, { disruptedPods: {}, ...status, ...(status.disruptedPods === undefined ? { disruptedPods: {} } : {}) })) return
    const { name = '', namespace, uid, resourceVersion } = budget.metadata
    // A merge patch takes a field away only by null.
    const gone = Object.keys(budget.status?.disruptedPods ?? {}).filter((pod) => status.disruptedPods?.[pod] === undefined).map((pod) => [pod, null])
    const disruptedPods = { ...Object.fromEntries(gone), ...status.disruptedPods }
    try {
      budgets.assume(await deps.client.resource(budgetType).patch(name, namespace, { metadata: { uid, resourceVersion }, status: { ...status, disruptedPods } }, { subresource: 'status' }))
    } catch (error) {
      if (!isNotFound(error)) throw error
    }
  }

  const watch = (sink: KeySink): (() => void) => {
    const ownerChanged = (kind: string) => ({ object: { metadata } }: Change<ApiObject>): void => {
      const owner = `${kind}/${metadata.name}`
      for (const key of budgets.cache.inNamespace(metadata.namespace).map(keyOf)) if (askedOwners.get(key)?.has(owner) === true) sink.add(key)
    }
    const consider = (pod: Pod): void => selecting(budgets, ({ spec }) => spec?.selector?.matchLabels, pod)
      .filter((budget) => selects(budget.spec?.selector, pod.metadata.labels)).forEach((budget) => sink.add(keyOf(budget)))
    return together(
      budgets.onChange(({ object }) => sink.add(keyOf(object))),
      pods.onChange(({ object, previous }) => {
        consider(object)
        if (previous !== undefined && previous !== object) consider(previous)
      }),
      deployments.onChange(ownerChanged('Deployment')),
      replicaSets.onChange(ownerChanged('ReplicaSet')),
      replicationControllers.onChange(ownerChanged('ReplicationController')),
      statefulSets.onChange(ownerChanged('StatefulSet')),
    )
  }
  return { name: 'disruption', watch, reconcile }
}
