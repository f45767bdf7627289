// Reads what a project's namespace holds, whoever made it.
import { ifOutOfReach } from '../../client/errors.ts'
import { groupVersion, type ResourceType } from '../../client/resource-types.ts'
import * as types from '../../client/resource-types.ts'
import type { ApiObject } from '../../client/types.ts'
import type { ProjectObject, Typed, WorkloadObject } from '../convert/types.ts'
import type { Running } from './health.ts'
import type { Session } from './session.ts'

/** Without a namespace it is the whole cluster. */
type Place = Pick<Session, 'client'> & { readonly namespace: string | undefined }

async function itemsOf<T extends ApiObject>(
  { client, namespace }: Place,
  type: ResourceType<T>,
): Promise<readonly T[]> {
  return (await client.resource(type).list({ namespace })).items
}

/** The items of a list do not say what they are. */
async function typed<Kind extends string, T extends ApiObject>(
  place: Place,
  kind: Kind,
  type: ResourceType<T>,
): Promise<readonly Typed<Kind, T>[]> {
  const items = await itemsOf(place, type)
  return items.map((item) => ({
    ...item,
    apiVersion: groupVersion(type),
    kind,
    metadata: { ...item.metadata, name: item.metadata.name ?? '' },
  }))
}

/** The objects that run Pods. */
export async function readWorkloads(place: Place): Promise<readonly WorkloadObject[]> {
  const lists = await Promise.all([
    typed(place, 'Deployment', types.deployments),
    typed(place, 'DaemonSet', types.daemonSets),
    typed(place, 'Job', types.jobs),
    // A role that was written for deployments without schedules may not list these.
    typed(place, 'CronJob', types.cronJobs).catch(ifOutOfReach([])),
  ])
  return lists.flat()
}

/** All objects of the kinds that a project can have. */
export async function readObjects(place: Place): Promise<readonly ProjectObject[]> {
  const lists = await Promise.all([
    typed(place, 'PersistentVolumeClaim', types.persistentVolumeClaims),
    typed(place, 'ConfigMap', types.configMaps),
    typed(place, 'Secret', types.secrets),
    typed(place, 'NetworkPolicy', types.networkPolicies),
    typed(place, 'Service', types.services),
    readWorkloads(place),
    typed(place, 'Ingress', types.ingresses),
  ])
  return lists.flat()
}

/**
 * The workloads, and what their controllers have made of them: that is read later, so it is at least as new as their
 * status.
 */
export async function readRunning(place: Place): Promise<Running> {
  const workloads = await readWorkloads(place)
  const [replicaSets, revisions, pods] = await Promise.all([
    itemsOf(place, types.replicaSets),
    itemsOf(place, types.controllerRevisions),
    itemsOf(place, types.pods),
  ])
  return { workloads, replicaSets, revisions, pods }
}
