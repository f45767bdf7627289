// Tells the namespace of a clone, which `shoal restore --as` has made, from that of a project. Pure.
import type { Namespace } from '../../objects/generated/core-v1.ts'
import { hasIsolatedLabel } from '../../objects/services/isolated.ts'

/** On the namespace of a clone: the project and backup that it is made from. */
export const cloneOfAnnotation = 'shoal.dev/clone-of'

/** Whether the namespace is that of a clone. */
export const isClone = (namespace: Namespace | undefined): boolean =>
  hasIsolatedLabel(namespace) && namespace?.metadata.annotations?.[cloneOfAnnotation] !== undefined
