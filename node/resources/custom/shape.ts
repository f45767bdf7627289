// How parts of a custom resource are merged and owned by server-side apply: its schema as a shape.
// Source: Kubernetes documentation, "Server-Side Apply", merge strategy; KEP-555.
import type { Json } from '../../objects/json.ts'
import { rootShape, untyped } from '../../objects/patch/shape.ts'
import type { Shape } from '../../objects/patch/shape.ts'
import type { Schema } from './schema.ts'

const text: Shape = { kind: 'scalar', scalar: 'string' }
const typeShapes: ReadonlyMap<string, Shape> = new Map([
  ['apiVersion', text], ['kind', text], ['metadata', rootShape('io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta')],
])

/** The shape of whole objects. */
export const customShape = (schema: Schema): Shape => structOf(schema, typeShapes)

function shapeOf(schema: Schema): Shape {
  switch (schema.type) {
    case 'array': return { kind: 'list', of: schema.items === undefined ? untyped : shapeOf(schema.items), listType: schema.listType, keys: schema.listMapKeys }
    case 'object': {
      if (schema.additional !== undefined) return { kind: 'map', of: shapeOf(schema.additional), isAtomic: schema.isAtomic }
      if (schema.properties.size === 0 && schema.keepsUnknown && !schema.isEmbedded) return untyped
      return structOf(schema, schema.isEmbedded ? typeShapes : new Map())
    }
    case 'string': return text
    case 'boolean': return { kind: 'scalar', scalar: 'bool' }
    case 'integer': return { kind: 'scalar', scalar: 'int64' }
    case 'number': return { kind: 'scalar', scalar: 'double' }
    case undefined: return schema.isIntOrString ? { kind: 'scalar', scalar: 'IntOrString' } : untyped
  }
}

function structOf(schema: Schema, implied: ReadonlyMap<string, Shape>): Shape {
  // Made when they are first asked for: every cluster has definitions of which nobody writes an object.
  let shapes: ReadonlyMap<string, Shape> | undefined
  const all = (): ReadonlyMap<string, Shape> =>
    shapes ??= new Map([...schema.properties.entries().map(([name, property]) => [name, shapeOf(property)] as const), ...implied])
  return {
    kind: 'struct', isAtomic: schema.isAtomic,
    field: (name: string): Shape | undefined => all().get(name) ?? (schema.keepsUnknown ? untyped : undefined),
    isExtra: (name) => !all().has(name),
    keyDefault: (name: string): Json | undefined => schema.properties.get(name)?.default,
  }
}
