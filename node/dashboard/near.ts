// Pods that a selector just misses: the usual reason why a Service has no endpoints. Pure.
import { missOf } from './shared.ts'
import type { Pod } from './objects.ts'

export interface NearMiss {
  readonly pod: Pod
  /** What is wrong, in words: `has app=wbe, not app=web`. */
  readonly why: string
}

type Labels = { readonly [key: string]: string }

/** Pods that lack one label of the selector, or have it misspelt. */
export function nearMisses(selector: Labels, pods: readonly Pod[]): readonly NearMiss[] {
  return pods.flatMap((pod) => {
    const why = missOf(selector, pod.metadata.labels ?? {})
    return why === undefined ? [] : [{ pod, why }]
  })
}
