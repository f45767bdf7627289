// A Pod as the node lifecycle controller leaves it on an unreachable Node.
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { retainedAnnotation, retainedValue } from '../../../node/objects/pods/retention.ts'

/** The Pod with the mark of a retained one. */
export function retained(pod: Pod): Pod {
  const annotations = { ...pod.metadata.annotations, [retainedAnnotation]: retainedValue(pod, 'until-return') }
  return { ...pod, metadata: { ...pod.metadata, annotations } }
}
