// When Services may have one load balancer address together, and which of them comes first. The rules are those of
// MetalLB ("IP address sharing"). The API reserves an address for one Service; those that join it have a condition
// instead, and the controller keeps them compatible. Pure.
import { compareTexts } from '../../../protocol/base/text-order.ts'
import type { Service } from '../generated/core-v1.ts'
import { sameJson } from '../pods/fnv.ts'
import { kubeVipAnnotation } from './address-requests.ts'
import { isOwnBalancer } from './load-balancer.ts'

const sharingAnnotation = 'metallb.io/allow-shared-ip'

/** The first that a Service has is its sharing key. */
const sharingAnnotations: readonly string[] = [sharingAnnotation, 'metallb.universe.tf/allow-shared-ip']

/** The condition of a Service that got an address which another had already. It reserves none of its addresses. */
export const joinedCondition = 'shoal.dev/SharedAddress'

/** Whether the Service has that condition. */
export const hasJoined = ({ status }: Service): boolean =>
  status?.conditions?.some(({ type }) => type === joinedCondition) === true

const sharingKey = ({ metadata }: Service): string =>
  sharingAnnotations.map((key) => metadata.annotations?.[key]).find((value) => value !== undefined) ?? ''

const isOfKubeVip = ({ metadata }: Service): boolean => Boolean(metadata.annotations?.[kubeVipAnnotation])

/** Whether the Service would share its address with some other. */
export const allowsSharing = (service: Service): boolean => sharingKey(service) !== '' || isOfKubeVip(service)

function bothAllow(a: Service, b: Service): boolean {
  if (![a, b].every(({ spec }) => isOwnBalancer(spec?.type, spec?.loadBalancerClass))) return false
  return sharingKey(a) === sharingKey(b) && allowsSharing(a) && allowsSharing(b)
}

const portsOf = ({ spec }: Service): readonly string[] =>
  (spec?.ports ?? []).map(({ port, protocol = 'TCP' }) => `${port}/${protocol}`)

/** Whether only the Pods on the announcing node get the Service's external traffic. */
export const isLocalOnly = ({ spec }: Service): boolean => spec?.externalTrafficPolicy === 'Local'

function haveSamePods(a: Service, b: Service): boolean {
  const selector = a.spec?.selector ?? {}
  const isSameNamespace = a.metadata.namespace === b.metadata.namespace
  return isSameNamespace && Object.keys(selector).length > 0 && sameJson(selector, b.spec?.selector)
}

/** What to do before the two can share an address; undefined if they can. */
export function sharingObstacle(a: Service, b: Service): string | undefined {
  if (!bothAllow(a, b)) return `To share it, give both Services the annotation ${sharingAnnotation} with the same value`
  const port = portsOf(a).find((one) => portsOf(b).includes(one))
  if (port !== undefined) return `To share it, remove the port ${port} from one of the two Services`
  // One node announces the address, and under the policy Local it must have Pods of both.
  if (isLocalOnly(a) === isLocalOnly(b) && (!isLocalOnly(a) || haveSamePods(a, b))) return undefined
  return 'To share it, give both Services externalTrafficPolicy Cluster, or both Local and the same Pods'
}

const placeOf = (service: Service): string => {
  const { creationTimestamp, namespace, name } = service.metadata
  return `${Number(hasJoined(service))} ${creationTimestamp} ${namespace}/${name}`
}

/** Orders the Services of an address: the one that reserves it, then the others by age. The first wins a conflict. */
export const byPrecedence = (a: Service, b: Service): number => compareTexts(placeOf(a), placeOf(b))
