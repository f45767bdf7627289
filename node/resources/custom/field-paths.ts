// Paths by which a definition names a field of its objects, `.spec.size` or `.spec['a.b']`, followed through the
// schema.
// Source: Kubernetes API reference, ValidationRule.fieldPath and SelectableField.jsonPath.
import { type Schema, under } from './schema.ts'

/** The path of a field as a failed rule names it: `spec.size` for a property, `sizes[small]` for the key of a map. */
export const childPath = (path: string, parent: Schema, name: string): string =>
  parent.properties.has(name) ? under(path, name) : `${path}[${name}]`

/** The field with the names on the way to it and its path in messages, or why the path leads to none. */
export type Followed =
  | { readonly schema: Schema; readonly names: readonly string[]; readonly shown: string }
  | { readonly problem: string }

const step = /^(?:\.([^.[\]]+)|\['((?:[^'\\]|\\.)*)'\])/

function syntaxProblem(rest: string): string {
  const [first = '', second] = rest.match(/[.[\]]|[^.[\]]+/g) ?? []
  if (first !== '.' && first !== '[') return `expected [ or . but got: ${first}`
  if (second === undefined) return 'unexpected end of JSON path'
  return first === '.' ? 'does not refer to a valid field' : `expected single quoted string but got ${second}`
}

/** Follows a path from the schema at which it begins. */
export function followPath(root: Schema, path: string): Followed {
  const names: string[] = []
  let [schema, rest] = [root, path]
  let shown = ''
  while (rest !== '') {
    const found = step.exec(rest)
    if (found === null) return { problem: syntaxProblem(rest) }
    const name = found[1] ?? found[2]?.replaceAll(/\\(.)/g, '$1') ?? ''
    const inner = schema.properties.get(name) ?? schema.additional
    if (inner === undefined) return { problem: 'does not refer to a valid field' }
    names.push(name)
    shown = childPath(shown, schema, name)
    schema = inner
    rest = rest.slice(found[0].length)
  }
  return { schema, names, shown }
}
