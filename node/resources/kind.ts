// Builds a kind's declaration: a kind's file says what is particular, this adds what all kinds share (names and columns
// from the generated table, metadata, separation of spec and status, generations). It does not know any kind by name.
import { required } from '../../protocol/base/assert.ts'
import { has, isEqual, numberIn, stringIn, withFields } from '../objects/access.ts'
import { metadataOf } from '../objects/encoding.ts'
import { typedForm } from '../objects/form.ts'
import { dnsSubdomain, pathSegment } from '../objects/names.ts'
import { type Conventions, conventionsOf } from './conventions.ts'
import { FieldErrors } from './field-errors.ts'
import { kindTable } from './generated/kind-table.ts'
import { ownKindTable } from './own-kinds.ts'
import { prepareNewMetadata, prepareUpdatedMetadata, validateMetadata, validateMetadataUpdate } from './metadata.ts'
import type { AddressPool } from '../objects/services/address-pool.ts'
import type { Definitions } from '../objects/generated/definitions.ts'
import type { Json, JsonObject } from '../objects/json.ts'
import type { JsonOf } from '../objects/typed-json.ts'
import type { NameRule } from './metadata.ts'
import type { Column, ResourceDefinition, ResourceNames, StrategyContext, WarningContext } from './types.ts'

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

type Warnings<T> = (object: JsonOf<T>, old: JsonOf<T> | undefined, context: WarningContext) => readonly string[]

/** What is particular about a kind, whose objects are of the type T. */
export interface KindSpec<T = unknown> {
  readonly definition: string
  /** Of a custom resource, whose fields are in no table. */
  readonly form?: ResourceDefinition['form']
  readonly subresources?: readonly string[]
  readonly scale?: ResourceDefinition['scale']
  /** Names that the kind accepts; DNS subdomains unless said otherwise. */
  readonly nameRule?: NameRule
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
  /** Of writes to the object itself. */
  readonly warnings?: Warnings<T>
  /** Of writes to its status. */
  readonly statusWarnings?: Warnings<T>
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
  return completeKind(rowOf(spec.key), spec)
}

/** Completes the declaration of a kind with these names. */
export function completeKind(row: KindRow, spec: KindSpec): ResourceDefinition {
  const nameRule = spec.nameRule ?? dnsSubdomain
  const conventions = conventionsOf(row, spec.form !== undefined)
  const finalizersAre = conventions.hasPlainFinalizers ? 'plain' : 'qualified'
  return {
    ...row,
    definition: spec.definition,
    ...(spec.form === undefined ? {} : { form: spec.form }),
    subresources: spec.subresources ?? [],
    ...(spec.scale === undefined ? {} : { scale: spec.scale }),
    createsOnUpdate: spec.createsOnUpdate ?? false,
    needsVersion: conventions.needsVersion,
    defaults: spec.defaults ?? unchanged,
    prepare: (object, old, context) => {
      const prepared = old === undefined ? prepareNew(spec, object, context) : prepareUpdate(spec, conventions, object, old, context)
      return spec.prepare === undefined ? prepared : spec.prepare(prepared, old, context)
    },
    validate: (object, old, context) => {
      const errors = new FieldErrors()
      if (old === undefined) validateMetadata(errors, object, row.namespaced, nameRule, 'metadata', finalizersAre)
      else validateMetadataUpdate(errors, object, old, conventions.checksNamesAgain && context.subresource === '' ? nameRule : undefined, finalizersAre)
      spec.validate?.(errors, object, old, context)
      // Whatever a kind allows, its names are parts of paths.
      const name = stringIn(metadataOf(object), 'name')
      if (errors.count() === 0) errors.each('metadata.name', name, pathSegment(name))
      return errors.list()
    },
    warnings: (object, old, context = { subresource: '' }) => {
      if (context.subresource === 'status') return spec.statusWarnings?.(object, old, context) ?? []
      return context.subresource === '' ? spec.warnings?.(object, old, context) ?? [] : []
    },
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

function prepareUpdate(spec: KindSpec, { statusKeeps }: Conventions, object: JsonObject, old: JsonObject, context: StrategyContext): JsonObject {
  const before = numberIn(metadataOf(old), 'generation')
  if (context.subresource === 'status') {
    const stored: JsonObject = metadataOf(old)
    const metadata = withFields(metadataOf(object), Object.fromEntries(statusKeeps.map((name) => [name, stored[name]])))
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
