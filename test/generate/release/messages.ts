// Reads the field numbers of Kubernetes' binary messages from its generated.proto files.
import type { DefinitionRow, FieldRow, Row } from '../facts.ts'

const fieldLine = /^ +(?:(optional|repeated) |map<(.+), )([\w.]+)>? (\w+) = (\d+)/

/** `io.k8s.api.core.v1.Pod` of the message `Pod` in the package `k8s.io.api.core.v1`. */
export const definitionOfMessage = (protoPackage: string, message: string): string =>
  `${protoPackage.replace(/^k8s\.io/, 'io.k8s').replaceAll('_', '-')}.${message}`

/**
 * The messages of those packages that have definitions. A field's name in JSON is that of the definition; one that no
 * definition has lies in its parent there, and has no name.
 */
export function messageTable(
  protos: readonly string[],
  definitions: readonly DefinitionRow[],
  fields: readonly FieldRow[],
): readonly Row<'protobuf'>[] {
  const fieldsOf = Map.groupBy(fields, (row) => row.definition)
  const packages = new Set(definitions.map(({ definition }) => definition.replace(/\w+$/, '')))
  const table: Row<'protobuf'>[] = []
  for (const text of protos) {
    const name = /^package (.*);/m.exec(text)?.[1] ?? ''
    if (!packages.has(definitionOfMessage(name, ''))) continue
    const full = (type: string): string => (/^[A-Z]/.test(type) ? `${name}.${type}` : type.replace(/^\./, ''))
    let message = ''
    for (const line of text.split('\n')) {
      message = /^message (\w+)/.exec(line)?.[1] ?? message
      const [, label = '', key = '', type = '', field = '', number = ''] = fieldLine.exec(line) ?? []
      if (field === '') continue
      const known = fieldsOf.get(definitionOfMessage(name, message))?.map((row) => row.field)
      const inJson = known === undefined ? field : jsonName(field, known)
      const isMap = key !== ''
      table.push({
        package: name,
        message,
        number,
        json_field: inJson,
        type: isMap ? `${key},${full(type)}` : full(type),
        label: isMap ? 'map' : label,
      })
    }
  }
  return table.toSorted((a, b) => Number(a.package > b.package) - Number(a.package < b.package))
}

/**
 * Names in JSON may differ in case, and have signs that Protocol Buffers do not allow: `$ref`,
 * `x-kubernetes-list-type`.
 */
function jsonName(field: string, known: readonly string[]): string {
  const letters = (name: string): string => name.toLowerCase().replaceAll(/[^a-z\d]/g, '')
  return known.find((name) => name === field) ?? known.find((name) => letters(name) === letters(field)) ?? ''
}
