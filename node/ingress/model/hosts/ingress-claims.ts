// What Ingresses claim: the paths of their rules, and since when each of them has its hosts. Pure.
import type { Ingress, IngressClass } from '../../../objects/generated/networking-v1.ts'
import { laterHostsAnnotation, readLaterHosts } from '../../../objects/services/later-hosts.ts'
import { readAnnotations } from '../ingress/annotations.ts'
import { pathsOf } from '../ingress/rules.ts'
import { classOf, isOwnIngress, ownIngressController, servingClass } from '../../../objects/services/ingress-class.ts'
import type { Claim } from './claims.ts'

/**
 * On an Ingress or a Gateway: the namespaces that may serve parts of its hosts, `*` for all. On the IngressClass it
 * holds for all hosts.
 */
export const sharedHostsAnnotation = 'shoal.dev/share-hosts-with'

/** The namespaces that an annotation names. */
export const sharedBy = (annotations: { readonly [name: string]: string } | undefined): readonly string[] =>
  (annotations?.[sharedHostsAnnotation] ?? '')
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '')

/** The namespaces with which the cluster's own class lets all hosts be shared. */
export const sharedByClass = (classes: readonly IngressClass[], name?: string): readonly string[] =>
  classes
    .filter(
      (one) => one.spec?.controller === ownIngressController && (name === undefined || one.metadata.name === name),
    )
    .flatMap((one) => sharedBy(one.metadata.annotations))

/** The claims of one Ingress. */
export function claimsOfIngress(ingress: Ingress, classes: readonly IngressClass[]): readonly Claim[] {
  const { namespace = '', name = '' } = ingress.metadata
  const sharedWith = [
    ...sharedBy(ingress.metadata.annotations),
    ...sharedByClass(classes, servingClass(ingress, classes)?.metadata.name ?? classOf(ingress)),
  ]
  const later = readLaterHosts(ingress.metadata.annotations?.[laterHostsAnnotation])
  return pathsOf(ingress, readAnnotations(ingress, classes).settings).map(({ host, path, match }): Claim => {
    const since = later.get(host) ?? ingress.metadata.creationTimestamp ?? ''
    return { host, path, match, port: 0, namespace, since, by: `Ingress ${namespace}/${name}`, sharedWith }
  })
}

/** The claims of all Ingresses that the cluster's own proxy serves. */
export const claimsOfIngresses = (ingresses: readonly Ingress[], classes: readonly IngressClass[]): readonly Claim[] =>
  ingresses
    .filter((ingress) => ingress.metadata.deletionTimestamp === undefined && isOwnIngress(ingress, classes))
    .flatMap((ingress) => claimsOfIngress(ingress, classes))
