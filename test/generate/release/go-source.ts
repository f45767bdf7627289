// Reads the declarations of a Go package as far as Kubernetes' API types use the language: structs with their tags,
// named types, text constants, and the markers (`// +optional`) above each. It relies on the layout that gofmt gives,
// and is no parser of Go.

/** The markers above a declaration, without their `+`: `listType=map`. */
export type Markers = readonly string[]

/** A field of a struct. */
export interface GoField {
  /** Of an embedded struct, the name of its type. */
  readonly name: string
  /** As written, with the import path in the place of a package's alias: `[]k8s.io/api/core/v1.Container`. */
  readonly type: string
  readonly isEmbedded: boolean
  /** The tags by their keys: `json` gives `name,omitempty`. */
  readonly tags: ReadonlyMap<string, string>
  readonly markers: Markers
}

/** A declared type: a struct with fields, or another name for a type. */
export interface GoType {
  /** With its import path: `k8s.io/api/core/v1.Pod`. */
  readonly name: string
  readonly markers: Markers
  /** `struct`, or the type that it stands for. */
  readonly underlying: string
  readonly fields: readonly GoField[]
}

/** A constant whose value is a text. */
export interface GoConstant {
  readonly name: string
  /** Empty if it has none. */
  readonly type: string
  /** The text; empty if `sameAs` names the constant that has it. */
  readonly value: string
  readonly sameAs: string
}

/** What a file declares. */
export interface GoDeclarations {
  readonly types: readonly GoType[]
  readonly constants: readonly GoConstant[]
}

/** The values of all markers of that name; an empty text for one without a value. */
export function markerValues(markers: Markers, name: string): readonly string[] {
  return markers
    .filter((marker) => marker === name || marker.startsWith(`${name}=`))
    .map((marker) => marker.slice(name.length + 1))
}

/** Import paths by the names under which the file knows them. */
function importsOf(text: string): ReadonlyMap<string, string> {
  const lines = text.matchAll(/^(?:import |\t)(?:(\w+) )?"([\w./-]+)"$/gm)
  return new Map([...lines].map(([, alias, path = '']) => [alias ?? path.slice(path.lastIndexOf('/') + 1), path]))
}

function fieldOf(line: string, markers: Markers, qualify: (type: string) => string): GoField | undefined {
  const found = /^\t(?:(\w+) +)?([\w.*[\]{}]+)(?: +`(.*)`)?(?: *\/\/.*)?$/.exec(line)
  if (found === null) return undefined
  const [, name, type = '', tags = ''] = found
  return {
    name: name ?? type.replace(/.*\./, ''),
    type: qualify(type),
    isEmbedded: name === undefined,
    tags: new Map([...tags.matchAll(/(\w+):"([^"]*)"/g)].map(([, key = '', value = '']) => [key, value])),
    markers,
  }
}

/** Reads one file of the package with that import path. */
export function readGoFile(importPath: string, source: string): GoDeclarations {
  const text = source.replaceAll(/^\/\*.*?\*\/$/gms, '')
  const imports = importsOf(text)
  const qualify = (type: string): string =>
    type.replaceAll(
      /\b(?:(\w+)\.)?([A-Z]\w*)/g,
      (_, alias: string | undefined, name: string) => `${imports.get(alias ?? '') ?? importPath}.${name}`,
    )
  const types: GoType[] = []
  const constants: GoConstant[] = []
  let markers: string[] = []
  let fields: GoField[] | undefined
  for (const line of text.split('\n')) {
    const marker = /^\s*\/\/ *\+(\w.*)$/.exec(line)?.[1]
    if (marker !== undefined) markers.push(marker.trim())
    if (/^\s*(\/\/|$)/.test(line)) continue
    const declared = /^type (\w+) (?:= )?(struct|[\w.*[\]]+)( \{$)?/.exec(line)
    const constant =
      /^(?:const |\t)(\w+) +(?:([\w.]+) +)?= (?:(\w+)\()?(?:"(.*?)"|((?:\w+\.)?[A-Z]\w*))\)?(?: *\/\/.*)?$/.exec(line)
    if (fields !== undefined) {
      const field = fieldOf(line, markers, qualify)
      if (field !== undefined) fields.push(field)
      if (line === '}') fields = undefined
    } else if (declared !== null) {
      const [, name = '', underlying = '', opens] = declared
      fields = opens === undefined ? undefined : []
      types.push({ name: qualify(name), markers, underlying: qualify(underlying), fields: fields ?? [] })
    } else if (constant !== null) {
      const [, name = '', type, cast, value = '', other = ''] = constant
      constants.push({ name: qualify(name), type: qualify(type ?? cast ?? ''), value, sameAs: qualify(other) })
    }
    markers = []
  }
  return { types, constants }
}
