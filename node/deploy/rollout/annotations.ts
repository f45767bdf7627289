// Keeps the annotations with which people guard an Ingress from getting lost unnoticed. Pure.
import { has } from '../../objects/access.ts'
import { routesAnnotation } from '../convert/labels/types.ts'
import type { Conversion, ProjectObject } from '../convert/types.ts'
import { hostMoves } from './errors.ts'
import { ingressFor, manager, pathsOf } from './kinds.ts'
import { asJson } from './plan.ts'

/** Those that programs write. */
const ownAnnotations = /^(shoal\.dev\/(host-flags|hosts-since)$|kubectl\.kubernetes\.io\/)/

/** What labels or `x-shoal.redirect_www` have put on a live Ingress comes and goes with them. */
function addedAnnotations(ingress: ProjectObject | undefined): readonly string[] {
  const { annotations = {}, managedFields = [] } = ingress?.metadata ?? {}
  const applied = asJson(managedFields.find((entry) => entry.manager === manager)?.fieldsV1)
  const isGenerated = (key: string): boolean =>
    (routesAnnotation in annotations || key.includes('/permanent-redirect')) &&
    has(applied, 'f:metadata', 'f:annotations', `f:${key}`)
  return Object.keys(annotations).filter((key) => !ownAnnotations.test(key) && !isGenerated(key))
}

/**
 * One warning for each of these Ingresses that has annotations of people: the next Ingress for its host will lack them.
 */
export function lostAnnotations(removed: readonly ProjectObject[]): readonly string[] {
  const annotated = removed.filter((object) => object.kind === 'Ingress' && addedAnnotations(object).length > 0)
  return annotated.map((ingress) => {
    const names = addedAnnotations(ingress).join(', ')
    return `warning: these annotations are gone with the Ingress ${ingress.metadata.name}; if they guarded it, set them again when its host returns: ${names}`
  })
}

const ingressNamed = (objects: readonly ProjectObject[], name: string): ProjectObject | undefined =>
  objects.find(({ kind, metadata }) => kind === 'Ingress' && metadata.name === name)

/**
 * People guard a site by annotations of its Ingress. Throws SHOAL_HOST_MOVES if its host, or a path of it, would go to
 * another Ingress that lacks one of them.
 */
export function checkAnnotations({ namespace, hosts, objects }: Conversion, live: readonly ProjectObject[]): void {
  for (const { host, ingress: to } of hosts) {
    const wanted = ingressNamed(objects, to)
    for (const present of pathsOf(wanted).flatMap((path) => ingressFor(live, host, path) ?? [])) {
      const from = present.metadata.name
      // If the two share the host, the compose file says which options each has.
      const sharing = hosts.filter((other) => other.host === host).map(({ ingress }) => ingressNamed(objects, ingress))
      const kept = [ingressNamed(live, to), ...sharing].flatMap(addedAnnotations)
      const annotations = addedAnnotations(present).filter((key) => !kept.includes(key))
      if (annotations.length > 0) throw hostMoves.make({ host, namespace, from, to, annotations })
    }
  }
}
