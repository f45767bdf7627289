// The cluster's own Ingress class and what belongs to it, as its maker, admission, controller and proxy must agree on it.
// Source: Kubernetes documentation, "Ingress", default IngressClass.
import { isEqual } from '../access.ts'
import type { Service, ServicePort } from '../generated/core-v1.ts'
import type { Ingress, IngressClass, IngressServiceBackend } from '../generated/networking-v1.ts'

/** The class that every cluster begins with. */
export const ownIngressClass = 'shoal'
/** What its `spec.controller` says. */
export const ownIngressController = 'shoal.dev/ingress'
/** On a class: Ingresses that name none belong to it. */
export const defaultClassAnnotation = 'ingressclass.kubernetes.io/is-default-class'
/** On an Ingress: the class, as it was written before there was a field for it. */
export const classAnnotation = 'kubernetes.io/ingress.class'

/** On an Ingress, or on its class for all of them: how long a backend may say nothing, in seconds; 0 is for ever. */
export const answerTimeoutAnnotation = 'shoal.dev/answer-timeout'
/** The same as many Ingresses have it already. */
export const usualTimeoutAnnotation = 'nginx.ingress.kubernetes.io/proxy-read-timeout'

/** The class that an Ingress names, in either way. */
export const classOf = (ingress: Ingress): string | undefined => ingress.spec?.ingressClassName ?? ingress.metadata.annotations?.[classAnnotation]

/** On a class of the cluster's own proxy: the names of other classes whose Ingresses it serves too, such as `nginx`, with commas between. */
export const alsoServesAnnotation = 'shoal.dev/also-serves'

/** The classes that this one has taken over. */
export const adoptedBy = ({ metadata }: IngressClass): readonly string[] =>
  (metadata.annotations?.[alsoServesAnnotation] ?? '').split(',').map((name) => name.trim()).filter((name) => name !== '')

/** The class of the cluster's own proxy by which an Ingress is served; undefined if it is somebody else's. */
export function servingClass(ingress: Ingress, classes: readonly IngressClass[]): IngressClass | undefined {
  const name = classOf(ingress)
  const own = classes.filter((one) => one.spec?.controller === ownIngressController)
  if (name === undefined) return own.find((one) => one.metadata.annotations?.[defaultClassAnnotation] === 'true')
  return own.find((one) => one.metadata.name === name) ?? own.find((one) => adoptedBy(one).includes(name))
}

/** Whether the cluster's own proxy answers for an Ingress. */
export const isOwnIngress = (ingress: Ingress, classes: readonly IngressClass[]): boolean => servingClass(ingress, classes) !== undefined

/** Whether it does so in place of another proxy. */
export function isAdopted(ingress: Ingress, classes: readonly IngressClass[]): boolean {
  const [name, serving] = [classOf(ingress), servingClass(ingress, classes)]
  return name !== undefined && serving !== undefined && serving.metadata.name !== name
}

/** Whether it was written for Traefik, which k3s brings. */
export const isForTraefik = (ingress: Ingress): boolean => classOf(ingress) === 'traefik'

/** The port of the Service that a backend names. An ExternalName Service need not list its ports. */
export function portOf(service: Service, backend: IngressServiceBackend): ServicePort | undefined {
  const { name, number } = backend.port ?? {}
  const listed = service.spec?.ports?.find((port) => (name ? port.name === name : port.port === number))
  return listed ?? (service.spec?.type === 'ExternalName' && number ? { port: number } : undefined)
}

type Wish = Pick<Ingress, 'metadata'> & { readonly spec?: object | undefined }

/** Whether a change of an Ingress, a Gateway or a route leaves what it asks for as it was, as a change of its status does. */
export const wantsTheSame = (before: Wish, after: Wish): boolean =>
  isEqual(before.spec, after.spec) && (['uid', 'deletionTimestamp', 'annotations'] as const).every((field) => isEqual(before.metadata[field], after.metadata[field]))
