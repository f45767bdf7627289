// Marks a namespace whose Pods reach only each other and DNS, whatever its NetworkPolicies allow. Pure.
import type { ObjectMeta } from '../generated/meta-v1.ts'

/** On a namespace: it is isolated. On a Pod: it starts only once its node knows that its namespace is. */
export const isolatedLabel = 'shoal.dev/isolated'

/** Whether the object has that label. */
export const hasIsolatedLabel = (object: { readonly metadata: ObjectMeta } | undefined): boolean =>
  object?.metadata.labels?.[isolatedLabel] !== undefined
