// Reads the middlewares that the top-level `x-shoal` defines for Traefik's labels: in `middlewares`, and in the files
// of `traefik_files`. Both have the form of Traefik's dynamic configuration, and are flattened into that of its labels.
import { Field } from './field.ts'
import type { Reading } from './service/reading.ts'
import { entryOf, type Tree } from './tree.ts'
import type { Project } from './types.ts'

type Entry = readonly [key: string, value: string]

function flattened(tree: Tree, key: string): readonly Entry[] {
  if (tree.kind === 'scalar') return [[key, tree.text]]
  if (tree.kind === 'list') {
    const items = tree.items.flatMap((item, at) => flattened(item, item.kind === 'scalar' ? key : `${key}[${at}]`))
    return items.every(([own]) => own === key) ? [[key, items.map(([, text]) => text).join()]] : items
  }
  if (tree.kind === 'null' || tree.entries.size === 0) return [[key, '']]
  return [...tree.entries].flatMap(([name, value]) => flattened(value, `${key}.${name}`))
}

function definitionOf({ tree }: Field): Readonly<Record<string, string>> | undefined {
  if (tree?.kind !== 'mapping') return undefined
  return Object.fromEntries([...tree.entries].flatMap(([kind, options]) => flattened(options, kind)))
}

/** The definitions by the names that labels use, such as `auth@file`. */
export function readMiddlewares({ root, loader }: Reading): Pick<Project, 'middlewares'> {
  const middlewares = new Map<string, Readonly<Record<string, string>>>()
  const files = root.get('x-shoal').get('traefik_files')
  if (files.texts().some((path) => path.endsWith('.toml')))
    throw files.mistake('reads only YAML; write the middlewares of a TOML file in x-shoal.middlewares')
  for (const document of loader.plainDocuments(files)) {
    const section = new Field(entryOf(entryOf(document, 'http'), 'middlewares'), document, 'http.middlewares')
    for (const [name, field] of section.entries()) {
      const definition = definitionOf(field) ?? {}
      // Traefik does not take an empty one either.
      if (Object.keys(definition).length > 0) middlewares.set(`${name}@file`, definition)
    }
  }
  for (const [name, field] of root.get('x-shoal').get('middlewares').entries()) {
    const definition = definitionOf(field)
    if (definition === undefined) throw field.mistake("must be a middleware as in Traefik's files, or {} for none")
    middlewares.set(name, definition)
  }
  return middlewares.size === 0 ? {} : { middlewares }
}
