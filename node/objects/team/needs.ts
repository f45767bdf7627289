// Which grants an object needs in a confined project. A Pod needs none if it meets the baseline level of the Pod
// Security Standards, and avoids the ways out of a namespace that those do not cover. Pure.
import { has, isTrue, numberIn, objectIn, objectsIn, stringIn, stringsIn, valueIn } from '../access.ts'
import { isExtendedResource } from '../devices/extended-resources.ts'
import type { JsonObject } from '../json.ts'
import { sharedNetworkPrefix } from '../pods/projects.ts'
import { containersOf, defaultCapabilities, safeSysctls, violationsOf } from '../pods/security-levels.ts'
import { ownIngressClass } from '../services/ingress-class.ts'
import { addressAnnotations, addressesIn, poolAnnotations } from '../services/address-requests.ts'
import { onPeersAnnotation } from '../services/on-peers.ts'
import { ownStorageClass } from '../volumes/classes.ts'
import { segmentsOf } from '../volumes/host-folders.ts'
import { readOnlySuffix } from './grants.ts'

type Needs = readonly string[]

const when = (isNeeded: boolean, grant: string): Needs => (isNeeded ? [grant] : [])

/** `kind=value`, unless the value is empty or the one that is free. */
const named = (kind: string, value: string, free = ''): Needs =>
  when(value !== '' && value !== free, `${kind}=${value}`)

/** What follows the number of a port: `/udp`, or nothing for TCP. */
export function protocolSuffix(port: JsonObject): string {
  const protocol = stringIn(port, 'protocol').toLowerCase()
  return ['', 'tcp'].includes(protocol) ? '' : `/${protocol}`
}

function portNeeds(port: JsonObject, field: 'port' | 'hostPort'): Needs {
  const number = numberIn(port, field) ?? 0
  const address = stringIn(port, 'hostIP')
  const prefix = ['', '0.0.0.0'].includes(address) ? '' : `${address}:`
  return when(number !== 0, `port=${prefix}${number}${protocolSuffix(port)}`)
}

/** By another class or by a name, a claim could bind a PersistentVolume that was prepared for somebody else. */
function claimNeeds(claim: JsonObject): Needs {
  const className = has(claim, 'spec', 'storageClassName')
    ? stringIn(claim, 'spec', 'storageClassName')
    : ownStorageClass
  return [
    ...when(className !== ownStorageClass, `storage-class=${className}`),
    ...named('storage-class', stringIn(claim, 'metadata', 'annotations', 'volume.beta.kubernetes.io/storage-class')),
    ...named('volume', stringIn(claim, 'spec', 'volumeName')),
  ]
}

function folderNeed(volume: JsonObject, pod: JsonObject): string {
  const mounts = containersOf(pod).flatMap((container) => objectsIn(container, 'volumeMounts'))
  const isWritten = mounts.some((mount) => mount['name'] === volume['name'] && !isTrue(mount, 'readOnly'))
  const path = stringIn(volume, 'hostPath', 'path')
  // Without the escapes, a path could pass for another one with the suffix.
  const names = segmentsOf(path).map((name) => name.replaceAll('%', '%25').replaceAll(':', '%3A'))
  return `folder=${path.startsWith('/') ? '/' : ''}${names.join('/')}${isWritten ? '' : readOnlySuffix}`
}

/** Any other type needs a grant, including those that Kubernetes adds later. */
const freeVolumeTypes = [
  'configMap',
  'downwardAPI',
  'emptyDir',
  'image',
  'persistentVolumeClaim',
  'projected',
  'secret',
]

function volumeNeeds(volume: JsonObject, pod: JsonObject): Needs {
  const types = Object.keys(volume).filter((field) => field !== 'name' && has(volume, field))
  return types.flatMap((type) => {
    if (type === 'hostPath') return folderNeed(volume, pod)
    if (type === 'nfs') return `nfs=${stringIn(volume, 'nfs', 'server')}:${stringIn(volume, 'nfs', 'path')}`
    if (type === 'ephemeral') return claimNeeds(objectIn(volume, 'ephemeral', 'volumeClaimTemplate'))
    return when(!freeVolumeTypes.includes(type), `volume-type=${type}`)
  })
}

function containerNeeds(container: JsonObject, hasHostNetwork: boolean): Needs {
  const added = stringsIn(container, 'securityContext', 'capabilities', 'add').map((name) => name.toUpperCase())
  const resources = ['limits', 'requests'].flatMap((field) => Object.keys(objectIn(container, 'resources', field)))
  const devices = resources.filter((name) => isExtendedResource(name) || name.startsWith('deviceclass.'))
  const ports = hasHostNetwork ? [] : objectsIn(container, 'ports')
  return [
    ...when(isTrue(container, 'securityContext', 'privileged'), 'privileged'),
    ...added.filter((name) => !defaultCapabilities.includes(name)).map((name) => `capability=${name}`),
    ...devices.map((name) => `device=${name}`),
    ...ports.flatMap((port) => portNeeds(port, 'hostPort')),
  ]
}

/** The baseline checks that have grants of their own. `unconfined` stands for all others. */
const itemizedChecks = [
  'privileged',
  'non-default capabilities',
  'host namespaces',
  'hostPath volumes',
  'hostPort',
  'forbidden sysctls',
]

/** A Pod joins such a network by a label, and a Service gets its name resolved there. */
const networkNeeds = (object: JsonObject): Needs =>
  Object.keys(objectIn(object, 'metadata', 'labels'))
    .filter((label) => label.startsWith(sharedNetworkPrefix))
    .map((label) => `network=${label.slice(sharedNetworkPrefix.length)}`)

function podNeeds(pod: JsonObject): Needs {
  const spec = objectIn(pod, 'spec')
  const isUnconfined = violationsOf(pod, 'baseline', Infinity).some(([check]) => !itemizedChecks.includes(check))
  const sysctls = objectsIn(spec, 'securityContext', 'sysctls').map((sysctl) => stringIn(sysctl, 'name'))
  const repelling = objectsIn(spec, 'affinity', 'podAntiAffinity', 'requiredDuringSchedulingIgnoredDuringExecution')
  const repelsOthers = repelling.some((term) => has(term, 'namespaces') || has(term, 'namespaceSelector'))
  return [
    ...containersOf(pod).flatMap((container) => containerNeeds(container, isTrue(spec, 'hostNetwork'))),
    ...objectsIn(spec, 'volumes').flatMap((volume) => volumeNeeds(volume, pod)),
    ...networkNeeds(pod),
    ...sysctls.filter((name) => !safeSysctls.includes(name)).map((name) => `sysctl=${name}`),
    ...when(isTrue(spec, 'hostNetwork'), 'host-network'),
    ...when(isTrue(spec, 'hostPID'), 'host-pid'),
    ...when(isTrue(spec, 'hostIPC'), 'host-ipc'),
    ...when(isUnconfined, 'unconfined'),
    ...when(repelsOthers, 'anti-affinity'),
    ...named('service-account', stringIn(spec, 'serviceAccountName'), 'default'),
    ...named('priority-class', stringIn(spec, 'priorityClassName')),
    ...named('runtime-class', stringIn(spec, 'runtimeClassName')),
  ]
}

const workloadNeeds = (workload: JsonObject): Needs => [
  ...podNeeds(objectIn(workload, 'spec', 'template')),
  ...objectsIn(workload, 'spec', 'volumeClaimTemplates').flatMap(claimNeeds),
]

function serviceNeeds(service: JsonObject): Needs {
  const spec = objectIn(service, 'spec')
  const ports = objectsIn(spec, 'ports')
  const isBalancer = spec['type'] === 'LoadBalancer'
  const isOnNodes = stringIn(service, 'metadata', 'annotations', onPeersAnnotation) === 'true'
  const allocates = isBalancer ? valueIn(spec, 'allocateLoadBalancerNodePorts') !== false : spec['type'] === 'NodePort'
  const hasNodePorts = ports.some((port) => (numberIn(port, 'nodePort') ?? 0) !== 0)
  return [
    ...(isBalancer ? ports.flatMap((port) => portNeeds(port, 'port')) : []),
    ...when(isBalancer && !isOnNodes, 'load-balancer'),
    ...when(allocates || hasNodePorts, 'node-ports'),
    ...stringsIn(spec, 'externalIPs').map((address) => `address=${address}`),
    ...named('address', stringIn(spec, 'loadBalancerIP')),
    // A pool that assigns nothing by itself has reserved addresses.
    ...[...addressAnnotations, ...poolAnnotations]
      .flatMap((key) => addressesIn(stringIn(service, 'metadata', 'annotations', key)))
      .map((address) => `address=${address}`),
    ...networkNeeds(service),
  ]
}

function ingressNeeds(ingress: JsonObject): Needs {
  const annotations = objectIn(ingress, 'metadata', 'annotations')
  const hosts = objectsIn(ingress, 'spec', 'rules').map((rule) => stringIn(rule, 'host') || '*')
  return [
    ...hosts.filter((host) => host.startsWith('*')).map((host) => `host=${host}`),
    ...when(has(ingress, 'spec', 'defaultBackend'), 'host=*'),
    // A node sends this request, and no network policy stops a node.
    ...named('auth-url', stringIn(annotations, 'nginx.ingress.kubernetes.io/auth-url')),
    ...named('ingress-class', stringIn(ingress, 'spec', 'ingressClassName'), ownIngressClass),
    ...named('ingress-class', stringIn(annotations, 'kubernetes.io/ingress.class'), ownIngressClass),
  ]
}

/** A controller writes the account's token into such a Secret. */
const secretNeeds = (secret: JsonObject): Needs =>
  named('service-account', stringIn(secret, 'metadata', 'annotations', 'kubernetes.io/service-account.name'))

/** A bound claim keeps the volume that it has. */
const storedClaimNeeds = (claim: JsonObject): Needs =>
  claimNeeds(claim).filter((need) => stringIn(claim, 'status', 'phase') !== 'Bound' || !need.startsWith('volume='))

/** A resource, in version `v1`, whose objects can need grants. */
export interface GrantedResource {
  readonly group: string
  readonly resource: string
  readonly needsOf: (object: JsonObject) => Needs
}

/** ReplicaSets are left out, because they keep the templates of past revisions. Their Pods are checked. */
export const grantedResources: readonly GrantedResource[] = [
  { group: 'apps', resource: 'deployments', needsOf: workloadNeeds },
  { group: 'apps', resource: 'daemonsets', needsOf: workloadNeeds },
  { group: 'apps', resource: 'statefulsets', needsOf: workloadNeeds },
  { group: 'batch', resource: 'jobs', needsOf: workloadNeeds },
  {
    group: 'batch',
    resource: 'cronjobs',
    needsOf: (cronJob) => workloadNeeds(objectIn(cronJob, 'spec', 'jobTemplate')),
  },
  { group: 'networking.k8s.io', resource: 'ingresses', needsOf: ingressNeeds },
  { group: '', resource: 'pods', needsOf: podNeeds },
  { group: '', resource: 'services', needsOf: serviceNeeds },
  { group: '', resource: 'secrets', needsOf: secretNeeds },
  { group: '', resource: 'persistentvolumeclaims', needsOf: storedClaimNeeds },
]
