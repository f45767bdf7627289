// Where the kinds differ in how their metadata and their updates are treated, as the reference server answers. These
// are habits of the API's groups and not rules of the objects, so they stand together here; kind.ts applies them.
import type { ResourceNames } from './types.ts'

/** How a kind treats its metadata. */
export interface Conventions {
  /** An update must name the version that it changes. */
  readonly needsVersion: boolean
  /** Finalizers need no domain in front. */
  readonly hasPlainFinalizers: boolean
  /** An update is held to the kind's rule for names as well, which matters for `generateName`. */
  readonly checksNamesAgain: boolean
  /** What an update may not change in the metadata is checked twice; see repeated-causes.ts. */
  readonly checksMetadataTwice: boolean
  /** The checks of a new object run a second time in an update: before those of the change, or after them. */
  readonly checksSpecAgain: 'before' | 'after' | 'never'
  /** The fields that are checked then, if not all are. */
  readonly fieldsCheckedAgain?: RegExp | undefined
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
  admission,
  apiServices,
  definitions,
  leases,
  budgets,
  runtimeClasses,
  'storage.k8s.io/csidrivers',
  'storage.k8s.io/csinodes',
  'storage.k8s.io/csistoragecapacities',
  'storage.k8s.io/volumeattachments',
])

const withPlainFinalizers = new Set([admission, apiServices, definitions, leases, budgets, runtimeClasses, '/events'])

const checkingNamesOnce = new Set([
  definitions,
  leases,
  '/events',
  '/podtemplates',
  '/resourcequotas',
  '/services',
  'events.k8s.io/events',
  'autoscaling/*',
  'batch/cronjobs',
  'apps/daemonsets',
  'apps/deployments',
  'apps/replicasets',
  'apps/statefulsets',
  'networking.k8s.io/servicecidrs',
  'resource.k8s.io/resourceslices',
  'scheduling.k8s.io/priorityclasses',
  'storage.k8s.io/csidrivers',
])

const checkingMetadataOnce = new Set([
  admission,
  budgets,
  '/events',
  '/limitranges',
  '/persistentvolumes',
  'discovery.k8s.io/*',
  'flowcontrol.apiserver.k8s.io/*',
  'storage.k8s.io/csinodes',
  'storage.k8s.io/volumeattachments',
])

const checkingSomeAgain = new Map([
  ['/pods', /^spec\.(containers|initContainers)\[\d+\]\.image$/],
  ['/nodes', /^metadata\.taints/],
  ['/services', /^spec\.loadBalancerClass$/],
])

const checkingSpecAgainBefore = new Set([
  ...checkingSomeAgain.keys(),
  '/persistentvolumes',
  '/persistentvolumeclaims',
  '/replicationcontrollers',
  'batch/jobs',
  'networking.k8s.io/networkpolicies',
  'rbac.authorization.k8s.io/*',
  'resource.k8s.io/deviceclasses',
  'storage.k8s.io/csinodes',
  'storage.k8s.io/volumeattachments',
])

const checkingSpecAgainAfter = new Set([
  'resource.k8s.io/resourceclaims',
  'resource.k8s.io/resourceclaimtemplates',
  'storage.k8s.io/volumeattributesclasses',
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

const ofCustomResources: Conventions = {
  needsVersion: true,
  hasPlainFinalizers: true,
  checksNamesAgain: false,
  checksMetadataTwice: true,
  checksSpecAgain: 'never',
  statusKeeps: allThatClientsSet,
}

/** The conventions of a kind. */
export function conventionsOf(
  { group, resource }: Pick<ResourceNames, 'group' | 'resource'>,
  isCustom: boolean,
): Conventions {
  if (isCustom) return ofCustomResources
  const [own, ofGroup] = [`${group}/${resource}`, `${group}/*`]
  const isIn = (kinds: ReadonlySet<string>): boolean => kinds.has(own) || kinds.has(ofGroup)
  const otherwise = isIn(checkingSpecAgainAfter) ? 'after' : 'never'
  return {
    needsVersion: isIn(needingVersion),
    hasPlainFinalizers: isIn(withPlainFinalizers),
    checksNamesAgain: !isIn(checkingNamesOnce),
    checksMetadataTwice: !isIn(checkingMetadataOnce),
    checksSpecAgain: isIn(checkingSpecAgainBefore) ? 'before' : otherwise,
    fieldsCheckedAgain: checkingSomeAgain.get(own),
    statusKeeps: keptByStatus.get(own) ?? keptByStatus.get(ofGroup) ?? [],
  }
}
