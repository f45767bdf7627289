// Before volumes move, checks that the Pods which stop for it would be admitted again, and that the target node gets
// their images. Whether any node fits is for the scheduler to say, which it does before anything stops.
import * as types from '../../client/resource-types.ts'
import { copiesOf } from '../../copies/api.ts'
import { checkSuccessors } from '../../deploy/rollout/preflight.ts'
import { type SessionDeps, sessionOf } from '../../deploy/rollout/session.ts'
import type { Successor } from '../../deploy/rollout/successors.ts'
import { isTrialPod } from '../../deploy/rollout/trial-pod.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import { isPodReady } from '../../objects/pods/lifecycle.ts'
import { isReplaceable } from '../../objects/pods/shutdown.ts'
import { claimKeysOf } from '../../objects/volumes/claims.ts'
import { forecaster, type ListedCluster } from '../../scheduler/placing/forecast.ts'

/** The Pod that its controller would create, without the claims that still tie it to the old node. */
function recreated({ metadata: { namespace, labels, annotations }, spec }: Pod, nodeName?: string): Pod {
  const volumes = spec?.volumes?.map((volume) =>
    volume.persistentVolumeClaim === undefined ? volume : { name: volume.name, emptyDir: {} },
  )
  return {
    metadata: { namespace, labels, annotations },
    spec: { containers: [], ...spec, nodeName, volumes, ephemeralContainers: undefined },
  }
}

/** Like the scheduler, it prefers a node with a copy. Undefined if none fits. */
function likelyTarget(cluster: ListedCluster, pod: Pod): string | undefined {
  const holders = cluster.volumes
    .filter(({ spec }) => claimKeysOf(pod).includes(`${spec?.claimRef?.namespace}/${spec?.claimRef?.name}`))
    .flatMap((volume) => copiesOf(volume))
  const hasCopy = ({ metadata }: Node): boolean => holders.some(({ holder }) => holder === metadata.name)
  const others = cluster.nodes.filter(({ metadata }) => metadata.name !== pod.spec?.nodeName)
  return [others.filter(hasCopy), others]
    .map((nodes) => forecaster({ ...cluster, nodes }, [pod])(recreated(pod)))
    .find((forecast) => 'node' in forecast)?.node
}

/** `claims` are keys. Returns what to tell the user. Throws SHOAL_SUCCESSOR_BLOCKED. */
export async function checkMove(
  { client, clock }: Omit<SessionDeps, 'say'>,
  claims: readonly string[],
  target?: string,
): Promise<readonly string[]> {
  const [nodes, all, volumes] = await Promise.all([
    client.resource(types.nodes).list(),
    client.resource(types.pods).list(),
    client.resource(types.persistentVolumes).list(),
  ])
  // A trial Pod may belong to another command that is still running.
  const pods = all.items.filter((pod) => !isTrialPod(pod))
  const allowed = nodes.items.filter(({ metadata }) => target === undefined || metadata.name === target)
  const cluster = { nodes: allowed, pods, claims: [], volumes: volumes.items }
  const users = pods.filter((pod) => claimKeysOf(pod).some((key) => claims.includes(key)))
  const notes: string[] = []
  for (const old of users.filter(isReplaceable).filter(isPodReady)) {
    const node = likelyTarget(cluster, old)
    if (node === undefined) continue
    const { namespace = '', name = '' } = old.metadata
    const successor: Successor = { service: name, pod: recreated(old, node), replaces: [old] }
    const session = sessionOf(namespace, { client, clock, say: (line) => notes.push(line) })
    const neighbours = pods.filter(({ metadata }) => metadata.namespace === namespace)
    await checkSuccessors(session, [successor], neighbours, {})
  }
  return notes
}
