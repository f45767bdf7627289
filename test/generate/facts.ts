// Reads and writes the facts about Kubernetes' API that the generators work from: compressed tables and recordings in
// the folder facts/. README.md beside this file says what each one is and how the next release's are made.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'

/** What a generator makes: the text of each file by its path in the project. */
export type Generated = ReadonlyMap<string, string>

/** The columns of each table. */
const columns = {
  definitions: ['definition', 'scalar', 'kinds', 'map_type'],
  fields: [
    'definition',
    'field',
    'type',
    'required',
    'format',
    'default',
    'enum',
    'list_type',
    'list_map_keys',
    'map_type',
    'patch_merge_key',
    'patch_strategy',
    'union',
    'zero',
    'gates',
    'since',
    'new_values',
    'zero_before',
    'required_before',
    'go_type',
  ],
  kinds: ['group', 'version', 'resource', 'singular', 'kind', 'namespaced', 'short_names', 'categories', 'verbs'],
  resources: ['group', 'version', 'resource', 'since'],
  columns: ['group', 'version', 'resource', 'column', 'type', 'format', 'priority'],
  selectors: ['group', 'version', 'resource', 'field_label'],
  protobuf: ['package', 'message', 'number', 'json_field', 'type', 'label'],
  inner: ['type', 'name', 'path', 'unset', 'holds'],
  gates: ['gate', 'on', 'changed'],
  releases: ['release', 'version'],
} as const

type TableName = keyof typeof columns

/** A line of a table, by the names of its columns. */
export type Row<Name extends TableName> = { readonly [column in (typeof columns)[Name][number]]: string }
export type DefinitionRow = Row<'definitions'>
export type FieldRow = Row<'fields'>

const folder = join(import.meta.dirname, 'facts')

const lines = (file: string): readonly string[] =>
  gunzipSync(readFileSync(join(folder, `${file}.gz`)))
    .toString('utf8')
    .replace(/\n$/, '')
    .split('\n')

function writeLines(file: string, texts: readonly string[]): void {
  writeFileSync(join(folder, `${file}.gz`), gzipSync(`${texts.join('\n')}\n`, { level: 9 }))
}

/** The rows of a table as cells, in the order of its columns; the first line, which names them, is left out. */
export const table = (name: TableName): readonly (readonly string[])[] =>
  lines(`${name}.tsv`)
    .slice(1)
    .map((line) => line.split('\t'))

/** The rows of a table. */
export function rows<Name extends TableName>(name: Name): readonly Row<Name>[]
export function rows(name: TableName): readonly { readonly [column: string]: string }[] {
  return table(name).map((cells) => Object.fromEntries(columns[name].map((column, at) => [column, cells[at] ?? ''])))
}

/** A recording: one JSON object a line. */
export const records = (name: string): readonly string[] => lines(`${name}.jsonl`)

/** Puts a table in the place of the one with this name. */
export function writeTable<Name extends TableName>(name: Name, written: readonly Row<Name>[]): void
export function writeTable(name: TableName, written: readonly { readonly [column: string]: string }[]): void {
  const cells = written.map((row) => columns[name].map((column) => row[column]))
  writeLines(
    `${name}.tsv`,
    [columns[name], ...cells].map((line) => line.join('\t')),
  )
}

/** Puts a recording in the place of the one with this name. */
export function writeRecords(name: string, objects: readonly object[]): void {
  writeLines(
    `${name}.jsonl`,
    objects.map((object) => JSON.stringify(object)),
  )
}

/** The newest release of Kubernetes that the facts are of: `1.36`. */
export const newestRelease = (): string => rows('releases').at(-1)?.release ?? ''
