// What a Pod can ask for, and gets in Kubernetes but not from Shoal's kubelet. docs/kubernetes.md lists the same.
import { has, objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import { insteadOfKind } from '../../objects/volumes/missing-kinds.ts'
import { noEffect, unsupported } from '../no-effect.ts'
import type { PodSpec } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { PlacedContainer } from './every-container.ts'

const noHugePages = 'no Node has huge pages, so the Pod waits'

/** The warnings for the spec that stands at `path`. */
export function* unhonouredWarnings(
  spec: JsonOf<PodSpec>,
  path: string,
  containers: readonly PlacedContainer[],
): Iterable<string> {
  if (has(spec, 'securityContext', 'seLinuxChangePolicy')) {
    yield noEffect(`${path}.securityContext.seLinuxChangePolicy`, 'no volume is mounted with an SELinux context')
  }
  for (const [at, volume] of objectsIn(spec, 'volumes').entries()) {
    for (const kind of Object.keys(volume)) {
      const instead = insteadOfKind(kind)
      if (instead !== undefined) yield unsupported(`${path}.volumes[${at}].${kind}`, instead)
    }
    if (stringIn(volume, 'emptyDir', 'medium').startsWith('HugePages'))
      yield unsupported(`${path}.volumes[${at}].emptyDir.medium`, noHugePages)
  }
  for (const { container: sized, path: own } of [{ container: spec, path }, ...containers]) {
    const limits = objectIn<unknown, string[]>(sized, 'resources', 'limits')
    for (const name of Object.keys(limits))
      if (name.startsWith('hugepages-')) yield unsupported(`${own}.resources.limits[${name}]`, noHugePages)
  }
}
