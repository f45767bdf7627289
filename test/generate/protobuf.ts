// Makes node/apiserver/generated/protobuf-table.ts: field numbers of the messages that clients send, and the fields whose zero is in the
// binary form but not in JSON.
import { newestRelease, rows } from './facts.ts'
import type { Generated, Row } from './facts.ts'
import { definitionOfMessage } from './release/messages.ts'

const zeros = new Map(rows('fields').map((row) => [`${row.definition}.${row.field}`, row.zero]))

function fieldText(row: Row<'protobuf'>): string {
  const type = row.label !== 'map' && row.type.startsWith(`${row.package}.`) ? row.type.slice(row.package.length) : row.type
  const zero = zeros.get(`${definitionOfMessage(row.package, row.message)}.${row.json_field}`)
  const single = zero === 'omitted' ? 'z' : ''
  const flag = row.label === 'optional' ? single : row.label.slice(0, 1)
  return `${row.number}:${row.json_field}:${flag}:${type}`
}

const lines = [...Map.groupBy(rows('protobuf'), (row) => row.package)].flatMap(([name, ofPackage]) => {
  const messages = [...Map.groupBy(ofPackage, (row) => row.message)]
  return [`#${name}`, ...messages.map(([message, fields]) => [message, ...fields.map(fieldText)].join(' '))]
})

export const generated: Generated = new Map([['node/apiserver/generated/protobuf-table.ts', `// Field numbers of the binary form of Kubernetes ${newestRelease()} objects, made by test/generate/protobuf.ts; not edited by hand.
// A line is a message of the package above it: name, then number:json name:flags:type (m map, r repeated, z zero is absent);
// an empty name stands for fields that lie in the parent.

/** The table as text; node/apiserver/bodies/protobuf.ts parses it when the first binary body arrives. */
export const protobufTable = \`
${lines.join('\n')}
\`
`]])
