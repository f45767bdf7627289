// Builds a kind's declaration: a kind's file says what is particular, this adds what all kinds share (names and columns
// from the generated table, metadata, separation of spec and status, generations). It does not know any kind by name.
import { required } from '../../protocol/base/assert.ts'
import { has, isEqual, numberIn, stringIn, withFields } from '../objects/access.ts'
import { metadataOf } from '../objects/encoding.ts'
import { typedForm } from '../objects/form.ts'
import { dnsSubdomain } from '../objects/names.ts'
import { FieldErrors } from './field-errors.ts'
import { kindTable } from './generated/kind-table.ts'
import { findingsMost } from './limits.ts'
import { ownKindTable } from './own-kinds.ts'
import { prepareNewMetadata, prepareUpdatedMetadata, validateMetadata, validateMetadataUpdate } from './metadata.ts'
import type { AddressPool } from '../objects/services/address-pool.ts'
import type { Definitions } from '../objects/generated/definitions.ts'
import type { Json, JsonObject } from '../objects/json.ts'
import type { JsonOf } from '../objects/typed-json.ts'
import type { NameRule } from './metadata.ts'
import type { Column, ResourceDefinition, ResourceNames, StrategyContext } from './types.ts'

/** A kind's row in the table, or what a custom resource's definition says in its place. */
export interface KindRow extends ResourceNames {
  readonly verbs: readonly string[]
  readonly columns: readonly Column[]
}

const rowOf = (key: string): KindRow => required(table.get(key), `the kind ${key}`)
const list = (text: string): readonly string[] => (text === '' ? [] : text.split(','))
const columnTypes = ['string', 'integer', 'number', 'boolean', 'date'] as const

function readTable(): ReadonlyMap<string, KindRow> {
  const kinds = new Map<string, KindRow>()
  let columns: Column[] = []
  for (const line of [...kindTable.split('\n'), ...ownKindTable.split('\n')]) {
    if (line.startsWith(' ')) {
      const [name = '', type = '', format = '', priority = '0'] = line.slice(2).split('\t')
      columns.push({ name, type: required(columnTypes.find((known) => known === type), `the column type ${type}`), format, priority: Number(priority) })
      continue
    }
    const [group = '', version = '', resource = '', singular = '', kind = '', namespaced = '', shortNames = '', categories = '', verbs = ''] = line.split('\t')
    columns = []
    kinds.set(`${group}/${version}/${resource}`, {
      group, version, resource, singular, kind, namespaced: namespaced === '1', shortNames: list(shortNames), categories: list(categories), verbs: list(verbs), columns,
    })
  }
  return kinds
}

const table = readTable()

/** What is particular about a kind, whose objects are of the type T. */
export interface KindSpec<T = unknown> {
  readonly definition: string
  /** Of a custom resource, whose fields are in no table. */
  readonly form?: ResourceDefinition['form']
  readonly subresources?: readonly string[]
  readonly scale?: ResourceDefinition['scale']
  /** Names that the kind accepts; DNS subdomains unless said otherwise. */
  readonly nameRule?: NameRule
  /** Whether finalizers need a domain in front, as they do but for custom resources and their definitions. */
  readonly finalizersAre?: 'qualified' | 'plain'
  /** The generation counts changes of everything but metadata and status. */
  readonly hasGeneration?: boolean
  /** Changes of annotations count as well. */
  readonly countsAnnotations?: boolean
  /** The main resource may set the status at creation (Nodes register with theirs). */
  readonly createsStatus?: boolean
  readonly createsOnUpdate?: boolean
  readonly defaults?: (object: JsonOf<T>) => JsonObject
  /** After the shared preparation. */
  readonly prepare?: (object: JsonOf<T>, old: JsonOf<T> | undefined, context: StrategyContext) => JsonObject
  readonly validate?: (errors: FieldErrors, object: JsonOf<T>, old: JsonOf<T> | undefined, context: StrategyContext) => void
  readonly warnings?: ResourceDefinition<T>['warnings']
  readonly allocations?: ResourceDefinition<T>['allocations']
  readonly allocate?: ResourceDefinition<T>['allocate']
  readonly cells: ResourceDefinition<T>['cells']
  /** Whether the field selector knows metadata.namespace; two kinds of core do not. */
  readonly hasNamespaceLabel?: boolean
  readonly selectable?: (object: JsonOf<T>) => { readonly [label: string]: string }
  readonly gracePeriodSeconds?: ResourceDefinition<T>['gracePeriodSeconds']
  readonly defaultPropagation?: 'Background' | 'Orphan'
}

const unchanged = (object: JsonObject): JsonObject => object

/** The types of all kinds by their definitions, Shoal's own included. */
interface Types extends Definitions {
  readonly 'dev.shoal.v1alpha1.AddressPool': AddressPool
}

/**
 * Completes the declaration of a kind of the table. `key` is `group/version/resource`, as there; the group is empty for core. The
 * definition tells the checker which fields the objects have.
 */
export function defineKind<Name extends keyof Types>(spec: KindSpec<Types[Name]> & { readonly key: string; readonly definition: Name }): ResourceDefinition
export function defineKind(spec: KindSpec & { readonly key: string }): ResourceDefinition {
  const kind = completeKind(rowOf(spec.key), spec)
  return { ...kind, validate: ratcheting(kind.validate) }
}

/** What an earlier release accepted stays writable, down to its last finalizer: an update is refused only for faults that it brings. */
const ratcheting = (validate: ResourceDefinition['validate']): ResourceDefinition['validate'] => (object, old, context) => {
  const found = validate(object, old, context)
  // A full list is cut off, and a new fault might be among those that are left out.
  if (found.length === 0 || found.length >= findingsMost || old === undefined) return found
  const stored = validate(old, old, context)
  return found.filter(({ field, detail }) => !stored.some((known) => known.field === field && known.detail === detail))
}

/** Completes the declaration of a kind with these names. */
export function completeKind(row: KindRow, spec: KindSpec): ResourceDefinition {
  const nameRule = spec.nameRule ?? dnsSubdomain
  return {
    ...row,
    definition: spec.definition,
    ...(spec.form === undefined ? {} : { form: spec.form }),
    subresources: spec.subresources ?? [],
    ...(spec.scale === undefined ? {} : { scale: spec.scale }),
    createsOnUpdate: spec.createsOnUpdate ?? false,
    defaults: spec.defaults ?? unchanged,
    prepare: (object, old, context) => {
      const prepared = old === undefined ? prepareNew(spec, object, context) : prepareUpdate(spec, object, old, context)
      return spec.prepare === undefined ? prepared : spec.prepare(prepared, old, context)
    },
    validate: (object, old, context) => {
      const errors = new FieldErrors()
      validateMetadata(errors, object, row.namespaced, nameRule, 'metadata', spec.finalizersAre)
      if (old !== undefined) validateMetadataUpdate(errors, object, old)
      spec.validate?.(errors, object, old, context)
      return errors.list()
    },
    ...(spec.warnings === undefined ? {} : { warnings: spec.warnings }),
    ...(spec.allocations === undefined ? {} : { allocations: spec.allocations }),
    ...(spec.allocate === undefined ? {} : { allocate: spec.allocate }),
    cells: spec.cells,
    selectableFields: (object) => ({
      'metadata.name': stringIn(metadataOf(object), 'name'),
      ...(spec.hasNamespaceLabel === false ? {} : { 'metadata.namespace': stringIn(metadataOf(object), 'namespace') }),
      ...spec.selectable?.(object),
    }),
    ...(spec.gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds: spec.gracePeriodSeconds }),
    defaultPropagation: spec.defaultPropagation ?? 'Background',
  }
}

/** The status of a new object, as its definition writes it when nothing is set. */
function emptyStatus(spec: KindSpec): Json | undefined {
  return (spec.form ?? typedForm(spec.definition)).empty.status
}

function prepareNew(spec: KindSpec, object: JsonObject, context: StrategyContext): JsonObject {
  const prepared = prepareNewMetadata(object, spec.hasGeneration === true, context)
  return spec.createsStatus === true ? prepared : withFields(prepared, { status: emptyStatus(spec) })
}

function prepareUpdate(spec: KindSpec, object: JsonObject, old: JsonObject, context: StrategyContext): JsonObject {
  const before = numberIn(metadataOf(old), 'generation')
  if (context.subresource === 'status') {
    const metadata = withFields(metadataOf(object), spec.scale === undefined ? {} : { labels: metadataOf(old).labels })
    const merged = withFields(old, { metadata, status: object.status, kind: object.kind, apiVersion: object.apiVersion })
    return prepareUpdatedMetadata(merged, old, before)
  }
  // What other subresources write (a binding, a scale) the server has made itself from the stored object.
  const isStatusSeparate = context.subresource === '' && (spec.subresources ?? []).includes('status')
  const kept = isStatusSeparate ? withFields(object, { status: old.status }) : object
  const annotations = (of: JsonObject): Json | undefined => (spec.countsAnnotations === true ? metadataOf(of).annotations : undefined)
  const isChanged = spec.hasGeneration === true && !(isEqual(content(kept), content(old)) && isEqual(annotations(kept), annotations(old)))
  return prepareUpdatedMetadata(kept, old, isChanged ? (before ?? 0) + 1 : before)
}

function content(object: JsonObject): JsonObject {
  return withFields(object, { metadata: undefined, status: undefined, kind: undefined, apiVersion: undefined })
}

/** The age cell's time. */
export const createdAt = (object: JsonObject): Json | undefined => metadataOf(object).creationTimestamp

/** Whether the object has asked to be deleted. */
export const isDeleting = (object: JsonObject): boolean => has(metadataOf(object), 'deletionTimestamp')
