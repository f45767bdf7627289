// Lets the file of a Pod be applied again that was made while the cluster spoke Kubernetes 1.32, which dropped some of
// its fields. A Pod cannot get them later, so they are left out once more, this time with a warning.
import { speaks } from '../../../base/releases.ts'
import { has, mapField, mapItems, objectIn, objectsIn, withFields } from '../../../objects/access.ts'
import type { Container, Pod } from '../../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../../objects/json.ts'
import type { JsonOf } from '../../../objects/typed-json.ts'
import { lastingLists } from '../../../resources/pod/every-container.ts'
import type { AdmissionPlugin } from '../types.ts'

export const earlierPods: AdmissionPlugin = {
  name: 'EarlierPods',
  // Such a Pod has no generation.
  handles: ({ definition, subresource, operation, old }) =>
    operation === 'update' &&
    subresource === '' &&
    definition.group === '' &&
    definition.resource === 'pods' &&
    !has(old, 'metadata', 'generation'),
  admit: ({ object, old = {}, warn }, world) => {
    if (!speaks({ release: world.release() }, '1.36')) return object
    const [pod, stored]: readonly [JsonOf<Pod>, JsonOf<Pod>] = [object, old]
    const without = (holder: JsonObject, before: JsonObject, field: string, path: string): JsonObject => {
      if (!has(holder, field) || has(before, field)) return holder
      warn(
        `${path}.${field} is left out: the Pod was made without it under Kubernetes 1.32. Delete the Pod and make it again to get it`,
      )
      return withFields(holder, { [field]: undefined })
    }
    const before = objectIn(stored, 'spec')
    let spec: JsonObject = objectIn(pod, 'spec')
    for (const field of ['hostUsers', 'resourceClaims', 'resources']) spec = without(spec, before, field, 'spec')
    for (const list of lastingLists) {
      spec = mapItems(spec, list, (container) => {
        const known: JsonOf<Container> = objectsIn(before, list).find(({ name }) => name === container.name) ?? {}
        const path = `spec.${list}[*]`
        const unclaimed = mapField(container, 'resources', (resources) =>
          without(resources, objectIn(known, 'resources'), 'claims', `${path}.resources`),
        )
        return without(unclaimed, known, 'resizePolicy', path)
      })
    }
    return withFields(pod, { spec })
  },
}
