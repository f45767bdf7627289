// The kinds of objects that a project consists of, how they are named to people, and whose they are. Pure.
import {
  configMaps,
  cronJobs,
  daemonSets,
  deployments,
  ingresses,
  jobs,
  namespaces,
  networkPolicies,
  persistentVolumeClaims,
  resourceType,
  secrets,
  services,
} from '../../client/resource-types.ts'
import type { ResourceType } from '../../client/resource-types.ts'
import type { ApiObject } from '../../client/types.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { managerLabel, projectLabel, type ProjectObject, serviceLabel, type WorkloadObject } from '../convert/types.ts'

export type Kind = ProjectObject['kind']

const types = {
  Namespace: namespaces,
  PersistentVolumeClaim: persistentVolumeClaims,
  ConfigMap: configMaps,
  Secret: secrets,
  NetworkPolicy: networkPolicies,
  Service: services,
  Deployment: deployments,
  DaemonSet: daemonSets,
  Job: jobs,
  CronJob: cronJobs,
  Ingress: ingresses,
} satisfies Record<Kind, unknown>

/** Where the objects of a kind are in the API. */
export function typeOf(kind: Kind): ResourceType {
  const { group, version, resource, namespaced } = types[kind]
  return resourceType(group, version, resource, kind, namespaced)
}

/** The value of `managerLabel`, and the field manager of server-side apply. */
export const manager = 'shoal'

/** Such as `deployment/web`: unique in a namespace, and what kubectl takes. */
export const keyOf = ({ kind, metadata }: ProjectObject): string => `${kind.toLowerCase()}/${metadata.name}`

/** Whether it runs Pods. */
export const isWorkload = (object: ProjectObject): object is WorkloadObject =>
  object.kind === 'Deployment' || object.kind === 'DaemonSet' || object.kind === 'Job' || object.kind === 'CronJob'

/** Whether it holds data. */
export const isVolume = ({ kind }: ProjectObject): boolean => kind === 'PersistentVolumeClaim'

/** The hosts that it serves, if it is an Ingress. */
export const hostsOf = (object: ProjectObject): readonly string[] =>
  (object.kind === 'Ingress' ? (object.spec?.rules ?? []) : []).flatMap(({ host }) => host ?? [])

/** The path prefixes that it serves on each of its hosts. */
export function pathsOf(object: ProjectObject | undefined): readonly string[] {
  const rule = object?.kind === 'Ingress' ? object.spec?.rules?.[0] : undefined
  return rule?.http?.paths.map(({ path = '/' }) => path) ?? ['/']
}

/** The Ingress that gets the requests for a path of a host: the one with the longest matching prefix. */
export function ingressFor(objects: readonly ProjectObject[], host: string, path: string): ProjectObject | undefined {
  const matches = objects
    .filter((object) => hostsOf(object).includes(host))
    .flatMap((object) => pathsOf(object).map((prefix) => ({ object, prefix })))
    .filter(({ prefix }) => prefix === '/' || `${path}/`.startsWith(`${prefix}/`))
  return matches.toSorted((a, b) => b.prefix.length - a.prefix.length)[0]?.object
}

/** The service that it belongs to; empty if it is of the whole project. */
export const serviceOf = ({ metadata }: ApiObject): string => metadata.labels?.[serviceLabel] ?? ''

/**
 * The project that `shoal deploy` made it for, if any. What a controller makes may have its maker's labels, and is that
 * controller's.
 */
export function projectOf({ metadata }: ApiObject): string | undefined {
  const isDeployed = metadata.labels?.[managerLabel] === manager && controllerOf(metadata) === undefined
  return isDeployed ? metadata.labels?.[projectLabel] : undefined
}
