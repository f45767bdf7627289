// Lets Helm install charts whose templates have definitions that come with Shoal. Helm refuses every object that exists
// without its release's marks, and does not say which release asks. So it is not shown a built-in definition, as in a
// cluster that has none, and what it creates takes that definition's place. Other clients see what is stored.
import { has } from '../objects/access.ts'
import type { JsonObject } from '../objects/json.ts'
import { originOf } from '../resources/custom/built-in.ts'
import type { ResourceDefinition } from '../resources/types.ts'
import { shownState } from '../store/shown-state.ts'
import { readObject } from './bodies/body.ts'
import type { Answer, Call } from './call.ts'
import { metadataText, type Rest } from './rest.ts'
import { alreadyExists } from './status.ts'
import { changeObject, type Made } from './verbs/changing.ts'
import { createDecoded } from './verbs/creating.ts'
import { readWriteOptions } from './verbs/write-options.ts'

/** Whether Helm asks about definitions. */
export const isHelmOnDefinitions = ({ userAgent }: Call, { group }: ResourceDefinition): boolean =>
  group === 'apiextensions.k8s.io' && userAgent.startsWith('Helm/')

/** What Helm reads and deletes. A server-side apply needs no help: it meets no conflict. */
export function seenByHelm(rest: Rest, { method }: Call, definition: ResourceDefinition): Rest {
  if (method !== 'GET' && method !== 'DELETE') return rest
  const { storage } = rest
  const place = storage.prefix(definition, '')
  const state = shownState(storage.store, {
    touches: (prefix) => prefix.startsWith(place),
    see: (stored) => {
      const isHidden = stored.key.startsWith(place) && originOf(storage.decode(definition, stored)) === 'built in'
      return isHidden ? undefined : stored
    },
    hides: true,
  })
  return { ...rest, storage: storage.showing(state) }
}

/** The verb create, as Helm 3 uses it. `mayUpdate` throws unless the user may replace the definition of that name. */
export async function createForHelm(
  rest: Rest,
  call: Call,
  definition: ResourceDefinition,
  mayUpdate: (name: string) => void,
): Promise<Answer> {
  const options = readWriteOptions(call, 'CreateOptions')
  const { object, warnings } = await readObject(call.body, definition, options.fieldValidation)
  const create = (): Promise<Answer> => createDecoded(rest, call, definition, '', object, options, warnings)
  // Those in a chart's folder `crds` belong to no release, and Helm skips them if they exist.
  if (!has(object, 'metadata', 'annotations', 'meta.helm.sh/release-name')) return create()
  const name = metadataText(object, 'name')
  const make = (old: JsonObject): Made => {
    if (originOf(old) !== 'built in') throw alreadyExists(definition, name)
    mayUpdate(name)
    return { object, warnings }
  }
  return changeObject(rest, call, { definition, namespace: '', name, subresource: '', options, create, make })
}
