// The tables of a release come out of its Go sources, and are joined with those of the release before. That they are
// what the real server says is the matter of test/e2e/kubernetes/conda-documents.test.ts.
import { deepEqual, match, throws } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { newestRelease } from '../../../node/base/releases.ts'
import type { FieldRow } from '../facts.ts'
import { gateTable } from './gates.ts'
import { readGoFile } from './go-source.ts'
import { joinedFields, joinedReleases } from './history.ts'
import { edited, editsFor } from './mentions.ts'
import { messageTable } from './messages.ts'
import { Schemas } from './schemas.ts'
import { readSources } from './sources.ts'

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
    const joined = joinedFields(earlier, fields, '1.40', () => false)
    deepEqual(shown(joined, 'field', 'since', 'new_values', 'zero_before'), [
      'by||Door@1.40|',
      'feeds|1.40||',
      'guests|||',
      'pets|||',
      'price|||omitted',
    ])
    deepEqual(
      joinedFields(joined, fields, '1.40', () => false),
      joined,
    )
  })

  it('marks a field as new when its feature is turned on', () => {
    const joined = joinedFields(fields, fields, '1.40', (row) => row.gates === 'Feeding')
    deepEqual(shown(joined, 'field', 'since'), ['by|', 'feeds|1.40', 'guests|', 'price|'])
  })

  it('comes last among the releases, replaces its earlier patch, and is refused if it is older', () => {
    const old = { release: '1.39', version: '1.39.2' }
    const first = { release: '1.40', version: '1.40.0' }
    const patch = { release: '1.40', version: '1.40.1' }
    deepEqual(joinedReleases([old], first), [old, first])
    deepEqual(joinedReleases([old, first], patch), [old, patch])
    throws(() => joinedReleases([old, first], old), /of Kubernetes 1.40 already/)
  })

  it('follows a field into an alpha version, and takes no kind from there', () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-sources-'))
    const kind = (name: string, field: string): string =>
      `const GroupName = "zoo"\n\n// +genclient\ntype ${name} struct {\n\t${field}\n}\n`
    const files = {
      v1: `import alpha "k8s.io/api/zoo/v1alpha3"\n${kind('Visit', 'Ride *alpha.Ride `json:"ride"`')}`,
      v1alpha3: kind('Ride', 'Laps int32 `json:"laps"`'),
    }
    try {
      for (const [version, text] of Object.entries(files)) {
        const file = join(folder, 'staging/src/k8s.io/api/zoo', version, 'types.go')
        mkdirSync(dirname(file), { recursive: true })
        writeFileSync(file, text)
      }
      deepEqual(
        readSources(folder, '1.40').definitions.map(({ definition, kinds }) => `${definition}|${kinds}`),
        ['io.k8s.api.zoo.v1.Visit|zoo/v1/Visit', 'io.k8s.api.zoo.v1alpha3.Ride|'],
      )
    } finally {
      rmSync(folder, { recursive: true })
    }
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

describe('generate / the files that name a release', () => {
  const textOf = (file: string): string => readFileSync(join(import.meta.dirname, '../../..', file), 'utf8')
  const next = { release: '1.99', version: '1.99.0', isKnown: false, highestLevel: 50, releasedLevel: 49 }

  it('list a new one at the unreleased level, and do not claim its conformance', () => {
    const texts = edited(editsFor(next), textOf)
    const releases = texts.get('node/base/releases.ts') ?? ''
    match(releases, /, kubernetes199Level \} from /)
    match(releases, /\{ release: '1.99', version: 'v1.99.0', level: kubernetes199Level \},\n\] as const/)
    match(texts.get('protocol/base/levels.ts') ?? '', /\nexport const kubernetes199Level = 50\n$/)
    match(texts.get('README.md') ?? '', /API\s\(1\.99\)/)
    deepEqual(
      ['README.md', 'docs/kubernetes.md'].map((file) => texts.get(file)?.match(/1\.99/g)?.length),
      [1, 1],
    )
  })

  it('get a new level if the highest one is released', () => {
    const texts = edited(editsFor({ ...next, releasedLevel: 50 }), textOf)
    match(texts.get('protocol/base/levels.ts') ?? '', /kubernetes199Level = 51\n/)
    match(texts.get('node/peer/limits.ts') ?? '', /highestLevel = 51\n/)
  })

  it('change only the version for a patch', () => {
    const patch = { ...next, release: newestRelease, version: `${newestRelease}.99`, isKnown: true }
    const texts = edited(editsFor(patch), textOf)
    deepEqual([...texts.keys()], ['node/base/releases.ts'])
    match(texts.get('node/base/releases.ts') ?? '', new RegExp(`version: 'v${patch.version}'`))
  })

  it('are not passed over if one has been reworded', () => {
    throws(() => edited(editsFor(next), (file) => (file === 'README.md' ? '' : textOf(file))), /README.md has nothing/)
  })
})
