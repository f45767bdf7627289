// Makes one tree of a project's compose files: each is parsed, its variables are replaced, its `extends` and `include`
// are followed, and then it is laid over the files before it. The order is that of Docker Compose.
import { dirname, join, relative } from 'node:path'
import { isFolder, readText } from './disk.ts'
import { parseEnvFile, parseRawEnvFile } from './dotenv.ts'
import { mistake } from './errors.ts'
import { Field } from './field.ts'
import type { Findings } from './findings.ts'
import { interpolate } from './interpolation.ts'
import { maxComposeFiles, maxDepth } from './limits.ts'
import { merge } from './merge.ts'
import { writeOutService } from './spellings.ts'
import { entryOf, type Mapping, mapEntries, parseTrees, type Scalar, type Scope, type Tree } from './tree.ts'
import type { Place } from './types.ts'

/** What an included file adds to a project. */
const sections = ['services', 'volumes', 'networks', 'configs', 'secrets', 'models']

function without(mapping: Mapping, key: string): Mapping {
  return { ...mapping, entries: new Map([...mapping.entries].filter(([other]) => other !== key)) }
}

function withServices(document: Mapping, change: (service: Tree, name: string) => Tree): Mapping {
  return mapEntries(document, (value, key) =>
    key === 'services' && value.kind === 'mapping' ? mapEntries(value, change) : value,
  )
}

/** The paths that a field names: one, or a list. */
function pathsOf(field: Field): readonly string[] {
  const fields = field.tree?.kind === 'list' ? field.items() : [field]
  const remote = fields.find((each) => /^(\w+:\/\/|git@)/.test(each.text() ?? ''))
  if (remote !== undefined) throw remote.mistake('only files on this machine are read: download it, and name its path')
  return fields.flatMap((each) => each.path() ?? [])
}

export class Loader {
  readonly #folder: string
  readonly #findings: Findings
  readonly #unset = new Set<string>()
  readonly #documents = new WeakMap<Scope, Map<string, readonly Mapping[]>>()
  readonly #scopes = new WeakMap<Scope, Map<string, Scope>>()
  readonly #texts = new Map<string, string | undefined>()
  #filesRead = 0

  /** Messages name files as seen from `folder`. */
  constructor(folder: string, findings: Findings) {
    this.#folder = folder
    this.#findings = findings
  }

  /** How messages name a path. */
  shown(path: string): string {
    return relative(this.#folder, path) || '.'
  }

  /** The variables of an env file; undefined if there is no such file. */
  envFile(
    path: string,
    lookUp: (name: string) => string | undefined,
    isRaw = false,
  ): ReadonlyMap<string, string> | undefined {
    const file = this.shown(path)
    const text = this.#text(path)
    if (text === undefined) return undefined
    const parse = isRaw ? parseRawEnvFile : parseEnvFile
    return parse({ file, text, lookUp, onUnset: (name, line) => this.#warnUnset(name, { file, line }) })
  }

  /** The known variables, and beneath them those of the env files or, without any, of the folder's `.env`. */
  variables(
    known: ReadonlyMap<string, string>,
    folder: string,
    envFiles: readonly string[],
  ): ReadonlyMap<string, string> {
    const usual = [join(folder, '.env')].filter((path) => !isFolder(path))
    const found = new Map<string, string>()
    for (const path of envFiles.length > 0 ? envFiles : usual) {
      const variables = this.envFile(path, (name) => known.get(name) ?? found.get(name))
      if (variables === undefined && envFiles.length > 0)
        throw mistake({ file: this.shown(path), line: 0 }, 'there is no such file')
      for (const [name, value] of variables ?? []) found.set(name, value)
    }
    return new Map([...found, ...known])
  }

  /** The last `name` in the files. Other values may use it as a variable, so it is read first. */
  name(paths: readonly string[], scope: Scope): string | undefined {
    const names = paths
      .flatMap((path) => this.#parse(path, scope))
      .flatMap((document) => document.entries.get('name') ?? [])
    const last = names.findLast((name) => name.kind === 'scalar')
    return last === undefined ? undefined : this.#replaceVariables(last, 'name').text || undefined
  }

  /** The keys of `services` in the files. */
  serviceNames(paths: readonly string[], scope: Scope): readonly string[] {
    const found = paths.flatMap((path) => this.#parse(path, scope)).map(({ entries }) => entries.get('services'))
    return found.flatMap((section) => (section?.kind === 'mapping' ? [...section.entries.keys()] : []))
  }

  /** The files as one tree. `including` are the files on the way to them. */
  load(paths: readonly string[], scope: Scope, including: readonly string[] = []): Tree {
    let merged: Tree | undefined
    for (const path of paths) {
      for (const document of this.#read(path, scope)) {
        const extended = withServices(document, (service, name) => this.#extend(service, name, document, []))
        merged = merge(merged, this.#include(extended, [...including, path]))
      }
    }
    return merged ?? { kind: 'null', file: this.shown(paths[0] ?? ''), line: 0, scope }
  }

  /** The documents of the YAML files that a field names, in which `$` is plain text. */
  plainDocuments(field: Field): readonly Tree[] {
    return pathsOf(field).flatMap((path) => {
      const text = this.#text(path)
      if (text === undefined) throw field.mistake(`there is no file ${this.shown(path)}`)
      return parseTrees(text, this.shown(path), field.place.scope)
    })
  }

  #warnUnset(name: string, place: Place, key = ''): void {
    if (!this.#unset.has(name))
      this.#findings.warn({ ...place, key }, `the variable ${name} is not set, so it counts as empty`)
    this.#unset.add(name)
  }

  /** Each file is read once: it may be a pipe, as with `-f <(envsubst < compose.yaml)`. */
  #text(path: string): string | undefined {
    if (!this.#texts.has(path)) this.#texts.set(path, readText(path, this.shown(path)))
    return this.#texts.get(path)
  }

  #parse(path: string, scope: Scope, askedBy?: Field): readonly Mapping[] {
    const file = this.shown(path)
    const text = this.#text(path)
    if (text === undefined)
      throw askedBy?.mistake(`there is no file ${file}`) ?? mistake({ file, line: 0 }, 'there is no such file')
    if (++this.#filesRead > maxComposeFiles)
      throw mistake({ file, line: 0 }, `the project reads more than ${maxComposeFiles} compose files`)
    return parseTrees(text, file, scope).map((document) => {
      if (document.kind !== 'mapping')
        throw mistake(document, 'is not a compose file: that begins with a key such as "services:"')
      return document
    })
  }

  /** The documents of a file in their long spellings. Many services extend one file, which is read once. */
  #read(path: string, scope: Scope, askedBy?: Field): readonly Mapping[] {
    const known = this.#documents.get(scope) ?? new Map<string, readonly Mapping[]>()
    const documents =
      known.get(path) ??
      this.#parse(path, scope, askedBy)
        .map((document) => mapEntries(document, (value, key) => this.#interpolated(value, key)))
        .map((document) => withServices(document, writeOutService))
    this.#documents.set(scope, known.set(path, documents))
    return documents
  }

  #interpolated(tree: Tree, key: string): Tree {
    switch (tree.kind) {
      case 'null':
        return tree
      case 'scalar':
        return this.#replaceVariables(tree, key)
      case 'list':
        return { ...tree, items: tree.items.map((item) => this.#interpolated(item, key)) }
      case 'mapping':
        return mapEntries(tree, (value, name) => this.#interpolated(value, `${key}.${name}`))
    }
  }

  #replaceVariables(scalar: Scalar, key: string): Scalar {
    let hasVariables = false
    const text = interpolate(scalar.text, {
      lookUp: (name) => {
        hasVariables = true
        return scalar.scope.variables.get(name)
      },
      onUnset: (name) => this.#warnUnset(name, scalar, key),
      mistake: (words) => mistake(scalar, words, key),
    })
    return { ...scalar, text, hasVariables }
  }

  /** The scope of an extended file: its own folder, and the variables of the file that extends it. */
  #scopeIn(folder: string, scope: Scope): Scope {
    const known = this.#scopes.get(scope) ?? new Map<string, Scope>()
    const inner = known.get(folder) ?? { ...scope, folder }
    this.#scopes.set(scope, known.set(folder, inner))
    return inner
  }

  /** The service laid over the one that it extends. `chain` are those that extend it in turn. */
  #extend(service: Tree, name: string, document: Tree, chain: readonly string[]): Tree {
    const field = new Field(entryOf(service, 'extends'), service, `services.${name}.extends`)
    if (service.kind !== 'mapping' || !field.isSet) return service
    const self = `${name} of ${service.file}`
    if (chain.includes(self) || chain.length > maxDepth)
      throw field.mistake(`services extend each other without end: ${[...chain, self].join(', ')}`)
    const baseName = field.get('service').requiredText()
    const [path] = pathsOf(field.get('file'))
    const homes = path === undefined ? [document] : this.#read(path, this.#scopeIn(dirname(path), service.scope), field)
    const home = homes.findLast((each) => entryOf(entryOf(each, 'services'), baseName) !== undefined)
    const base = entryOf(entryOf(home, 'services'), baseName)
    if (home === undefined || base === undefined) {
      throw field.mistake(`${path === undefined ? 'this file' : this.shown(path)} has no service "${baseName}"`)
    }
    const merged = merge(this.#extend(base, baseName, home, [...chain, self]), without(service, 'extends'), [
      'services',
      name,
    ])
    return { ...merged, file: service.file, line: service.line }
  }

  /** The document laid over what it includes. */
  #include(document: Mapping, including: readonly string[]): Tree {
    let included: Tree | undefined
    for (const item of new Field(document.entries.get('include'), document, 'include').items()) {
      const isShort = item.tree?.kind === 'scalar'
      const paths = pathsOf(isShort ? item : item.get('path'))
      const [first] = paths
      if (first === undefined) throw item.mistake('needs a path')
      if (paths.some((path) => including.includes(path))) throw item.mistake('the files include each other')
      const folder = (isShort ? undefined : item.get('project_directory').path()) ?? dirname(first)
      const envFiles = isShort ? [] : pathsOf(item.get('env_file'))
      const [unknown] = item.unread()
      if (unknown !== undefined) throw unknown.mistake('is not a key of the Compose Specification')
      const scope = { folder, variables: this.variables(document.scope.variables, folder, envFiles) }
      for (const path of paths) this.#read(path, scope, item)
      const tree = this.load(paths, scope, including)
      if (tree.kind === 'mapping')
        included = merge(included, {
          ...document,
          entries: new Map([...tree.entries].filter(([key]) => sections.includes(key))),
        })
    }
    return merge(included, without(document, 'include'))
  }
}
