// How the cluster recognises the objects of a project of `shoal deploy`, and the annotations that keep it together.
import type { Deployment } from '../generated/apps-v1.ts'
import type { Pod, Service } from '../generated/core-v1.ts'
import type { ObjectMeta } from '../generated/meta-v1.ts'

/** On every object: the name of the project. */
export const projectLabel = 'app.kubernetes.io/part-of'
/** On every object: `shoal`. */
export const managerLabel = 'app.kubernetes.io/managed-by'
/** On the objects and Pods of one service: the name of its workload. */
export const serviceLabel = 'app.kubernetes.io/name'
/** On the Job, Pod and Secret of `shoal run`: the service. Without `managerLabel` they are not pruned. */
export const oneOffLabel = 'shoal.dev/one-off'
/** Set by `shoal stop`. As an annotation of a Deployment it has the number of replicas to start again. */
export const stoppedKey = 'shoal.dev/stopped'
/** On the Pods of a service with `depends_on.restart`: a hash of the Pod templates of those dependencies. */
export const restartsWithAnnotation = 'shoal.dev/restarts-with'
/** On a Pod whose containers are services that share a network: what ../docker/shared-network.ts reads. */
export const sharedNetworkAnnotation = 'shoal.dev/shared-network'
/** On such a Pod and its Deployment: the containers that are not to run, separated by commas. */
export const stoppedContainersAnnotation = 'shoal.dev/stopped-containers'
/** On the Pods in a network that projects share: the start of a label that ends with the network's name. */
export const sharedNetworkPrefix = 'network.shoal.dev/'

/** The name of the port to which a project's Ingress leads, in Pods and in Services. */
export const webPortName = 'http'

/** On a Pod: the Node on which the scheduler would have put it, had that been available. */
export const displacedAnnotation = 'shoal.dev/displaced-from'
/** On a displaced Pod: since when it is being replaced. Meanwhile its ReplicaSet runs one more Pod. */
export const returningAnnotation = 'shoal.dev/returning-since'
/** On a Deployment whose old Pod stops first: `true` if a new one may start beside it on another Node. */
export const surgeElsewhereAnnotation = 'shoal.dev/surge-elsewhere'

/** Whether the object belongs to a project. A namespace has at most one. */
export function isOfProject({ metadata }: { readonly metadata: ObjectMeta }): boolean {
  return metadata.labels?.[managerLabel] === 'shoal' && metadata.labels[projectLabel] !== undefined
}

/** Whether the Pod is of an attached `shoal run`. Its output has gone to the caller, and may be a whole dump. */
export function isAttachedOneOff({ metadata, spec }: Pod): boolean {
  return metadata.labels?.[oneOffLabel] !== undefined && spec?.containers[0]?.stdin === true
}

/** Whether the Service is the backend of a project's Ingress. Unlike the Ingress, it is written before any Pod. */
export function servesHost(service: Service): boolean {
  const ports = service.spec?.ports ?? []
  return isOfProject(service) && ports.some(({ name, targetPort }) => [name, targetPort].includes(webPortName))
}

/** Whether one more Pod of the Deployment may run, on another Node. */
export function allowsSurge({ metadata, spec }: Deployment): boolean {
  if (metadata.annotations?.[surgeElsewhereAnnotation] === 'true') return true
  const maxSurge = spec?.strategy?.rollingUpdate?.maxSurge
  return spec?.strategy?.type !== 'Recreate' && maxSurge !== 0 && maxSurge !== '0%'
}

/** Whether the Pod is being replaced by one on a better Node. */
export function isReturning(pod: Pod): boolean {
  return pod.metadata.annotations?.[returningAnnotation] !== undefined && isOfProject(pod)
}
