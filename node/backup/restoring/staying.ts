// Which objects of a backup stay away from a cluster, because they tell of machines and programs that ran then, and the
// cluster makes its own. Pure.
import { isTrue, objectsIn, stringIn, valueIn } from '../../objects/access.ts'
import { apiBalancer, apiService } from '../../objects/api-services.ts'
import type { JsonObject } from '../../objects/json.ts'
import { oneOffLabel } from '../../objects/pods/projects.ts'
import { allocatorName, managedByLabel, ownServiceCidr } from '../../objects/services/service-ranges.ts'
import { hostFolderLabel } from '../../objects/volumes/host-folders.ts'
import { siteChecksLabel } from '../../ingress/model/site-checks.ts'
import { dnsLabel } from '../../public-dns/model/status.ts'

/** What an object's key in the state says of it. */
export interface Place {
  /** `apps/deployments`, `core/pods`. */
  readonly resource: string
  /** Empty for what is in none. */
  readonly namespace: string
  readonly name: string
}

/** Reads a key: `/registry/<group>/<resource>/[<namespace>/]<name>`. */
export function placeOf(key: string): Place {
  const parts = key.split('/')
  const [, , group = '', resource = '', ...rest] = key.includes('%') ? parts.map(decodeURIComponent) : parts
  return {
    resource: `${group}/${resource}`,
    namespace: rest.length > 1 ? (rest[0] ?? '') : '',
    name: rest.at(-1) ?? '',
  }
}

/** Of machines, of the moment, or made from other objects. */
const never = new Set([
  'core/events',
  'events.k8s.io/events',
  'coordination.k8s.io/leases',
  'storage.k8s.io/csinodes',
  'storage.k8s.io/csistoragecapacities',
  'storage.k8s.io/volumeattachments',
  'certificates.k8s.io/certificatesigningrequests',
  'resource.k8s.io/resourceslices',
])

/** The ConfigMaps in which a cluster publishes its own CA. */
const ofAuthority = new Set(['kube-root-ca.crt', 'extension-apiserver-authentication'])

/** Labels of what controllers make for Services; what people have made themselves has none. */
const managed: { readonly [resource: string]: string } = {
  'core/endpoints': 'endpoints.kubernetes.io/managed-by',
  'discovery.k8s.io/endpointslices': 'endpointslice.kubernetes.io/managed-by',
}
const serviceName = 'kubernetes.io/service-name'

const ofApi = (namespace: string, name: string): boolean =>
  [apiService, apiBalancer].some((one) => one.namespace === namespace && one.name === name)

/** The one that manages an object, by its uid. */
export function controllerOf(object: JsonObject): { readonly uid: string; readonly kind: string } | undefined {
  const owner = objectsIn(object, 'metadata', 'ownerReferences').find((one) => isTrue(one, 'controller'))
  return owner === undefined ? undefined : { uid: stringIn(owner, 'uid'), kind: stringIn(owner, 'kind') }
}

/** Whether an object stays away; `ended` is for Pods that nobody would start again. */
export function staysAway({ resource, namespace, name }: Place, object: JsonObject): 'cluster' | 'ended' | undefined {
  const label = managed[resource]
  if (never.has(resource) || (resource === 'core/configmaps' && ofAuthority.has(name))) return 'cluster'
  // It says what is at the DNS provider now, which a restore does not set back.
  if (valueIn(object, 'metadata', 'labels', dnsLabel) !== undefined) return 'cluster'
  // It says how the sites of the original answered.
  if (valueIn(object, 'metadata', 'labels', siteChecksLabel) !== undefined) return 'cluster'
  // A restore writes its own for the host folders that it fills.
  if (valueIn(object, 'metadata', 'labels', hostFolderLabel) !== undefined) return 'cluster'
  if (resource === 'core/services' && ofApi(namespace, name)) return 'cluster'
  if (resource === 'networking.k8s.io/servicecidrs' && name === ownServiceCidr) return 'cluster'
  if (
    resource === 'networking.k8s.io/ipaddresses' &&
    stringIn(object, 'metadata', 'labels', managedByLabel) === allocatorName
  )
    return 'cluster'
  if (label !== undefined) {
    const service = resource === 'core/endpoints' ? name : stringIn(object, 'metadata', 'labels', serviceName)
    return ofApi(namespace, service) || valueIn(object, 'metadata', 'labels', label) !== undefined
      ? 'cluster'
      : undefined
  }
  // It was on its way out.
  if (valueIn(object, 'metadata', 'deletionTimestamp') !== undefined) return 'ended'
  // A command of `shoal run` that was in progress would start again.
  if (valueIn(object, 'metadata', 'labels', oneOffLabel) !== undefined) return 'ended'
  const manager = controllerOf(object)
  // What a Pod has for itself goes with it: another Pod gets another.
  if (resource === 'core/pods' ? manager !== undefined : manager?.kind === 'Pod') return 'cluster'
  return resource === 'core/pods' && ['Succeeded', 'Failed'].includes(stringIn(object, 'status', 'phase'))
    ? 'ended'
    : undefined
}
