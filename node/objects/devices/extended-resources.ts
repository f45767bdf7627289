// Extended resources that stand for devices of a class: a Pod asks for `example.com/gpu: 1` as it would of a device
// plugin, and gets the device by a claim. Pure. Source: Kubernetes documentation, "Dynamic Resource Allocation",
// extended resource allocation by DRA.
import type { DeviceClass } from '../generated/resource-v1.ts'
import { qualifiedName } from '../names.ts'
import { classResourcePrefix } from './claims.ts'

/**
 * Whether device plugins and classes may have the name: the resources of Kubernetes itself are not theirs, and quotas
 * must be able to name it.
 */
export const isExtendedResource = (name: string): boolean =>
  name.includes('/') &&
  !name.includes('kubernetes.io/') &&
  !name.startsWith('requests.') &&
  qualifiedName(`requests.${name}`).length === 0

/** Of two classes that name the same resource the newer one has it; of two of the same second, the first by name. */
function byPrecedence({ metadata: one }: DeviceClass, { metadata: other }: DeviceClass): number {
  return (
    (other.creationTimestamp ?? '').localeCompare(one.creationTimestamp ?? '') ||
    ((one.name ?? '') < (other.name ?? '') ? -1 : 1)
  )
}

/** The name of the class whose devices the resource stands for, if there is one. */
export function classOfResource(resource: string, classes: readonly DeviceClass[]): string | undefined {
  const named = classes.filter(
    ({ metadata, spec }) =>
      resource === spec.extendedResourceName || resource === `${classResourcePrefix}${metadata.name}`,
  )
  return named.sort(byPrecedence)[0]?.metadata.name
}
