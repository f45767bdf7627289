// Which restored workloads have not started, and why. It goes by their real Pods, so it sees all that the scheduler
// and the kubelets see: nodes, volumes, images and Secrets. Whether an application then works is not its question.
import type { Candidate } from '../../backup/restoring/order.ts'
import { placeOf } from '../../backup/restoring/staying.ts'
import { claimsPrefix, nodesPrefix, objectAt, objectsUnder, volumesNamed } from '../../backup/state/objects.ts'
import type { PendingWorkload } from '../../base/restoring/status.ts'
import { inTermsOf } from '../../deploy/project-words.ts'
import type { Deployment } from '../../objects/generated/apps-v1.ts'
import type { CronJob } from '../../objects/generated/batch-v1.ts'
import type { Node, PersistentVolumeClaim, Pod } from '../../objects/generated/core-v1.ts'
import { selects } from '../../objects/pods/label-match.ts'
import { isPodActive, podCondition } from '../../objects/pods/lifecycle.ts'
import { placingRemedy } from '../../objects/pods/placing-remedies.ts'
import { untilPromoted } from '../../objects/returning/rehearsal.ts'
import { forecaster } from '../../scheduler/placing/forecast.ts'
import type { StateReader } from '../../store/types.ts'

type Wait = Pick<PendingWorkload, 'state' | 'reason'>

const kinds = new Map([
  ['apps/deployments', 'deployment'],
  ['apps/statefulsets', 'statefulset'],
  ['apps/daemonsets', 'daemonset'],
  ['apps/replicasets', 'replicaset'],
  ['batch/jobs', 'job'],
  ['batch/cronjobs', 'cronjob'],
  ['core/pods', 'pod'],
])

/** Whether the object runs Pods, and not on behalf of a Deployment or CronJob. */
export const isWorkload = ({ place, owners }: Candidate): boolean =>
  kinds.has(place.resource) && (owners.length === 0 || !['apps/replicasets', 'batch/jobs'].includes(place.resource))

const starting: Wait = { state: 'starting', reason: 'it is still starting' }
const initializing: Wait = { state: 'initializing', reason: 'an init container is still running' }
const blocked = (reason: string): Wait => ({ state: 'blocked', reason })
const unplaced = (why: string): Wait => blocked(`${why.replace(/ preemption:.*/s, '')} ${placingRemedy(why)}`.trim())

function waitOfPod(pod: Pod, nodes: readonly Node[]): Wait | undefined {
  const { nodeName } = pod.spec ?? {}
  if (nodeName === undefined) return unplaced(podCondition(pod, 'PodScheduled')?.message ?? 'its Pod has no node')
  const conditions = nodes.find(({ metadata }) => metadata.name === nodeName)?.status?.conditions ?? []
  if (!conditions.some(({ type, status }) => type === 'Ready' && status === 'True'))
    return blocked(`its node ${nodeName} is missing or not ready`)
  if (pod.status?.phase === 'Running') return undefined
  const containers = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])]
  const reason = containers.map(({ state }) => state?.waiting?.message ?? '').find((message) => message !== '')
  if (reason !== undefined) return { state: reason.includes(untilPromoted) ? 'held' : 'blocked', reason }
  return containers.some(({ state }) => state?.running !== undefined) ? initializing : starting
}

/** The fields that are read mean the same in all kinds that have them. */
function waitOfController(
  { metadata, spec, status }: Deployment,
  all: readonly Pod[],
  nodes: readonly Node[],
): Wait | undefined {
  const pods = all.filter((pod) => selects(spec?.selector, pod.metadata.labels))
  const active = pods.filter(isPodActive)
  const waits = active.flatMap((pod) => waitOfPod(pod, nodes) ?? [])
  if (waits.length > 0) return waits.find(({ state }) => state === 'blocked') ?? waits[0]
  if ((spec?.replicas ?? 0) === 0 || spec?.paused === true) return undefined
  const failure = status?.conditions?.find(({ type }) => type === 'ReplicaFailure')?.message
  if (failure !== undefined) return blocked(failure)
  const isUnseen = (status?.observedGeneration ?? 0) < (metadata.generation ?? 0)
  const isStopping = pods.some((pod) => pod.metadata.deletionTimestamp !== undefined)
  if (active.length === 0) return isStopping ? starting : blocked('it has no Pod')
  const hasOnlyOldPods = spec?.strategy !== undefined && (status?.updatedReplicas ?? 0) === 0
  return isUnseen || hasOnlyOldPods ? starting : undefined
}

/** A CronJob has no Pod to look at, and needs its room only later. */
function waitOfCronJob(store: StateReader, { metadata, spec }: CronJob, nodes: readonly Node[]): Wait | undefined {
  if (spec?.suspend === true) return undefined
  const { namespace } = metadata
  const claims = objectsUnder<PersistentVolumeClaim>(store, `${claimsPrefix}${namespace}/`)
  const place = forecaster({ nodes, pods: [], claims, volumes: volumesNamed(store) }, [])
  const wanted = spec?.jobTemplate.spec?.template.spec
  const affinity = { nodeAffinity: wanted?.affinity?.nodeAffinity }
  const forecast = place({ metadata: { namespace }, spec: { containers: [], ...wanted, affinity } })
  return 'why' in forecast ? unplaced(forecast.why) : undefined
}

function waitOf(store: StateReader, key: string, pods: readonly Pod[], nodes: readonly Node[]): Wait | undefined {
  const { resource } = placeOf(key)
  if (resource === 'batch/cronjobs') {
    const cronJob = objectAt<CronJob>(store, key)
    return cronJob && waitOfCronJob(store, cronJob, nodes)
  }
  if (resource === 'core/pods') {
    const pod = objectAt<Pod>(store, key)
    return pod !== undefined && isPodActive(pod) ? waitOfPod(pod, nodes) : undefined
  }
  const controller = objectAt<Deployment>(store, key)
  return controller && waitOfController(controller, pods, nodes)
}

/** Those of the workloads with these keys that have not started. */
export function pendingWorkloads(store: StateReader, keys: readonly string[]): readonly PendingWorkload[] {
  const nodes = objectsUnder<Node>(store, nodesPrefix)
  return [...Map.groupBy(keys, (key) => placeOf(key).namespace)].flatMap(([namespace, own]) => {
    const pods = objectsUnder<Pod>(store, `/registry/core/pods/${namespace}/`)
    return own.flatMap((key) => {
      const { resource, name } = placeOf(key)
      const kind = kinds.get(resource)
      const wait = kind === undefined ? undefined : waitOf(store, key, pods, nodes)
      if (wait === undefined) return []
      const reason = inTermsOf(objectAt<Deployment>(store, key) ?? { metadata: {} }, wait.reason)
      return [{ ...wait, reason, key, namespace, name: `${kind}/${name}` }]
    })
  })
}
