// Finds how the server prints the specs of Pods, claims and volumes in messages: as its inner types, whose fields have
// their names and their order of Go, and are there whether they are set or not.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Row } from '../facts.ts'
import { readGoFile } from './go-source.ts'
import type { GoField, GoType } from './go-source.ts'

const inner = 'k8s.io/kubernetes/pkg/apis/core'
const published = 'k8s.io/api/core/v1'
const meta = 'k8s.io/apimachinery/pkg/apis/meta/v1'
const specs = ['PodSpec', 'PersistentVolumeClaimSpec', 'PersistentVolumeSpec', 'PersistentVolumeSource']
const roots = [...specs.map((name) => `${inner}.${name}`), `${meta}.ObjectMeta`]

type Types = ReadonlyMap<string, GoType>

/** Structs that are written as one value, with their zeros. */
const singleValues = new Map([
  ['Quantity', '"0"'],
  ['IntOrString', '0'],
  ['Time', 'null'],
  ['FieldsV1', 'null'],
])

const shortName = (type: string): string => type.slice(type.lastIndexOf('.') + 1)
const jsonName = (field: GoField | undefined): string => field?.tags.get('json')?.split(',')[0] ?? ''

/** The struct that a field holds, as it is or in a list. */
function structOf(types: Types, field: GoField): GoType | undefined {
  const type = types.get(field.type.replace(/^(\*|\[\])/, ''))
  return type?.underlying === 'struct' && !singleValues.has(shortName(type.name)) ? type : undefined
}

function zeroOf(types: Types, type: string): string {
  if (/^(\*|\[\]|map\[)/.test(type)) return 'null'
  if (type === 'struct') return '{}'
  if (type === 'bool') return 'false'
  if (/^u?int/.test(type)) return '0'
  const underlying = types.get(type)?.underlying
  return singleValues.get(shortName(type)) ?? (underlying === undefined ? '""' : zeroOf(types, underlying))
}

interface Printed {
  readonly field: GoField
  /** Where its value lies in the published object. */
  readonly path: readonly string[]
}

/** The fields of embedded structs stand among the others. */
function printedFields(types: Types, type: GoType): readonly Printed[] {
  const twin = types.get(type.name.replace(inner, published))
  return type.fields.flatMap((field) => {
    const name = jsonName(twin?.fields.find((other) => other.name === field.name))
    const embedded = field.isEmbedded ? structOf(types, field) : undefined
    // A field without a twin is published in another struct.
    if (embedded === undefined)
      return [{ field, path: [name || field.name.replace(/^./, (first) => first.toLowerCase())] }]
    return printedFields(types, embedded).map((one) => ({
      field: one.field,
      path: name === '' ? one.path : [name, ...one.path],
    }))
  })
}

/** Reads the source tree in that folder. */
export function readInnerTypes(folder: string): readonly Row<'inner'>[] {
  const folders = new Map([
    [inner, 'pkg/apis/core'],
    [published, `staging/src/${published}`],
    [meta, `staging/src/${meta}`],
  ])
  const declared = [...folders].flatMap(
    ([name, path]) => readGoFile(name, readFileSync(join(folder, path, 'types.go'), 'utf8')).types,
  )
  const types = new Map(declared.map((type) => [type.name, type]))
  const reached = new Set(roots.flatMap((name) => types.get(name) ?? []))
  const found: Row<'inner'>[] = []
  for (const type of reached) {
    for (const { field, path } of printedFields(types, type)) {
      const struct = structOf(types, field)
      if (struct !== undefined) reached.add(struct)
      const isOmitted = field.tags.get('json')?.includes('omitempty') === true
      const unset = isOmitted ? '' : zeroOf(types, field.type)
      found.push({
        type: shortName(type.name),
        name: jsonName(field) || field.name,
        path: path.join('.'),
        unset,
        holds: shortName(struct?.name ?? ''),
      })
    }
  }
  return found
}
