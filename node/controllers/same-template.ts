// Whether two Pod templates make the same Pods. Releases of the API server write the same template differently, and a
// workload that is stored anew by a later one must not be rolled out for that. Pure.
import type { PodTemplateSpec, Volume } from '../objects/generated/core-v1.ts'
import { sameJson } from '../objects/pods/fnv.ts'
import { defaultPullPolicy } from '../objects/pods/pull-policy.ts'
import { templateInOneSpelling } from '../objects/releases/spelling.ts'

/** Earlier releases do not fill in this default. */
function withPullPolicy(volume: Volume): Volume {
  const { image } = volume
  return image === undefined
    ? volume
    : { ...volume, image: { pullPolicy: defaultPullPolicy(image.reference ?? ''), ...image } }
}

function comparable({ metadata, spec }: PodTemplateSpec, ignoredLabel: string): PodTemplateSpec {
  const { [ignoredLabel]: _, ...labels } = metadata?.labels ?? {}
  return {
    metadata: { ...metadata, labels },
    spec: spec === undefined ? undefined : { ...spec, volumes: spec.volumes?.map(withPullPolicy) },
  }
}

/** `ignoredLabel` is one that a controller adds to its copy of the template. */
export function makesSamePods(
  left: PodTemplateSpec | undefined,
  right: PodTemplateSpec | undefined,
  ignoredLabel = '',
): boolean {
  if (left === undefined || right === undefined) return left === right
  const [one, other] = [comparable(left, ignoredLabel), comparable(right, ignoredLabel)]
  return sameJson(one, other) || sameJson(templateInOneSpelling(one), templateInOneSpelling(other))
}
