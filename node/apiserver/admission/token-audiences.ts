// For which audiences a node may have tokens of a Pod's account: those that the Pod's volumes name, and those that RBAC
// gives it. So a stolen machine gets no token for another service that believes the cluster.
// Source: Kubernetes documentation, "Using Node Authorization", service account token audience restriction.
import { authorize } from '../../identity/rbac.ts'
import { has, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { findFresh } from './find-fresh.ts'
import type { AdmissionRequest, AdmissionWorld } from './types.ts'

/** The CSI driver of a Pod's volume; empty if it has none. */
async function driverOf(volume: JsonObject, pod: JsonObject, world: AdmissionWorld): Promise<string> {
  const ownClaim = has(volume, 'ephemeral') ? `${stringIn(pod, 'metadata', 'name')}-${stringIn(volume, 'name')}` : ''
  const claimName = stringIn(volume, 'persistentVolumeClaim', 'claimName') || ownClaim
  if (claimName === '') return stringIn(volume, 'csi', 'driver')
  const claim = await findFresh(world, '', 'persistentvolumeclaims', stringIn(pod, 'metadata', 'namespace'), claimName)
  return stringIn(
    await findFresh(world, '', 'persistentvolumes', '', stringIn(claim, 'spec', 'volumeName')),
    'spec',
    'csi',
    'driver',
  )
}

async function isNamedByPod(audience: string, pod: JsonObject, world: AdmissionWorld): Promise<boolean> {
  const volumes = objectsIn(pod, 'spec', 'volumes')
  const projections = volumes
    .flatMap((volume) => objectsIn(volume, 'projected', 'sources'))
    .filter((source) => has(source, 'serviceAccountToken'))
  if (projections.some((source) => stringIn(source, 'serviceAccountToken', 'audience') === audience)) return true
  for (const volume of volumes) {
    const name = await driverOf(volume, pod, world)
    const driver = name === '' ? undefined : await findFresh(world, 'storage.k8s.io', 'csidrivers', '', name)
    if (objectsIn(driver, 'spec', 'tokenRequests').some((wish) => stringIn(wish, 'audience') === audience)) return true
  }
  return false
}

/**
 * Why the node may not have a token for the audience of this request; undefined if it may. No audience means the API
 * itself.
 */
export async function audienceRefusal(
  { object, user, namespace, name }: AdmissionRequest,
  pod: JsonObject,
  world: AdmissionWorld,
): Promise<string | undefined> {
  const [audience = '', ...more] = stringsIn(object, 'spec', 'audiences')
  if (more.length > 0) return 'node may only request 0 or 1 audiences'
  if (await isNamedByPod(audience, pod, world)) return undefined
  const asked = {
    kind: 'resource',
    verb: 'request-serviceaccounts-token-audience',
    group: '',
    resource: audience,
    subresource: '',
    namespace,
    name,
  } as const
  if (authorize(user, asked, world.rbac).allowed) return undefined
  return `audience ${JSON.stringify(audience)} not found in pod spec volume, ${user.name} is not authorized to request tokens for this audience`
}
