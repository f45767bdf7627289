// Kinds that are objects of the cluster: what a definition says becomes a declaration like that of any kind, one for each version
// that is served. Versions differ in their schema only, unless a webhook converts them (apiserver/verbs/conversions.ts).
// Source: Kubernetes API reference, CustomResourceDefinition.
import { has, isTrue, numberIn, objectIn, objectsIn, stringIn, stringsIn, valueIn, withFields } from '../../objects/access.ts'
import { isTerminating, metadataOf } from '../../objects/encoding.ts'
import type { JsonObject } from '../../objects/json.ts'
import { type FieldErrors, goQuoted } from '../field-errors.ts'
import { completeKind } from '../kind.ts'
import type { KindRow } from '../kind.ts'
import { lacksDomain } from '../metadata.ts'
import type { ResourceDefinition, StrategyContext } from '../types.ts'
import { customColumns } from './columns.ts'
import { decodeCustom, withSchemaDefaults } from './decode.ts'
import { validateRules } from './rules.ts'
import { readSchema } from './schema.ts'
import type { Schema } from './schema.ts'
import { customShape } from './shape.ts'
import { withoutStoredVersion, withStoredVersion } from './stored-version.ts'
import { validateLists, validateSchema } from './validate.ts'
import type { CustomResourceDefinition, CustomResourceDefinitionVersion, CustomResourceSubresourceScale } from '../../objects/generated/apiextensions-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

const readVerbs = ['delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch']

const isOn = (definition: JsonOf<CustomResourceDefinition>, type: string): boolean => objectsIn(definition, 'status', 'conditions').some((one) => one.type === type && one.status === 'True')

/** The versions that are served, the stored one first. A definition that ends serves that one in any case, so that its objects can be deleted. */
function servedVersions(definition: JsonOf<CustomResourceDefinition>): readonly JsonOf<CustomResourceDefinitionVersion>[] {
  const served = objectsIn(definition, 'spec', 'versions').filter((version) => isTrue(version, 'served') || (isTrue(version, 'storage') && isTerminating(definition)))
  return [...served.filter(isStored), ...served.filter((version) => !isStored(version))]
}

const isStored = (version: JsonOf<CustomResourceDefinitionVersion>): boolean => isTrue(version, 'storage')

/** The kinds of a CustomResourceDefinition, one a version; none before its names are accepted. */
export function customKinds(definition: JsonOf<CustomResourceDefinition>): readonly ResourceDefinition[] {
  return isOn(definition, 'Established') ? servedVersions(definition).map((version) => customKind(definition, version)) : []
}

function customKind(definition: JsonOf<CustomResourceDefinition>, version: JsonOf<CustomResourceDefinitionVersion>): ResourceDefinition {
  const names = objectIn(definition, 'status', 'acceptedNames')
  const schema = readSchema(objectIn(version, 'schema', 'openAPIV3Schema'))
  const scale = has(version, 'subresources', 'scale') ? objectIn(version, 'subresources', 'scale') : undefined
  const hasStatus = valueIn(version, 'subresources', 'status') !== undefined
  const group = stringIn(definition, 'spec', 'group')
  const conversion = objectIn(definition, 'spec', 'conversion')
  const storage = stringIn(objectsIn(definition, 'spec', 'versions').find(isStored), 'name')
  const row: KindRow = {
    group, version: stringIn(version, 'name'), resource: stringIn(names, 'plural'), singular: stringIn(names, 'singular'), kind: stringIn(names, 'kind'),
    namespaced: stringIn(definition, 'spec', 'scope') === 'Namespaced', shortNames: stringsIn(names, 'shortNames'), categories: stringsIn(names, 'categories'),
    verbs: isTerminating(definition) ? readVerbs : ['create', ...readVerbs], columns: [],
  }
  const labels = objectsIn(version, 'selectableFields').map((field) => stringIn(field, 'jsonPath').slice(1))
  const complete = (object: JsonObject): JsonObject => withSchemaDefaults(object, schema)
  const kind = completeKind(row, {
    definition: `${group.split('.').reverse().join('.')}.${row.version}.${row.kind}`,
    form: { decode: (body) => decodeCustom(body, schema), shape: customShape(schema), empty: {}, schema: schema.source },
    subresources: hasStatus ? ['status'] : [],
    ...(scale !== undefined ? { scale: { specReplicas: stringIn(scale, 'specReplicasPath'), statusReplicas: stringIn(scale, 'statusReplicasPath'), selector: stringIn(scale, 'labelSelectorPath') } } : {}),
    hasGeneration: true, createsStatus: !hasStatus, defaults: complete, prepare: keepMetadataOfStatus,
    validate: (errors, object, old) => {
      validateSchema(errors, { value: object, path: '', old }, schema)
      if (scale !== undefined) validateScale(errors, object, scale)
      validateLists(errors, object, '', schema)
      validateRules(errors, object, old, schema)
    },
    ...customColumns(version),
    selectable: (object) => Object.fromEntries(labels.map((label) => [label, textOf(object, label)])),
  })
  return {
    ...kind, ...customColumns(version),
    warnings: (object, old) => [...(isTrue(version, 'deprecated') ? [deprecation(version, group, row.kind)] : []), ...finalizerWarnings(object, old)],
    // What was stored under an older schema is shown as this one has it.
    storedAs: {
      group, resource: row.resource, version: storage,
      toStored: (object) => withStoredVersion(object, storage), fromStored: (object) => complete(pruned(withoutStoredVersion(object), schema)),
      ...(stringIn(conversion, 'strategy') === 'Webhook' ? { conversion: { storage, webhook: objectIn(conversion, 'webhook') } } : {}),
    },
  }
}

function pruned(object: JsonObject, schema: Schema): JsonObject {
  const decoded = decodeCustom(object, schema)
  return decoded.ok ? decoded.object : object
}

const deprecation = (version: JsonOf<CustomResourceDefinitionVersion>, group: string, kind: string): string => stringIn(version, 'deprecationWarning') || `${group}/${stringIn(version, 'name')} ${kind} is deprecated`

function finalizerWarnings(object: JsonObject, old: JsonObject | undefined): readonly string[] {
  const known = stringsIn(old, 'metadata', 'finalizers')
  const added = stringsIn(object, 'metadata', 'finalizers').filter((finalizer) => lacksDomain(finalizer) && !known.includes(finalizer))
  return added.sort().map((finalizer) => `metadata.finalizers: ${goQuoted(finalizer)}: prefer a domain-qualified finalizer name to avoid accidental conflicts with other finalizer writers`)
}

/** Through its status nothing else of an object changes. */
function keepMetadataOfStatus(object: JsonObject, old: JsonObject | undefined, context: StrategyContext): JsonObject {
  if (old === undefined || context.subresource !== 'status') return object
  return withFields(object, { metadata: withFields(metadataOf(old), { managedFields: metadataOf(object).managedFields }) })
}

/** A Scale has 32 bits for them. */
const replicasMost = 2 ** 31 - 1

function validateScale(errors: FieldErrors, object: JsonObject, scale: JsonOf<CustomResourceSubresourceScale>): void {
  for (const field of ['specReplicasPath', 'statusReplicasPath'] as const) {
    const path = stringIn(scale, field)
    const replicas = numberIn(object, ...path.split('.').slice(1))
    if (replicas !== undefined && replicas < 0) errors.invalid(path, replicas, 'should be a non-negative integer')
    if (replicas !== undefined && replicas > replicasMost) errors.invalid(path, replicas, `should be less than or equal to ${replicasMost}`)
  }
}

function textOf(object: JsonObject, label: string): string {
  const value = valueIn(object, ...label.split('.'))
  return value === undefined || value === null || typeof value === 'object' ? '' : String(value)
}
