// Adds this node's LAN to the allow list of Ingresses that admit the site of their Pods. Pure.
import type { ServingInput } from '../../../network/proxy/model.ts'
import type { Ingress } from '../../../objects/generated/networking-v1.ts'
import { allowlistAnnotation, allowsSite, noClients, siteRanges } from '../../../objects/services/allowed-clients.ts'
import { backendsOf } from '../../model/ingress/faults.ts'

/** The Ingress as this node serves it. */
export function withSiteRanges(ingress: Ingress, serving: ServingInput): Ingress {
  const { metadata } = ingress
  if (!allowsSite(metadata)) return ingress
  const slices = backendsOf(ingress).flatMap(({ service }) =>
    service === undefined ? [] : serving.slicesOf(`${metadata.namespace}/${service.name}`),
  )
  const allowed = [metadata.annotations?.[allowlistAnnotation] ?? noClients, ...siteRanges(slices, serving)]
  const annotations = { ...metadata.annotations, [allowlistAnnotation]: allowed.join() }
  return { ...ingress, metadata: { ...metadata, annotations } }
}

/** Returns a function that tells whether the allow lists have changed since, as when a Pod moves to another site. */
export function siteRangesCheck(ingresses: readonly Ingress[], before: ServingInput): (now: ServingInput) => boolean {
  const limited = ingresses.filter(({ metadata }) => allowsSite(metadata))
  const listsFor = (serving: ServingInput): string =>
    limited.map((ingress) => withSiteRanges(ingress, serving).metadata.annotations?.[allowlistAnnotation]).join(' ')
  const known = listsFor(before)
  return (now) => listsFor(now) !== known
}
