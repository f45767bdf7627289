// Gives a Pod its service account and, unless account or Pod decline, the volume with a token, the cluster's CA and the
// namespace, mounted in every container. Source: Kubernetes documentation, "Configure Service Accounts for Pods".
import { has, objectsIn, stringIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { isMirrorPod, podReferences } from '../../objects/pods/references.ts'
import { tokenProjection } from '../../objects/pods/token-projection.ts'
import { forbidden } from '../status.ts'
import { findFresh } from './find-fresh.ts'
import type { AdmissionPlugin, AdmissionRequest, AdmissionWorld } from './types.ts'

const mountPath = '/var/run/secrets/kubernetes.io/serviceaccount'
const volumePrefix = 'kube-api-access-'

export const serviceAccount: AdmissionPlugin = {
  name: 'ServiceAccount',
  handles: ({ operation, definition, subresource }) =>
    operation === 'create' && definition.group === '' && definition.resource === 'pods' && subresource === '',
  admit: async (request, world) => {
    const { object } = request
    const spec = object['spec']
    const fault = isMirrorPod(object) ? mirrorFault(object) : undefined
    if (fault !== undefined) throw forbidden(request.definition, request.name, `a mirror pod may not ${fault}`)
    if (!isObject(spec) || isMirrorPod(object)) return object
    const name = typeof spec['serviceAccountName'] === 'string' && spec['serviceAccountName'] !== '' ? spec['serviceAccountName'] : 'default'
    const account = await findAccount(request, world, name)
    const named = { ...spec, serviceAccountName: name, serviceAccount: name }
    const withSecrets = inheritPullSecrets(named, account)
    if (!wantsToken(spec, account)) return { ...object, spec: withSecrets }
    return { ...object, spec: mountToken(withSecrets, knownVolume(spec) ?? `${volumePrefix}${world.suffix(5)}`) }
  },
}

/** A Pod that a kubelet runs by itself gets nothing from the cluster. */
function mirrorFault(pod: JsonObject): string | undefined {
  if (stringIn(pod, 'spec', 'serviceAccountName') !== '') return 'reference service accounts'
  if (podReferences(pod).secrets.size > 0) return 'reference secrets'
  const sources = objectsIn(pod, 'spec', 'volumes').flatMap((volume) => objectsIn(volume, 'projected', 'sources'))
  return sources.some((source) => has(source, 'serviceAccountToken')) ? 'use ServiceAccountToken volume projections' : undefined
}

async function findAccount(request: AdmissionRequest, world: AdmissionWorld, name: string): Promise<JsonObject> {
  const account = await findFresh(world, '', 'serviceaccounts', request.namespace, name)
  if (account !== undefined) return account
  throw forbidden(request.definition, request.name, `error looking up service account ${request.namespace}/${name}: serviceaccount "${name}" not found`)
}

function inheritPullSecrets(spec: JsonObject, account: JsonObject): JsonObject {
  const own = spec['imagePullSecrets']
  const theirs = account['imagePullSecrets']
  if ((Array.isArray(own) && own.length > 0) || !Array.isArray(theirs) || theirs.length === 0) return spec
  return { ...spec, imagePullSecrets: theirs }
}

function wantsToken(spec: JsonObject, account: JsonObject): boolean {
  if (typeof spec['automountServiceAccountToken'] === 'boolean') return spec['automountServiceAccountToken']
  return account['automountServiceAccountToken'] !== false
}

/** The volume with the token, if the Pod has it already: a container may have been added since. */
const knownVolume = (spec: JsonObject): string | undefined =>
  objectsIn(spec, 'volumes').map((volume) => stringIn(volume, 'name')).find((name) => name.startsWith(volumePrefix))

function mountToken(spec: JsonObject, volume: string): JsonObject {
  let mounted = 0
  const mount = (container: Json): Json => {
    if (!isObject(container)) return container
    const mounts: readonly Json[] = Array.isArray(container['volumeMounts']) ? container['volumeMounts'] : []
    if (mounts.some((other) => isObject(other) && other['mountPath'] === mountPath)) return container
    mounted++
    return { ...container, volumeMounts: [...mounts, { name: volume, readOnly: true, mountPath }] }
  }
  const listed = (field: string): readonly Json[] | undefined => {
    const containers = spec[field]
    return Array.isArray(containers) ? containers.map(mount) : undefined
  }
  const initContainers = listed('initContainers')
  const containers = listed('containers')
  if (mounted === 0) return spec
  const volumes: readonly Json[] = Array.isArray(spec['volumes']) ? spec['volumes'] : []
  return {
    ...spec,
    volumes: knownVolume(spec) === undefined ? [...volumes, { name: volume, projected: tokenProjection }] : volumes,
    ...(initContainers === undefined ? {} : { initContainers }),
    ...(containers === undefined ? {} : { containers }),
  }
}
