// Where Pods that do not exist yet would be scheduled once others have stopped, for commands that must know before they
// stop anything. What only the running scheduler knows, such as devices and new volumes, is assumed to fit. Pure.
import { seededRandom } from '../../../protocol/base/random.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod, Volume } from '../../objects/generated/core-v1.ts'
import { priorityOf } from '../../objects/pods/lifecycle.ts'
import { shortagesOf } from '../../objects/pods/node-shortages.ts'
import { podRequests } from '../../objects/pods/requests.ts'
import { isBound } from '../../objects/volumes/matching.ts'
import { decide } from '../cycle.ts'
import { plugins } from '../plugins/registry.ts'
import { Snapshot, without } from '../snapshot.ts'
import type { NodeState } from '../types.ts'
import type { VolumeState } from '../volumes.ts'

/** The cluster as the API lists it. */
export interface ListedCluster {
  readonly nodes: readonly Node[]
  readonly pods: readonly Pod[]
  readonly claims: readonly PersistentVolumeClaim[]
  readonly volumes: readonly PersistentVolume[]
}

/** A Pod's node, or why it would have none. */
export type Forecast = { readonly node: string } | { readonly why: string }

function volumeStateOf({ claims, volumes }: ListedCluster): VolumeState {
  return {
    claim: (key) => claims.find(({ metadata }) => `${metadata.namespace}/${metadata.name}` === key),
    volume: (name) => volumes.find(({ metadata }) => metadata.name === name),
    storageClass: () => undefined,
    candidates: () => [],
    csiDriver: () => undefined,
    csiNode: () => undefined,
    capacities: () => [],
  }
}

function withBoundClaims(pod: Pod, state: VolumeState): Pod {
  const exists = ({ persistentVolumeClaim, ephemeral }: Volume): boolean => {
    if (persistentVolumeClaim === undefined) return ephemeral === undefined
    const claim = state.claim(`${pod.metadata.namespace}/${persistentVolumeClaim.claimName}`)
    return claim !== undefined && isBound(claim)
  }
  return { ...pod, spec: { containers: [], ...pod.spec, volumes: pod.spec?.volumes?.filter(exists) } }
}

function afterPreemption(state: NodeState, pod: Pod): NodeState {
  const victims = state.pods.filter((other) => priorityOf(other) < priorityOf(pod))
  return without(state, new Set(victims.map(({ metadata }) => metadata.uid ?? '')))
}

/** The scheduler names only the taint that a shortage causes. */
function shortageLines(nodes: readonly Node[]): readonly string[] {
  return nodes.flatMap((node) =>
    shortagesOf(node).map(({ cause, remedy }) => `${node.metadata.name}: ${cause}. ${remedy}`),
  )
}

/** Returns a function that places one Pod after the other; each takes its room from the later ones. */
export function forecaster(listed: ListedCluster, stopping: readonly Pod[]): (pod: Pod) => Forecast {
  const snapshot = new Snapshot()
  for (const node of listed.nodes) snapshot.setNode(node)
  for (const pod of listed.pods) if (pod.metadata.deletionTimestamp === undefined) snapshot.setPod(pod)
  for (const pod of stopping) snapshot.removePod(pod)
  const volumes = volumeStateOf(listed)
  const provides = (resource: string): boolean => stopping.some((pod) => podRequests(pod).has(resource))
  const surroundings = { volumes, suspects: new Set<string>(), namespaceLabels: () => undefined }
  const random = seededRandom(1)
  let count = 0
  return (wanted) => {
    const pod = withBoundClaims({ ...wanted, metadata: { ...wanted.metadata, uid: `forecast-${count++}` } }, volumes)
    const cluster = { ...snapshot.cluster(surroundings), devices: { verdict: {}, provides } }
    let decision = decide(pod, cluster, plugins, random)
    if (decision.kind === 'unschedulable' && pod.spec?.preemptionPolicy !== 'Never')
      decision = decide(
        pod,
        { ...cluster, nodes: cluster.nodes.map((state) => afterPreemption(state, pod)) },
        plugins,
        random,
      )
    if (decision.kind === 'unschedulable') return { why: [decision.why, ...shortageLines(listed.nodes)].join('\n  ') }
    snapshot.assume(pod, decision.name)
    return { node: decision.name }
  }
}
