// Which devices a Pod's containers get. Pure: plugins are asked, and what was chosen is recorded, elsewhere.
// Source: Kubernetes documentation, Device Plugins, and for what containers share, Init containers (resource sharing).
import type { Pod } from '../../objects/generated/core-v1.ts'
import { amountsOf } from '../../objects/pods/requests.ts'
import { containersOf } from '../view.ts'
import type { Holding } from './record.ts'

/** What one container wants of one resource. */
export interface Wish {
  readonly container: string
  readonly resource: string
  readonly count: number
}

/**
 * What a Pod wants of the resources that plugins serve, in the order in which its containers start. Limits and requests
 * are the same there.
 */
export function wishesOf(pod: Pod, isServed: (resource: string) => boolean): readonly Wish[] {
  return containersOf(pod).flatMap(({ container }) =>
    [...amountsOf(container.resources?.limits)].flatMap(([resource, count]) =>
      count > 0 && isServed(resource) ? [{ container: container.name, resource, count }] : [],
    ),
  )
}

/**
 * Devices of the Pod that the container may have as well: those of init containers that are done before it starts,
 * unless another one got them after.
 */
export function reusableDevices(
  pod: Pod,
  { container: name, resource }: Wish,
  holdings: readonly Holding[],
): readonly string[] {
  const reusable = new Set<string>()
  for (const { container, kind } of containersOf(pod)) {
    if (container.name === name) break
    const held = holdings.find((each) => each.container === container.name && each.resource === resource)
    for (const { id } of held?.devices ?? []) {
      if (kind === 'init') reusable.add(id)
      else reusable.delete(id)
    }
  }
  return [...reusable]
}

/**
 * The first `count` of those that can be had, the Pod's own before those that the plugin prefers; undefined if there
 * are too few.
 */
export function chooseDevices(
  count: number,
  reusable: readonly string[],
  preferred: readonly string[],
  free: readonly string[],
): readonly string[] | undefined {
  const isFree = new Set(free)
  const chosen = [...new Set([...reusable, ...preferred.filter((id) => isFree.has(id)), ...free])].slice(0, count)
  return chosen.length === count ? chosen : undefined
}
