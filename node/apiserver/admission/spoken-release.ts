// Keeps out of the state what the release that the cluster speaks does not have, see
// node/objects/releases/held-back.ts. It runs after all that change an object, so that no webhook can add such a field.
import { newestRelease } from '../../base/releases.ts'
import type { JsonObject } from '../../objects/json.ts'
import { storable } from '../../objects/releases/held-back.ts'
import type { Storable } from '../../objects/releases/held-back.ts'
import { invalid } from '../status.ts'
import type { AdmissionRequest, AdmissionWorld } from './types.ts'

/** The object to store. Throws a Status if it asks for a protection that the cluster cannot give yet. */
export function inSpokenRelease(request: AdmissionRequest, world: AdmissionWorld): JsonObject | Promise<JsonObject> {
  const { definition, operation, object, old } = request
  const isBuiltIn = definition.form === undefined
  if (!isBuiltIn || (operation !== 'create' && operation !== 'update')) return object
  const decide = (): Storable => storable(definition.definition, object, old, world.release())
  const decided = decide()
  const isFinal = world.release() === newestRelease || decided.warnings.length + decided.refusals.length === 0
  // The client may have seen the newer release at another peer a moment ago.
  return isFinal ? told(request, decided) : world.fresh().then(() => told(request, decide()))
}

function told({ definition, name, warn }: AdmissionRequest, { object, warnings, refusals }: Storable): JsonObject {
  if (refusals.length > 0) {
    throw invalid(
      definition,
      name,
      refusals.map(({ field, why }) => ({ type: 'FieldValueForbidden', field, detail: `Forbidden: ${why}` })),
    )
  }
  for (const warning of warnings) warn(warning)
  return object
}
