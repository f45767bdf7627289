// Asks a server for the resources of the published kinds: names, verbs, columns, and the fields by which lists can be
// filtered.
import type { DefinitionRow, FieldRow, Row } from '../facts.ts'
import type { Server } from './server.ts'

interface Resource {
  readonly name: string
  readonly singularName: string
  readonly kind: string
  readonly namespaced: boolean
  readonly shortNames?: readonly string[]
  readonly categories?: readonly string[]
  readonly verbs: readonly string[]
}

interface Table {
  readonly columnDefinitions: readonly {
    readonly name: string
    readonly type: string
    readonly format: string
    readonly priority: number
  }[]
}

/** A resource under the name of its finished version, and the path at which the server has it. */
interface Found extends Resource {
  readonly group: string
  readonly version: string
  readonly path: string
}

/** The tables about resources. */
export interface Asked {
  readonly resources: readonly Row<'resources'>[]
  readonly kinds: readonly Row<'kinds'>[]
  readonly columns: readonly Row<'columns'>[]
  readonly selectors: readonly Row<'selectors'>[]
}

/** The endings of a version's name, newest first. */
const stages = ['', 'beta2', 'beta1', 'alpha3', 'alpha2', 'alpha1']
const asTable = 'application/json;as=Table;v=v1;g=meta.k8s.io'
/** The most parts that the name of a field selector has: `spec.pool.name`. */
const selectorDepth = 3
/** Selectors that are named after no field. */
const otherSelectors = ['source', 'status.successful']

/** The resources of a finished version; of the kinds that the server does not have in it yet, their newest stage. */
async function resourcesOf(
  server: Server,
  group: string,
  version: string,
  kinds: ReadonlySet<string>,
): Promise<readonly Found[]> {
  const found: Found[] = []
  for (const asked of stages.map((stage) => version + stage)) {
    const root = group === '' ? `/api/${asked}` : `/apis/${group}/${asked}`
    const listed = (await server.get<{ readonly resources: readonly Resource[] }>(root))?.resources ?? []
    const isWanted = ({ name, kind }: Resource): boolean =>
      asked === version || (kinds.has(kind) && !found.some((other) => other.name === name))
    found.push(
      ...listed.filter(isWanted).map((resource) => ({ ...resource, group, version, path: `${root}/${resource.name}` })),
    )
  }
  return found.sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** The paths to single values below a definition. */
function valuePaths(
  definition: string,
  fields: ReadonlyMap<string, readonly FieldRow[]>,
  depth: number,
): readonly string[] {
  return (fields.get(definition) ?? []).flatMap(({ field, type }) => {
    if (/^(string|bool|int32)$/.test(type)) return [field]
    return depth === 1 ? [] : valuePaths(type, fields, depth - 1).map((path) => `${field}.${path}`)
  })
}

/** No document lists the selectors, so each field is tried. */
async function selectorsOf(server: Server, { path }: Found, candidates: readonly string[]): Promise<readonly string[]> {
  const accepted: string[] = []
  for (const label of candidates) {
    if ((await server.get(`${path}?limit=1&fieldSelector=${label}%3Dx`)) !== undefined) accepted.push(label)
  }
  return accepted.sort()
}

/** Groups by name, and the newest version of each first. */
function versionsOf(definitions: readonly DefinitionRow[]): readonly (readonly [group: string, version: string])[] {
  const named = new Set(definitions.filter(({ kinds }) => kinds !== '').map(({ kinds }) => kinds.replace(/\/\w+$/, '')))
  const pairs = [...named].map((name) => name.split('/')).map(([group = '', version = '']) => [group, version] as const)
  return pairs.sort(([group, version], [otherGroup, otherVersion]) =>
    (group === otherGroup ? version > otherVersion : group < otherGroup) ? -1 : 1,
  )
}

/** Asks about all kinds that these definitions describe. */
export async function askResources(
  server: Server,
  definitions: readonly DefinitionRow[],
  fields: readonly FieldRow[],
): Promise<Asked> {
  const definitionOf = new Map(definitions.map(({ kinds, definition }) => [kinds, definition]))
  const fieldsOf = Map.groupBy(fields, (row) => row.definition)
  const asked = {
    resources: new Array<Row<'resources'>>(),
    kinds: new Array<Row<'kinds'>>(),
    columns: new Array<Row<'columns'>>(),
    selectors: new Array<Row<'selectors'>>(),
  }
  for (const [group, version] of versionsOf(definitions)) {
    const prefix = `${group}/${version}/`
    const kinds = new Set(
      definitionOf
        .keys()
        .filter((kind) => kind.startsWith(prefix))
        .map((kind) => kind.slice(prefix.length)),
    )
    for (const found of await resourcesOf(server, group, version, kinds)) {
      const { name: resource, kind, verbs } = found
      const named = { group, version, resource }
      asked.resources.push({ ...named, since: '' })
      if (resource.includes('/') || !verbs.includes('list') || !verbs.includes('create')) continue
      const shown = { short_names: found.shortNames?.join() ?? '', categories: found.categories?.join() ?? '' }
      asked.kinds.push({
        ...named,
        ...shown,
        singular: found.singularName,
        kind,
        namespaced: found.namespaced ? '1' : '0',
        verbs: verbs.join(),
      })
      const table = await server.get<Table>(found.path, asTable)
      for (const { name, type, format, priority } of table?.columnDefinitions ?? []) {
        asked.columns.push({ ...named, column: name, type, format, priority: String(priority) })
      }
      const candidates = [
        ...valuePaths(definitionOf.get(prefix + kind) ?? '', fieldsOf, selectorDepth),
        ...otherSelectors,
      ]
      for (const label of await selectorsOf(server, found, candidates))
        asked.selectors.push({ ...named, field_label: label })
    }
  }
  return asked
}
