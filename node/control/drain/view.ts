// Reads what a drain decides by: the node's Pods, and the workloads that have to keep serving.
import type { Client } from '../../client/client.ts'
import { keyOf } from '../../client/object-cache.ts'
import * as types from '../../client/resource-types.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import { isPodReady, isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { allowsSurge } from '../../objects/pods/projects.ts'
import { belongsToMachine, isReplaceable } from '../../objects/pods/shutdown.ts'
import { isUniquePod } from '../../objects/unique-pods.ts'
import { startingMs } from './limits.ts'

/** A ReplicaSet, ReplicationController or StatefulSet that has served from the node. */
export interface Workload {
  /** As `namespace/uid`. */
  readonly id: string
  /** As `namespace/name`, of its Deployment if it has one. */
  readonly name: string
  readonly replicas: number
  readonly minReadySeconds: number
  readonly startingMs: number
  /** Whether a successor may run beside its predecessor. */
  readonly startsFirst: boolean
  /** Whether its template names a node. */
  readonly isPinned: boolean
  /** Why it cannot create Pods. */
  readonly failure: string | undefined
  /** On all nodes. */
  readonly pods: readonly Pod[]
}

/** The cluster at one moment. */
export interface DrainView {
  /** Of the node that leaves. */
  readonly name: string
  readonly nodes: readonly Node[]
  /** The node's Pods, except those that have ended and those of DaemonSets. */
  readonly pods: readonly Pod[]
  readonly workloads: readonly Workload[]
  readonly nowMs: number
}

const workloadIdOf = ({ metadata }: Pod): string => `${metadata.namespace}/${controllerOf(metadata)?.uid}`

async function workloadsIn(client: Client, namespace: string): Promise<readonly Workload[]> {
  const [pods, claims, deployments, replicaSets, controllers, statefulSets] = await Promise.all([
    client.resource(types.pods).list({ namespace }),
    client.resource(types.persistentVolumeClaims).list({ namespace }),
    client.resource(types.deployments).list({ namespace }),
    client.resource(types.replicaSets).list({ namespace }),
    client.resource(types.replicationControllers).list({ namespace }),
    client.resource(types.statefulSets).list({ namespace }),
  ])
  const podsById = Map.groupBy(pods.items, workloadIdOf)
  const isUnique = (pod: Pod): boolean =>
    isUniquePod(pod, (name) => claims.items.find(({ metadata }) => metadata.name === name))
  return [...replicaSets.items, ...controllers.items, ...statefulSets.items].map((set) => {
    const id = `${namespace}/${set.metadata.uid}`
    const own = podsById.get(id) ?? []
    const deployment = deployments.items.find(({ metadata }) => metadata.uid === controllerOf(set.metadata)?.uid)
    const deadlineSeconds = deployment?.spec?.progressDeadlineSeconds
    return {
      id,
      name: keyOf(deployment ?? set),
      replicas: set.spec?.replicas ?? 1,
      minReadySeconds: set.spec?.minReadySeconds ?? 0,
      startingMs: deadlineSeconds === undefined ? startingMs : deadlineSeconds * 1000,
      startsFirst: !own.some(isUnique) && (deployment === undefined || allowsSurge(deployment)),
      isPinned: (set.spec?.template?.spec?.nodeName ?? '') !== '',
      failure: set.status?.conditions?.find(({ type }) => type === 'ReplicaFailure')?.message,
      pods: own,
    }
  })
}

/** `served`: the workloads that had a Ready Pod on the node earlier in this drain. */
export async function readView(
  client: Client,
  name: string,
  served: readonly string[],
  nowMs: number,
): Promise<DrainView> {
  const { items: nodes } = await client.resource(types.nodes).list()
  const { items } = await client.resource(types.pods).list({ fieldSelector: `spec.nodeName=${name}` })
  const pods = items.filter((pod) => pod.spec?.nodeName === name && !isPodTerminal(pod) && !belongsToMachine(pod))
  const ids = new Set([...served, ...pods.filter(isReplaceable).filter(isPodReady).map(workloadIdOf)])
  const workloads: Workload[] = []
  for (const namespace of new Set([...ids].flatMap((id) => /^[a-z\d-]+(?=\/)/.exec(id)?.[0] ?? [])))
    workloads.push(...(await workloadsIn(client, namespace)).filter(({ id }) => ids.has(id)))
  return { name, nodes, pods, workloads, nowMs }
}
