// Validation of a write, and which of its findings refuse it. An earlier release accepted objects that are invalid
// today. Such an object stays usable: a fault that it has already, that comes back with it by undo or from a backup, or
// that the cluster's controllers copy out of it, is a warning. No client can bring in a new one that way.
import { controllersUser } from '../../identity/users.ts'
import { isTrue, objectsIn, stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { findingsMost } from '../../resources/limits.ts'
import { causesOfUpdate } from '../../resources/repeated-causes.ts'
import type { FieldError, ResourceDefinition, StrategyContext } from '../../resources/types.ts'
import type { Call } from '../call.ts'
import { allObjects, findObject, metadataText } from '../rest.ts'
import type { Rest } from '../rest.ts'
import { invalid } from '../status.ts'
import { apiVersionOf } from '../storage.ts'

/** An object that is prepared to be written, and what it replaces. */
export interface Written {
  readonly definition: ResourceDefinition
  readonly object: JsonObject
  readonly old: JsonObject | undefined
  readonly context: StrategyContext
}

/** Throws 422 for faults that are new; answers a warning for each of the others. */
export async function checkFaults(rest: Rest, call: Call, written: Written): Promise<readonly string[]> {
  const { definition, object, old, context } = written
  const found = faultsOfWrite(written)
  if (found.length === 0) return []
  // A full list is cut off, and a new fault might be among those that are left out.
  const fresh = found.length >= findingsMost ? found : await freshFaults(rest, call, written, found)
  // Kubernetes names the older form of an Event, in which it checks both.
  const named = definition.group === 'events.k8s.io' ? { group: '', kind: definition.kind } : definition
  if (fresh.length > 0)
    throw invalid(
      named,
      metadataText(object, 'name'),
      old === undefined ? fresh : causesOfUpdate(definition, object, fresh, context),
    )
  const warnings = found.map(
    ({ field, detail }) => `${field}: ${detail} (kept as it was stored; a new object would be refused)`,
  )
  call.wasStored?.(warnings)
  return warnings
}

/**
 * The stored object may lack a default that came later. That the write fills it in changes nothing, not even of what is
 * immutable.
 */
function faultsOfWrite({ definition, object, old, context }: Written): readonly FieldError[] {
  const found = definition.validate(object, old, context)
  if (found.length === 0 || old === undefined || definition.form !== undefined) return found
  const withDefaults = definition.validate(object, definition.defaults(old), context)
  return withDefaults.length < found.length ? withDefaults : found
}

/**
 * All that is wrong with a stored object. The checks of an update pass over what has not changed, so it is judged as a
 * new one too.
 */
function faultsOfStored({ definition, context }: Written, stored: JsonObject): readonly FieldError[] {
  const unchanged = definition.validate(stored, stored, context)
  const asNew =
    context.subresource === '' ? definition.validate(stored, undefined, { ...context, operation: 'create' }) : []
  return [...unchanged, ...besides(asNew, unchanged)]
}

async function freshFaults(
  rest: Rest,
  call: Call,
  written: Written,
  found: readonly FieldError[],
): Promise<readonly FieldError[]> {
  const { definition, object, old } = written
  // The rules of a custom resource are its author's, who has said which of them an update may leave broken.
  if (definition.form !== undefined) return found
  if (old !== undefined) return besides(found, faultsOfStored(written, call.wasStored === undefined ? old : object))
  if (call.wasStored !== undefined) return found.filter(({ field }) => field === 'metadata.name')
  if (call.isInProcess !== true || call.user.name !== controllersUser) return found
  const inherited = new Set((await faultsOfMakers(rest, written)).map(wherever))
  return found.filter((fault) => !inherited.has(wherever(fault)))
}

/** The same fault in any item of a list: items may move. */
const inAnyItem = ({ field, detail }: FieldError): string => `${field.replaceAll(/\[\d+\]/g, '[]')}: ${detail}`

/** The same fault in a template and in what is made of it. */
const wherever = (fault: FieldError): string =>
  inAnyItem({ ...fault, field: fault.field.slice(fault.field.lastIndexOf('.') + 1) })

/** What is left when each known fault has excused one. */
function besides(found: readonly FieldError[], known: readonly FieldError[]): readonly FieldError[] {
  const left = Map.groupBy(known, inAnyItem)
  return found.filter((fault) => left.get(inAnyItem(fault))?.pop() === undefined)
}

/** What would be wrong with the stored objects that this one is made from, if they were new. */
async function faultsOfMakers(rest: Rest, { object, context }: Written): Promise<readonly FieldError[]> {
  const faults: FieldError[] = []
  for (const maker of makersOf(rest, object)) {
    const kind = kindOf(rest, maker)
    const checked = (await kind?.loadChecked?.()) ?? kind
    if (checked !== undefined && checked.form === undefined) faults.push(...checked.validate(maker, undefined, context))
  }
  return faults
}

const kindOf = (rest: Rest, named: JsonObject): ResourceDefinition | undefined =>
  rest.kinds.all.find((kind) => kind.kind === named['kind'] && apiVersionOf(kind) === named['apiVersion'])

/** Its controller. The claims of a StatefulSet outlive it and have none: they are known by their names. */
function makersOf(rest: Rest, object: JsonObject): readonly JsonObject[] {
  const namespace = metadataText(object, 'namespace')
  const owner = objectsIn(object, 'metadata', 'ownerReferences').find((one) => isTrue(one, 'controller'))
  const kind = owner === undefined ? undefined : kindOf(rest, owner)
  const stored =
    kind === undefined ? undefined : findObject(rest, kind.group, kind.resource, namespace, stringIn(owner, 'name'))
  const controllers = stored !== undefined && metadataText(stored, 'uid') === stringIn(owner, 'uid') ? [stored] : []
  if (object['kind'] !== 'PersistentVolumeClaim') return controllers
  const withoutOrdinal = metadataText(object, 'name').replace(/-\d+$/, '')
  const sets = [...allObjects(rest, 'apps', 'statefulsets', namespace)]
  return [...controllers, ...sets.filter((set) => withoutOrdinal.endsWith(`-${metadataText(set, 'name')}`))]
}
