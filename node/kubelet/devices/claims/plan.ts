// Which claims a Pod needs on its machine, when it may have them, and which of their devices each container gets. Pure.
// Source: Kubernetes API reference, ResourceRequirements.claims and ContainerStatus.allocatedResourcesStatus.
import {
  deviceId,
  isOwnedBy,
  isReservedFor,
  mainRequest,
  notOwned,
  referenceOf,
  resultsOf,
} from '../../../objects/devices/claims.ts'
import type { Container, Pod } from '../../../objects/generated/core-v1.ts'
import type { ResourceClaim } from '../../../objects/generated/resource-v1.ts'
import { sameJson } from '../../../objects/pods/fnv.ts'
import type { HeldClaim, PreparedDevice } from './types.ts'

/** A claim of a Pod by its name; `isOwn` if it must have been made for the Pod. */
export interface WantedClaim {
  readonly name: string
  readonly isOwn: boolean
}

/** All claims of the Pod, also those that no container names; undefined while one of them is still to be made. */
export function wantedClaims(pod: Pod): readonly WantedClaim[] | undefined {
  const references = (pod.spec?.resourceClaims ?? []).map((entry) => referenceOf(pod, entry))
  if (references.some(({ kind }) => kind === 'notMade')) return undefined
  const named = references.flatMap((reference) =>
    'name' in reference ? [{ name: reference.name, isOwn: reference.kind === 'own' }] : [],
  )
  const extended = pod.status?.extendedResourceClaimStatus?.resourceClaimName
  return extended === undefined ? named : [...named, { name: extended, isOwn: true }]
}

/** The claim as it is kept, before any Pod or driver has it. */
export function heldClaimOf(claim: ResourceClaim): HeldClaim {
  const { uid = '', name = '', namespace = '' } = claim.metadata
  const allocated = resultsOf(claim).map(({ driver, pool, device, shareID, adminAccess }) => ({
    driver,
    pool,
    device,
    shareID,
    adminAccess,
  }))
  return { uid, name, namespace, allocated, pods: [], asked: [] }
}

const exclusiveDevices = ({ allocated }: HeldClaim): readonly string[] =>
  allocated.filter(({ shareID, adminAccess }) => shareID === undefined && adminAccess !== true).map(deviceId)

/** Why the Pod cannot have the claim now, while the machine holds these. */
export function obstacleTo(
  pod: Pod,
  { isOwn }: WantedClaim,
  claim: ResourceClaim,
  held: readonly HeldClaim[],
): string | undefined {
  const wanted = heldClaimOf(claim)
  if (isOwn && !isOwnedBy(claim, pod)) return notOwned(claim, pod)
  if (!isReservedFor(claim, pod))
    return `pod ${pod.metadata.name} (${pod.metadata.uid}) is not allowed to use ResourceClaim ${wanted.name} (${wanted.uid})`
  const sameName = held.find(
    ({ namespace, name, uid }) => namespace === wanted.namespace && name === wanted.name && uid !== wanted.uid,
  )
  if (sameName !== undefined)
    return `old ResourceClaim with same name ${sameName.name} and different UID ${sameName.uid} still exists`
  // A Pod that was deleted by force, or while this machine was away, has lost its devices in the API before it lost
  // them here.
  const devices = exclusiveDevices(wanted)
  const earlier = held.find((other) =>
    other.uid === wanted.uid
      ? !sameJson(other.allocated, wanted.allocated)
      : exclusiveDevices(other).some((id) => devices.includes(id)),
  )
  return earlier === undefined
    ? undefined
    : `an earlier Pod still has devices of ResourceClaim ${earlier.namespace}/${earlier.name} on this node`
}

/** What a container has of one claim. */
export interface ClaimUse {
  /** As the container's status names it. */
  readonly name: string
  readonly claim: HeldClaim
  readonly devices: readonly PreparedDevice[]
}

/** What the container has of its Pod's claims, as far as they are prepared. */
export function usesOf(
  pod: Pod,
  container: Pick<Container, 'name' | 'resources'>,
  held: readonly HeldClaim[],
): readonly ClaimUse[] {
  const use = (name: string, claimName: string | undefined, requests: readonly string[]): readonly ClaimUse[] => {
    const claim = held.find((one) => one.name === claimName)
    const isMeant = (device: PreparedDevice): boolean =>
      requests.length === 0 ||
      device.requests.length === 0 ||
      device.requests.some((request) => requests.includes(mainRequest(request)))
    return claim?.devices === undefined ? [] : [{ name, claim, devices: claim.devices.filter(isMeant) }]
  }
  const named = (container.resources?.claims ?? []).flatMap(({ name, request = '' }) => {
    const entry = pod.spec?.resourceClaims?.find((one) => one.name === name)
    const reference = entry === undefined ? undefined : referenceOf(pod, entry)
    const claimName = reference !== undefined && 'name' in reference ? reference.name : undefined
    return request === '' ? use(`claim:${name}`, claimName, []) : use(`claim:${name}/${request}`, claimName, [request])
  })
  const { resourceClaimName, requestMappings = [] } = pod.status?.extendedResourceClaimStatus ?? {}
  const byResource = Map.groupBy(
    requestMappings.filter(({ containerName }) => containerName === container.name),
    ({ resourceName }) => resourceName,
  )
  const extended = [...byResource].flatMap(([resource, mappings]) =>
    use(
      resource,
      resourceClaimName,
      mappings.map(({ requestName }) => requestName),
    ),
  )
  return [...named, ...extended]
}
