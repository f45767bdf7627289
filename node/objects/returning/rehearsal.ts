// A cluster that rehearses a restore is passive: it does not act in the name of the cluster that made the backup. An
// annotation of kube-system says so, since every node may read that namespace and nobody can delete it. Pure.
import type { Origin } from '../../base/restoring/status.ts'
import { mapField, stringIn, stringsIn, valueIn, withFields } from '../access.ts'
import type { Namespace } from '../generated/core-v1.ts'
import type { Json, JsonObject } from '../json.ts'

/** The namespace that has the annotation. */
export const rehearsalNamespace = 'kube-system'
/** Its key in the state. */
export const rehearsalKey = `/registry/core/namespaces/${rehearsalNamespace}`
/** Holds the backup's `Origin` as JSON. */
export const rehearsalAnnotation = 'shoal.dev/rehearsal'
/** Ends the message of each container that a rehearsal keeps from starting. */
export const untilPromoted = 'This cluster is a rehearsal, so the Pod waits for `shoal promote`'

function parsed(text: string): Json {
  try {
    return JSON.parse(text)
  } catch (error) {
    if (error instanceof SyntaxError) return null
    throw error
  }
}

/** What the cluster rehearses, if anything. A damaged annotation keeps it passive. */
export function rehearsalOf(namespace: Namespace | undefined): Origin | undefined {
  const text = namespace?.metadata.annotations?.[rehearsalAnnotation]
  if (text === undefined) return undefined
  const origin = parsed(text)
  return {
    made: stringIn(origin, 'made'),
    endpoints: stringsIn(origin, 'endpoints'),
    hosts: stringsIn(origin, 'hosts'),
    tasks: stringsIn(origin, 'tasks'),
  }
}

/** The namespace of a backup with the annotation as it is now, so that restoring it starts or ends no rehearsal. */
export function withPresentRehearsal(before: JsonObject, now: JsonObject): JsonObject {
  const [was, is] = [before, now].map((one) => valueIn(one, 'metadata', 'annotations', rehearsalAnnotation))
  if (was === is) return before
  return mapField(before, 'metadata', (metadata) =>
    mapField(metadata, 'annotations', (annotations) => withFields(annotations, { [rehearsalAnnotation]: is })),
  )
}
