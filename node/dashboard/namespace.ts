// The namespace whose objects are shown now. The address names it, and it outlives the visit, for whoever works in one
// of them.
import { hashOf, placeIn } from './place.ts'
import type { Place } from './place.ts'

const key = 'namespace'
let chosen: string | undefined

/** The namespace whose objects are shown; empty for all. */
export const namespaceNow = (): string => (chosen ??= localStorage.getItem(key) ?? '')

/** Shows the objects of another namespace from now on. */
export function chooseNamespace(namespace: string): void {
  chosen = namespace
  localStorage.setItem(key, namespace)
}

/** Puts the address right without a new visit. */
export const noteAddress = (place: Place): void =>
  history.replaceState(null, '', hashOf({ ...place, namespace: namespaceNow() }))

/** The place of now. An address that names no namespace, as links within the page do, keeps the one that is shown. */
export function placeNow(): Place {
  const place = placeIn(location.hash)
  if (place.namespace !== undefined) chooseNamespace(place.namespace)
  else if (namespaceNow() !== '') noteAddress(place)
  return place
}
