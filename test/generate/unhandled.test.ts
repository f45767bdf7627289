// Lists what is new since the oldest release that a cluster can speak, and that nobody has handled yet: feature gates
// without a verdict, resources that are not served, and fields that no source names. After `npm run generate:release`
// its failures are the list of work.
import { deepEqual } from 'node:assert/strict'
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { entriesOf } from '../../node/apiserver/documents/discovery.ts'
import type { Kinds } from '../../node/apiserver/rest.ts'
import { newestRelease, releaseNamed, versionOf } from '../../node/base/releases.ts'
import { resources } from '../../node/resources/registry.ts'
import { required } from '../../protocol/base/assert.ts'
import { offGateOf } from './changes.ts'
import { rows } from './facts.ts'
import type { FieldRow } from './facts.ts'
import { minorOf } from './release/gates.ts'

const root = join(import.meta.dirname, '../..')
const textOf = (file: string): string => readFileSync(join(root, file), 'utf8')

/** The lines of hand-written tables as cells, without comments and headings. */
function cellsOf(pattern: string): readonly (readonly string[])[] {
  const lines = globSync(pattern, { cwd: root }).flatMap((file) => textOf(file).split('\n'))
  return lines.filter((line) => line !== '' && !/^(#|gate\t|field\t)/.test(line)).map((line) => line.split('\t'))
}

const oldestMinor = minorOf(rows('releases')[0]?.release ?? '')
const turnedGates = rows('gates')
  .filter(({ changed }) => minorOf(changed) > oldestMinor)
  .map(({ gate }) => gate)

/** Fields that came or were turned on since, and all that lie below them or in new kinds; not those that are off. */
function newFields(): readonly FieldRow[] {
  const fieldsOf = Map.groupBy(
    rows('fields').filter((row) => offGateOf(row) === ''),
    (row) => row.definition,
  )
  const isNew = (row: FieldRow): boolean =>
    row.since !== '' || row.gates.split(',').some((gate) => turnedGates.includes(gate))
  const below = (roots: readonly string[], follows: (row: FieldRow) => boolean): ReadonlySet<string> => {
    const reached = new Set(roots)
    for (const name of reached)
      for (const row of fieldsOf.get(name)?.filter(follows) ?? []) reached.add(row.type.replace(/^(\S+-of )+/, ''))
    return reached
  }
  const newResources = rows('resources')
    .filter(({ since }) => since !== '')
    .map(({ group, resource }) => `${group}/${resource}`)
  const oldKinds = resources.filter(({ group, resource }) => !newResources.includes(`${group}/${resource}`))
  const old = below(
    oldKinds.map(({ definition }) => definition),
    (row) => !isNew(row),
  )
  const served = below(
    resources.map(({ definition }) => definition),
    () => true,
  )
  return [...served].flatMap((name) => fieldsOf.get(name) ?? []).filter((row) => isNew(row) || !old.has(row.definition))
}

describe('generate / what is new and not handled', () => {
  const verdicts = cellsOf('test/generate/gates/*.tsv')

  it('node/base/releases.ts has the releases of the facts', () => {
    const known = rows('releases')
      .map(({ release }) => releaseNamed(release))
      .map((release) => release && versionOf(release))
    deepEqual(
      known,
      rows('releases').map(({ version }) => `v${version}`),
    )
    deepEqual(newestRelease, rows('releases').at(-1)?.release)
  })

  it('every feature gate that was turned on or off has a verdict in test/generate/gates', () => {
    deepEqual(
      turnedGates.filter((gate) => !verdicts.some(([name]) => name === gate)),
      [],
    )
  })

  it('what works names tests that exist, and the other verdicts give a reason', () => {
    const isSound = ([, verdict = '', shown = '']: readonly string[]): boolean => {
      const tests = shown.match(/\btest\/[\w./-]*\w/g) ?? []
      if (verdict === 'works') return tests.length > 0 && tests.every((file) => existsSync(join(root, file)))
      return ['inner', 'left out'].includes(verdict) && shown !== ''
    }
    deepEqual(
      verdicts.filter((cells) => !isSound(cells)),
      [],
    )
  })

  it('the server that was asked knew every kind; if not, take the release in again with a newer one', () => {
    const stored = new Set(rows('kinds').map(({ group, version, kind }) => `${group}/${version}/${kind}`))
    const notStored = ['/v1/APIGroup', '/v1/APIResource', '/v1/ComponentStatus']
    const listed = rows('definitions').flatMap(({ kinds }) => /^(.+\/\w+)List$/.exec(kinds)?.[1] ?? [])
    deepEqual(
      listed.filter((kind) => !stored.has(kind) && !notStored.includes(kind)),
      [],
    )
  })

  it('the pages name the newest release, and claim conformance only for the one whose tests were run', () => {
    const [readme, page] = [textOf('README.md'), textOf('docs/kubernetes.md')]
    const served = [/the\sKubernetes\sAPI\s\((1\.\d+)/.exec(readme), /serves\sthe\sKubernetes\s(1\.\d+)/.exec(page)]
    deepEqual(
      served.map((found) => found?.[1]),
      [newestRelease, newestRelease],
    )
    const tested = required(/`e2e\.test`\s(1\.\d+)/.exec(page)?.[1], 'the version of e2e.test in docs/kubernetes.md')
    const claimed = [readme, page].map((text) => /conformance\stests\S*\sof\sKubernetes\s(1\.\d+)/.exec(text)?.[1])
    deepEqual(claimed, [tested, tested])
  })

  it('every resource and subresource is served', () => {
    const kinds: Kinds = { all: resources, byResource: () => undefined, stored: () => undefined, load: () => undefined }
    const isServed = (group: string, version: string, resource: string): boolean =>
      entriesOf({ kinds, remotes: [] }, group, version).some(({ name }) => name === resource)
    deepEqual(
      rows('resources').filter(({ group, version, resource }) => !isServed(group, version, resource)),
      [],
    )
  })

  it('every new field is named by a source, or by test/generate/unnamed-fields.tsv with a reason', () => {
    const files = globSync('node/**/*.ts', { cwd: root }).filter(
      (file) => !/\/(generated|descriptions|releases)\//.test(file),
    )
    const words = new Set(files.flatMap((file) => textOf(file).match(/\w+/g) ?? []))
    const unnamed = newFields()
      .filter(({ field }) => !words.has(field))
      .map(({ definition, field }) => `${definition}.${field}`)
    deepEqual(
      unnamed.sort(),
      cellsOf('test/generate/unnamed-fields.tsv')
        .map(([field]) => field)
        .sort(),
    )
  })
})
