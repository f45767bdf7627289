// Before a command stops Pods, checks that their successors would be admitted and scheduled, and that their nodes have
// the images and devices. A user who may not read the nodes gets the scheduler's answer through a trial Pod.
import { ifOutOfReach } from '../../client/errors.ts'
import * as types from '../../client/resource-types.ts'
import { uploadHost } from '../../objects/images/reference.ts'
import type { Container, Pod } from '../../objects/generated/core-v1.ts'
import { isPodReady } from '../../objects/pods/lifecycle.ts'
import type { ListedCluster } from '../../scheduler/placing/forecast.ts'
import { admit } from './admission.ts'
import { successorBlocked } from './errors.ts'
import type { Session } from './session.ts'
import type { Successor } from './successors.ts'
import { deleteTrialPod, isTrialPod, runTrial, type Trial, withDevices } from './trial-pod.ts'

/** How successors are checked. */
export interface PreflightOptions {
  /** How long a pull may take. */
  readonly timeoutMs?: number | undefined
  /** Whether this command has just made sure that the cluster has the images that no registry has. */
  readonly hasSentImages?: boolean
}

/** Undefined if the user is limited to a namespace. */
async function readCluster({ client, namespace }: Session): Promise<ListedCluster | undefined> {
  const lists = await Promise.all([
    client.resource(types.nodes).list({}),
    client.resource(types.pods).list({}),
    client.resource(types.persistentVolumeClaims).list({ namespace }),
    client.resource(types.persistentVolumes).list({}),
  ]).catch(ifOutOfReach(undefined))
  if (lists === undefined) return undefined
  const [nodes, pods, claims, volumes] = lists
  return { nodes: nodes.items, pods: pods.items, claims: claims.items, volumes: volumes.items }
}

const containersOf = ({ spec }: Pod): readonly Container[] => [
  ...(spec?.initContainers ?? []),
  ...(spec?.containers ?? []),
]

/** One container for each image that the node may lack. A Node's list of images can be out of date. */
function toPull(
  { pod, replaces }: Successor,
  node: string | undefined,
  options: PreflightOptions,
): readonly Container[] {
  const local = replaces.filter((old) => isPodReady(old) && (node === undefined || old.spec?.nodeName === node))
  const present = new Set(local.flatMap(containersOf).map(({ image }) => image))
  const lacking = containersOf(pod).filter(({ image = '', imagePullPolicy }) => {
    if (options.hasSentImages === true && image.startsWith(`${uploadHost}/`)) return false
    return imagePullPolicy === 'Always' || !present.has(image)
  })
  return [...new Map(lacking.map((container) => [container.image, container])).values()]
}

/** The node of each successor. Throws SHOAL_SUCCESSOR_BLOCKED. */
async function place(cluster: ListedCluster | undefined, successors: readonly Successor[]): Promise<readonly string[]> {
  if (cluster === undefined) return []
  const { forecaster } = await import('../../scheduler/placing/forecast.ts')
  const forecast = forecaster(
    cluster,
    successors.flatMap(({ replaces }) => replaces),
  )
  return successors.map(({ service, pod }) => {
    const result = forecast(pod)
    if ('why' in result) throw successorBlocked.make({ service, reason: result.why })
    return result.node
  })
}

/** `pods` are those of the namespace. Throws SHOAL_SUCCESSOR_BLOCKED. */
export async function checkSuccessors(
  session: Session,
  successors: readonly Successor[],
  pods: readonly Pod[],
  options: PreflightOptions,
): Promise<void> {
  const leftovers = pods.filter(isTrialPod)
  for (const { metadata } of leftovers) await deleteTrialPod(session, metadata.name ?? '')
  if (successors.length === 0) return
  const going = new Set([...leftovers, ...successors.flatMap(({ replaces }) => replaces)])
  const staying = pods.filter((pod) => !going.has(pod) && pod.metadata.deletionTimestamp === undefined)
  const [admitted, cluster] = await Promise.all([admit(session, successors, staying), readCluster(session)])
  const nodes = await place(cluster, admitted)
  const trials = admitted
    .map((each, index): Trial => ({ ...each, node: nodes[index], pulled: toPull(each, nodes[index], options) }))
    .filter(({ pod, node, pulled }) => node === undefined || pulled.length > 0 || withDevices(pod).length > 0)
  // One for each service: the other replicas serve while one of them pulls.
  for (const trial of new Map(trials.map((each) => [each.service, each])).values())
    await runTrial(session, trial, options.timeoutMs)
  // The images may have filled a disk.
  if (cluster !== undefined && trials.length > 0) await place(await readCluster(session), admitted)
}
