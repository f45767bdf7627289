// The label with which a cluster IP leads to its Pods on every port, and not only on those that the Service lists. It
// is a label because a Service's EndpointSlices inherit those. Pure.
import type { ObjectMeta } from '../generated/meta-v1.ts'

/** With the value `true`, ports that the Service does not list lead to the same port of a ready Pod. */
export const everyPortLabel = 'shoal.dev/every-port'

/** Whether a Service asks for that, or an EndpointSlice is of one that does. */
export const servesEveryPort = ({ metadata }: { readonly metadata: ObjectMeta }): boolean =>
  metadata.labels?.[everyPortLabel] === 'true'
