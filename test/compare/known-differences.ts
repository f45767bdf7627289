// The one list of what Shoal answers otherwise than the real server of 1.34: on purpose, because it speaks 1.36, or
// because nobody has mended it. An entry is as narrow as it can be; one that matches nothing in a whole run fails that
// run. The entries are in known/, by subject.
import type { Difference } from './differences.ts'
import type { KnownDifference } from './known/types.ts'
import { ofWrites } from './known/writes.ts'
import { ofPods } from './known/pods.ts'
import { ofNetworksAndStorage } from './known/networks-and-storage.ts'
import { ofStories } from './known/stories.ts'
import { ofDevices } from './known/devices.ts'

/** The list. */
export const knownDifferences: readonly KnownDifference[] = [
  ...ofDevices,
  ...ofWrites,
  ...ofPods,
  ...ofNetworksAndStorage,
  ...ofStories,
]

/** The entry that explains a difference in the case or recording with this id. */
export function explanationOf(
  id: string,
  difference: Difference,
  list = knownDifferences,
): KnownDifference | undefined {
  return list.find(
    (known) =>
      known.inStories !== true &&
      (known.sorts?.includes(difference.sort) ?? true) &&
      (known.id?.test(id) ?? true) &&
      (known.where?.test(difference.where) ?? true) &&
      (known.real?.test(difference.real) ?? true) &&
      (known.ours?.test(difference.ours) ?? true) &&
      known.alike?.(difference.real) === known.alike?.(difference.ours),
  )
}
