// Where the kinds differ in how their metadata is treated, as the reference server answers. These are habits of the API's groups and not
// rules of the objects, so they stand together here; kind.ts applies them.
import type { ResourceNames } from './types.ts'

/** How a kind treats its metadata. */
export interface Conventions {
  /** An update must name the version that it changes. */
  readonly needsVersion: boolean
  /** Finalizers need no domain in front. */
  readonly hasPlainFinalizers: boolean
  /** An update is held to the kind's rule for names as well, which matters for `generateName`. */
  readonly checksNamesAgain: boolean
  /** The fields of the metadata that a write to the status cannot change. */
  readonly statusKeeps: readonly string[]
}

const admission = 'admissionregistration.k8s.io/*'
const apiServices = 'apiregistration.k8s.io/apiservices'
const definitions = 'apiextensions.k8s.io/customresourcedefinitions'
const leases = 'coordination.k8s.io/leases'
const budgets = 'policy/poddisruptionbudgets'
const runtimeClasses = 'node.k8s.io/runtimeclasses'

const needingVersion = new Set([
  admission, apiServices, definitions, leases, budgets, runtimeClasses,
  'storage.k8s.io/csidrivers', 'storage.k8s.io/csinodes', 'storage.k8s.io/csistoragecapacities', 'storage.k8s.io/volumeattachments',
])

const withPlainFinalizers = new Set([admission, apiServices, definitions, leases, budgets, runtimeClasses, '/events'])

const checkingNamesOnce = new Set([
  definitions, leases, '/events', '/podtemplates', '/resourcequotas', '/services', 'events.k8s.io/events', 'autoscaling/*', 'batch/cronjobs',
  'apps/daemonsets', 'apps/deployments', 'apps/replicasets', 'apps/statefulsets', 'networking.k8s.io/servicecidrs',
  'resource.k8s.io/resourceslices', 'scheduling.k8s.io/priorityclasses', 'storage.k8s.io/csidrivers',
])

const allThatClientsSet = ['labels', 'annotations', 'finalizers', 'ownerReferences']

const keptByStatus = new Map<string, readonly string[]>([
  ['/pods', ['ownerReferences']],
  ['apps/deployments', ['labels']],
  [admission, allThatClientsSet],
  [apiServices, allThatClientsSet],
  ['flowcontrol.apiserver.k8s.io/*', allThatClientsSet],
  ['networking.k8s.io/servicecidrs', allThatClientsSet],
  ['resource.k8s.io/resourceclaims', allThatClientsSet],
  ['storage.k8s.io/volumeattachments', allThatClientsSet],
])

const ofCustomResources: Conventions = { needsVersion: true, hasPlainFinalizers: true, checksNamesAgain: false, statusKeeps: allThatClientsSet }

/** The conventions of a kind. */
export function conventionsOf({ group, resource }: Pick<ResourceNames, 'group' | 'resource'>, isCustom: boolean): Conventions {
  if (isCustom) return ofCustomResources
  const [own, ofGroup] = [`${group}/${resource}`, `${group}/*`]
  const isIn = (kinds: ReadonlySet<string>): boolean => kinds.has(own) || kinds.has(ofGroup)
  return {
    needsVersion: isIn(needingVersion),
    hasPlainFinalizers: isIn(withPlainFinalizers),
    checksNamesAgain: !isIn(checkingNamesOnce),
    statusKeeps: keptByStatus.get(own) ?? keptByStatus.get(ofGroup) ?? [],
  }
}
