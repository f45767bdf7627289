// All containers of a Pod's spec with the paths by which messages name them.
import { objectsIn } from '../../objects/access.ts'
import type { Container, PodSpec } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

/** The lists of containers, in the order in which they start. */
export const containerLists = ['initContainers', 'containers', 'ephemeralContainers'] as const

/** The lists that a Pod has from its beginning. */
export const lastingLists = ['containers', 'initContainers'] as const

/** A container and where it stands. */
export interface PlacedContainer {
  readonly container: JsonOf<Container>
  readonly path: string
}

/** The containers of the spec that stands at `path`. */
export function everyContainer(spec: JsonOf<PodSpec>, path: string): readonly PlacedContainer[] {
  const placed: PlacedContainer[] = []
  for (const list of containerLists) {
    for (const [at, container] of objectsIn(spec, list).entries())
      placed.push({ container, path: `${path}.${list}[${at}]` })
  }
  return placed
}
