// The warning for a setting by which a volume would leave the only public machine by itself, which it does not.
import { objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import { oneLineSetting } from '../api.ts'
import { lonePublicMachine } from '../../objects/node-address.ts'
import { oneLineWarning } from '../../objects/volumes/fencing.ts'
import type { AdmissionWorld } from '../../apiserver/admission/types.ts'

/** The map of texts at this path of the object. */
export function textsIn(object: JsonObject | undefined, ...path: readonly string[]): Readonly<Record<string, string>> {
  const map = objectIn(object, ...path)
  return Object.fromEntries(Object.keys(map).map((name) => [name, stringIn(map, name)]))
}

/** As much of a stored Node as says where it stands. */
function nodeOf(stored: JsonObject): Node {
  const addresses = objectsIn(stored, 'status', 'addresses').map((one) => ({
    type: stringIn(one, 'type'),
    address: stringIn(one, 'address'),
  }))
  const metadata = {
    name: stringIn(stored, 'metadata', 'name'),
    labels: textsIn(stored, 'metadata', 'labels'),
    annotations: textsIn(stored, 'metadata', 'annotations'),
  }
  return { metadata, status: { addresses } }
}

/** The warning, if the cluster's machines stand so. */
export function oneLineWarningIn(world: AdmissionWorld): string | undefined {
  const server = lonePublicMachine([...world.all('', 'nodes')].map(nodeOf))
  return server === undefined ? undefined : oneLineWarning(server, `${oneLineSetting}=true`)
}
