// Makes node/apiserver/generated/protobuf-table.ts: field numbers of the messages that clients send, and the fields whose zero is in the
// binary form but not in JSON.
import { newestRelease, rows } from './facts.ts'
import type { Generated, Row } from './facts.ts'
import { definitionOfMessage } from './release/messages.ts'

const zeros = new Map(rows('fields').map((row) => [`${row.definition}.${row.field}`, row.zero]))

const fieldRows = rows('protobuf')
const messageOf = (row: Row<'protobuf'>): string => `${row.package}.${row.message}`

/** How JSON writes the field's zero. A message that is only ever embedded has no definition, so its parent's is used. */
function zeroRule(row: Row<'protobuf'>): string | undefined {
  const ruleIn = (owner: Row<'protobuf'>) => zeros.get(`${definitionOfMessage(owner.package, owner.message)}.${row.json_field}`)
  const parent = fieldRows.find((other) => other.json_field === '' && other.type === messageOf(row))
  return ruleIn(row) ?? ruleIn(parent ?? row)
}

/** Messages without fields have no row of their own: they appear only as the type of a field. */
function emptyMessages(protoPackage: string): readonly string[] {
  const used = new Set(fieldRows.map((row) => row.type.replace(/^string,/, '')))
  const empty = [...used.difference(new Set(fieldRows.map(messageOf)))]
  return empty.filter((type) => type.startsWith(`${protoPackage}.`)).map((type) => type.slice(protoPackage.length + 1))
}

function fieldText(row: Row<'protobuf'>): string {
  const type = row.label !== 'map' && row.type.startsWith(`${row.package}.`) ? row.type.slice(row.package.length) : row.type
  const single = zeroRule(row) === 'omitted' ? 'z' : ''
  const flag = row.label === 'optional' ? single : row.label.slice(0, 1)
  return `${row.number}:${row.json_field}:${flag}:${type}`
}

const lines = [...Map.groupBy(fieldRows, (row) => row.package)].flatMap(([name, ofPackage]) => {
  const messages = [...Map.groupBy(ofPackage, (row) => row.message)]
  return [`#${name}`, ...messages.map(([message, fields]) => [message, ...fields.map(fieldText)].join(' ')), ...emptyMessages(name)]
})

export const generated: Generated = new Map([['node/apiserver/generated/protobuf-table.ts', `// Field numbers of the binary form of Kubernetes ${newestRelease()} objects, made by test/generate/protobuf.ts; not edited by hand.
// A line is a message of the package above it: name, then number:json name:flags:type (m map, r repeated, z zero is absent);
// an empty name stands for fields that lie in the parent.

/** The table as text; node/apiserver/bodies/protobuf.ts parses it when the first binary body arrives. */
export const protobufTable = \`
${lines.join('\n')}
\`
`]])
