// The claim that the scheduler makes for a Pod's extended resources, where a class stands for them and no device plugin
// of the Node. As with device plugins, an init container uses the devices of the containers that start after it. Pure.
// Source: Kubernetes documentation, "Dynamic Resource Allocation", extended resource allocation by DRA.
import { extendedClaimAnnotation } from '../../objects/devices/claims.ts'
import type { Container, ContainerExtendedResourceRequest, Pod } from '../../objects/generated/core-v1.ts'
import type { DeviceRequest, ResourceClaim } from '../../objects/generated/resource-v1.ts'
import { amountsOf } from '../../objects/pods/requests.ts'

/** The claim, and which of its requests each container gets. */
export interface ExtendedClaim {
  readonly claim: ResourceClaim
  readonly mappings: readonly ContainerExtendedResourceRequest[]
}

/** What one container wants of one resource. */
interface Wish {
  readonly container: string
  /** The name of the request that would be its own. */
  readonly request: string
  readonly count: number
  /** An init container that has ended before the next one starts. */
  readonly isPassing: boolean
}

function wishesOf(pod: Pod, resource: string): readonly Wish[] {
  const { initContainers = [], containers = [] } = pod.spec ?? {}
  return [...initContainers, ...containers].flatMap((container: Container, at) => {
    const amounts = amountsOf(container.resources?.requests)
    const count = amounts.get(resource) ?? 0
    const request = `container-${at}-request-${[...amounts.keys()].sort().indexOf(resource)}`
    const isPassing = at < initContainers.length && container.restartPolicy !== 'Always'
    return count > 0 ? [{ container: container.name, request, count, isPassing }] : []
  })
}

/** The requests that an init container can borrow, and how many devices it lacks then. */
function borrowed(
  wish: Wish,
  later: readonly Wish[],
): { readonly requests: readonly string[]; readonly lacking: number } {
  const requests: string[] = []
  let lacking = wish.count
  for (const { request, count, isPassing } of later) {
    if (isPassing || lacking <= 0) continue
    requests.push(request)
    lacking -= count
  }
  return { requests, lacking }
}

/** How many devices each request is for, and the requests of each container. */
function shareOut(wishes: readonly Wish[]): {
  readonly counts: ReadonlyMap<string, number>
  readonly uses: readonly (readonly [string, string])[]
} {
  const lasting = wishes.filter(({ isPassing }) => !isPassing)
  const passing = wishes.flatMap((wish, at) =>
    wish.isPassing ? [{ ...wish, ...borrowed(wish, wishes.slice(at)) }] : [],
  )
  // Init containers run one after another: one further request does for all that they lack.
  const [neediest] = passing.filter(({ lacking }) => lacking > 0).sort((one, other) => other.lacking - one.lacking)
  const counts = new Map(lasting.map(({ request, count }) => [request, count]))
  if (neediest !== undefined) counts.set(neediest.request, neediest.lacking)
  const ofPassing = passing.flatMap(({ container, requests, lacking }) =>
    [...requests, ...(lacking > 0 && neediest !== undefined ? [neediest.request] : [])].map(
      (request) => [container, request] as const,
    ),
  )
  return { counts, uses: [...lasting.map(({ container, request }) => [container, request] as const), ...ofPassing] }
}

/** The claim for these resources; `classes` has the name of the class for each. */
export function extendedClaimOf(pod: Pod, classes: ReadonlyMap<string, string>): ExtendedClaim {
  const requests: DeviceRequest[] = []
  const mappings: ContainerExtendedResourceRequest[] = []
  for (const [resourceName, deviceClassName] of classes) {
    const { counts, uses } = shareOut(wishesOf(pod, resourceName))
    for (const [name, count] of counts)
      requests.push({ name, exactly: { deviceClassName, allocationMode: 'ExactCount', count } })
    for (const [containerName, requestName] of uses) mappings.push({ containerName, resourceName, requestName })
  }
  const { name = '', namespace, uid = '' } = pod.metadata
  const metadata = {
    namespace,
    generateName: `${name}-extended-resources-`,
    annotations: { [extendedClaimAnnotation]: 'true' },
    ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name, uid, controller: true }],
  }
  return { claim: { metadata, spec: { devices: { requests } } }, mappings }
}
