// Checks an applied configuration against the schema, with the messages of the reference's apply, which differ from those
// of its decoding.
import { isObject } from '../encoding.ts'
import { elementText } from './field-set.ts'
import { itemElement, shapeUnder } from './shape.ts'
import type { Json } from '../json.ts'
import type { Shape } from './shape.ts'

/** Messages with their paths; none when the configuration fits. */
export function typeErrors(value: Json, shape: Shape, path = ''): readonly string[] {
  if (value === null) return []
  switch (shape.kind) {
    case 'untyped': return []
    case 'scalar': return scalarErrors(value, shape.scalar, path)
    case 'list': return Array.isArray(value) ? listErrors(value, shape, path) : [`${path}: expected list, got ${got(value)}`]
    case 'struct': case 'map': {
      if (!isObject(value)) return [`${path}: expected map, got ${got(value)}`]
      return Object.entries(value).flatMap(([name, inner]) => {
        const under = shapeUnder(shape, name)
        if (under === undefined) return [`${path}.${name}: field not declared in schema`]
        return inner === undefined ? [] : typeErrors(inner, under, `${path}.${name}`)
      })
    }
  }
}

/** As Go's `%v` prints it. */
function plain(value: Json | undefined): string {
  if (Array.isArray(value)) return `[${value.map(plain).join(' ')}]`
  if (isObject(value)) return `map[${Object.keys(value).sort().map((key) => `${key}:${plain(value[key])}`).join(' ')}]`
  return value === null ? '<nil>' : String(value)
}

const got = (value: Json): string => `&{${plain(value)}}`

function goType(value: Json): string {
  if (Array.isArray(value)) return '[]interface {}'
  if (isObject(value)) return 'map[string]interface {}'
  return typeof value === 'boolean' ? 'bool' : typeof value
}

function gotText(value: Json): string {
  return `&value.valueUnstructured{Value:${typeof value === 'object' ? `${goType(value)}{}` : String(value)}}`
}

function scalarErrors(value: Json, scalar: string, path: string): readonly string[] {
  switch (scalar) {
    case 'string': case 'bytes': return typeof value === 'string' ? [] : [`${path}: expected string, got ${gotText(value)}`]
    case 'bool': return typeof value === 'boolean' ? [] : [`${path}: expected boolean, got ${got(value)}`]
    case 'int32': case 'int64': case 'double': return typeof value === 'number' ? [] : [`${path}: expected numeric (int or float), got ${goType(value)}`]
    default: return []
  }
}

function listErrors(list: readonly Json[], shape: Shape & { readonly kind: 'list' }, path: string): readonly string[] {
  const seen = new Set<string>()
  return list.flatMap((item, at) => {
    if (shape.listType === 'atomic') return typeErrors(item, shape.of, `${path}[${at}]`)
    const key = itemElement(shape, item)
    if (item === null) return [`${path}: element ${at}: associative list ${shape.listType === 'set' ? 'without keys has an element that\'s an explicit null' : 'with keys may not have a null element'}`]
    if (shape.listType === 'map' && !isObject(item)) return [`${path}: element ${at}: associative list with keys may not have non-map elements`]
    if ('missing' in key) {
      const keys = key.missing.map((name) => JSON.stringify(name)).join(' ')
      return [`${path}: element ${at}: associative list with keys has an element that omits all key fields [${keys}] (and doesn't have default values for any key fields)`]
    }
    const text = elementText(key.element)
    if (seen.has(key.element)) return [`${path}: duplicate entries for key ${text}`]
    seen.add(key.element)
    return typeErrors(item, shape.of, `${path}${text}`)
  })
}
