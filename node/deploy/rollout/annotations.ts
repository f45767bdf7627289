// Keeps the annotations with which people guard an Ingress from getting lost unnoticed. Pure.
import type { Conversion, ProjectObject } from '../convert/types.ts'
import { hostMoves } from './errors.ts'
import { hostsOf } from './kinds.ts'

/** Those that programs write. */
const ownAnnotations = /^(shoal\.dev\/(host-flags|hosts-since)$|kubectl\.kubernetes\.io\/)/

const addedAnnotations = (ingress: ProjectObject | undefined): readonly string[] =>
  Object.keys(ingress?.metadata.annotations ?? {}).filter((key) => !ownAnnotations.test(key))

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

/**
 * People guard a site by annotations of its Ingress. Throws SHOAL_HOST_MOVES if its host would go to another Ingress
 * that lacks one of them.
 */
export function checkAnnotations({ namespace, hosts }: Conversion, live: readonly ProjectObject[]): void {
  for (const { host, ingress } of hosts) {
    const next =
      live.find(({ kind, metadata }) => kind === 'Ingress' && metadata.name === ingress)?.metadata.annotations ?? {}
    const present = live.find((object) => hostsOf(object).includes(host))
    const annotations = addedAnnotations(present).filter((key) => !(key in next))
    if (present !== undefined && annotations.length > 0)
      throw hostMoves.make({ host, namespace, from: present.metadata.name, to: ingress, annotations })
  }
}
