// The tables of a release come out of its Go sources, and are joined with those of the release before. That they are
// what the real server says is the matter of test/e2e/kubernetes/conda-documents.test.ts.
import { deepEqual } from 'node:assert/strict'
import type { FieldRow } from '../facts.ts'
import { gateTable } from './gates.ts'
import { readGoFile } from './go-source.ts'
import { joinedFields } from './history.ts'
import { messageTable } from './messages.ts'
import { Schemas } from './schemas.ts'

const zoo = `package v1

// +enum
type Entrance string

const (
	Gate Entrance = "Gate"
	Door          = Entrance("Door")
)

type Visit struct {
	Ticket \`json:",inline"\`
	// +default=ref(Gate)
	// +optional
	By *Entrance \`json:"by,omitempty"\`
	// +listType=set
	Guests []string \`json:"guests" patchStrategy:"merge"\`
	// +featureGate=Feeding
	Feeds bool \`json:"feeds,omitempty"\`
}

// +structType=atomic
type Ticket struct {
	Price int32 \`json:"price"\`
}
`

const schemas = new Schemas([readGoFile('k8s.io/api/zoo/v1', zoo)])
const [visit] = schemas.all().filter(({ name }) => name.endsWith('.Visit'))
const fields = visit === undefined ? [] : schemas.fields(visit)
const shown = (rows: readonly FieldRow[], ...columns: readonly (keyof FieldRow)[]): readonly string[] =>
  rows.map((row) => columns.map((column) => row[column]).join('|'))

describe('generate / a release', () => {
  it('gives fields with their types, defaults, values, gates and rules for zero', () => {
    deepEqual(
      shown(fields, 'field', 'type', 'required', 'default', 'enum', 'list_type', 'patch_strategy', 'zero', 'gates'),
      [
        'price|int32|1|0||||written|',
        'by|string|0|"Gate"|Door,Gate|||kept|',
        'guests|array-of string|1|||set|merge|written|',
        'feeds|bool|0|||||omitted|Feeding',
      ],
    )
  })

  it('marks what is new, keeps what went away, and changes nothing when it is taken in again', () => {
    const earlier = fields.map((row) => ({
      ...row,
      field: row.field.replace('feeds', 'pets'),
      enum: row.enum.replace('Door,', ''),
      zero: row.field === 'price' ? 'omitted' : row.zero,
    }))
    const joined = joinedFields(earlier, fields, '1.40')
    deepEqual(shown(joined, 'field', 'since', 'new_values', 'zero_before'), [
      'by||Door@1.40|',
      'feeds|1.40||',
      'guests|||',
      'pets|||',
      'price|||omitted',
    ])
    deepEqual(joinedFields(joined, fields, '1.40'), joined)
  })

  it('gives the numbers of binary fields, with their names in JSON', () => {
    const proto =
      'package k8s.io.api.zoo.v1;\nmessage Visit {\n  optional Ticket ticket = 1;\n  optional string By = 2;\n  repeated string guests = 3;\n}'
    const definitions = visit === undefined ? [] : [schemas.definition(visit, '')]
    const table = messageTable([proto, proto.replace('v1;', 'v1beta1;')], definitions, fields)
    deepEqual(
      table.map((row) => [row.number, row.json_field, row.type, row.label].join('|')),
      ['1||k8s.io.api.zoo.v1.Ticket|optional', '2|by|string|optional', '3|guests|string|repeated'],
    )
  })

  it('gives the gates as they stand in that release', () => {
    const stage = (minor: number, isOn: boolean): string =>
      `\t\t{Version: version.MustParse("1.${minor}"), Default: ${isOn}, PreRelease: featuregate.Beta},\n`
    const source = `\n\tFeeding: {\n${stage(30, false)}${stage(34, true)}${stage(35, true)}\t},\n\tRiding: {\n${stage(36, false)}${stage(37, true)}\t},\n`
    deepEqual(gateTable([source], '1.36'), [
      { gate: 'Feeding', on: '1', changed: '1.34' },
      { gate: 'Riding', on: '0', changed: '' },
    ])
  })
})
