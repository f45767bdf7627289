// The mark of a Pod that is replaced without being deleted, because its unreachable Node may still be running it.
// The node lifecycle controller sets and removes the mark, and the Pod's ReplicaSet acts on it. Pure.
import { stringIn } from '../access.ts'
import type { Pod } from '../generated/core-v1.ts'
import type { JsonObject } from '../json.ts'
import { isPodReady } from './lifecycle.ts'

/** On a Pod: `v1/UID/RETENTION`. With the uid, a value from a template or from another Pod has no effect. */
export const retainedAnnotation = 'shoal.dev/retained'

const retentions = ['until-return', 'until-replaced'] as const

/** How long the Pod stays: until its Node is back, or only until its replacement is available. */
export type Retention = (typeof retentions)[number]

/** The annotation's value for this Pod. */
export const retainedValue = (pod: Pod, retention: Retention): string => `v1/${pod.metadata.uid}/${retention}`

/** Undefined for a Pod without the mark. */
export function retentionOf(pod: Pod): Retention | undefined {
  const value = pod.metadata.annotations?.[retainedAnnotation]
  return value === undefined ? undefined : retentions.find((retention) => value === retainedValue(pod, retention))
}

/** Whether the Pod has the mark. It keeps it for a short time after its Node's return. */
export const isRetained = (pod: Pod): boolean => retentionOf(pod) !== undefined

/** The same for a Pod as the API server has it. */
export function isRetainedJson(pod: JsonObject): boolean {
  const annotations = { [retainedAnnotation]: stringIn(pod, 'metadata', 'annotations', retainedAnnotation) }
  return isRetained({ metadata: { uid: stringIn(pod, 'metadata', 'uid'), annotations } })
}

/** Whether the Pod is retained and its kubelet has not reported it ready since. It does not count as a replica. */
export const isAwaited = (pod: Pod): boolean => isRetained(pod) && !isPodReady(pod)
