// Takes in a release of Kubernetes: `npm run generate:release 1.37.0 [FOLDER]`, where the folder is its source tree. It
// renews the facts, the feature level, all generated files and the tests' kubectl, and then lists what is left to do.
// CONTRIBUTING.md says what comes after that.
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { releaseNamed } from '../../../node/base/releases.ts'
import { highestLevel } from '../../../node/peer/limits.ts'
import { required } from '../../../protocol/base/assert.ts'
import { releasedCommit } from '../../runner/commits.ts'
import { condaProgram } from '../../support/conda.ts'
import { offGateOf, offGates } from '../changes.ts'
import { records, rows, writeRecords, writeTable } from '../facts.ts'
import type { FieldRow } from '../facts.ts'
import { joined, joinedDefinitions, joinedFields, joinedReleases, joinedResources, resourceKey } from './history.ts'
import { readInnerTypes } from './inner-types.ts'
import { renewKubectl } from './kubectl.ts'
import { edited, editsFor } from './mentions.ts'
import { askResources } from './resources.ts'
import { askRoles } from './roles.ts'
import { startServer } from './server.ts'
import { readSources } from './sources.ts'

const root = join(import.meta.dirname, '../../..')
const inRoot = { cwd: root, stdio: 'inherit' } as const

/** The source tree of a version, which is cloned into the cache once. */
function cloned(version: string): string {
  const folder = join(root, '.cache/kubernetes', version)
  const clone = ['clone', '--depth', '1', '--branch', `v${version}`, 'https://github.com/kubernetes/kubernetes', folder]
  if (!existsSync(folder)) execFileSync('git', clone, inRoot)
  return folder
}

function releasedLevel(): number {
  const limits = execFileSync('git', ['show', `${releasedCommit}:node/peer/limits.ts`], { cwd: root, encoding: 'utf8' })
  return Number(required(/highestLevel = (\d+)/.exec(limits)?.[1], 'the feature level of the released version'))
}

const [version = '', named] = process.argv.slice(2)
const release = /^(1\.\d+)\.\d+$/.exec(version)?.[1]
if (release === undefined) throw new Error('Name a version of Kubernetes: npm run generate:release 1.37.0 [FOLDER]')

// Everything is read before anything is written, so that bad sources leave the checkout as it was.
const releases = joinedReleases(rows('releases'), { release, version })
const isKnown = releaseNamed(release) !== undefined
const edits = editsFor({ release, version, isKnown, highestLevel, releasedLevel: releasedLevel() })
const texts = edited(edits, (file) => readFileSync(join(root, file), 'utf8'))
const folder = named === undefined ? cloned(version) : named
const published = readSources(folder, release)
const innerTypes = readInnerTypes(folder)
// A server in the PATH comes first: it may be newer than the one that the tests use.
process.env['PATH'] = [process.env['PATH'], dirname(condaProgram('kube-apiserver'))].join(delimiter)
const server = await startServer(published.gates)
const [asked, roles] = await Promise.all([
  askResources(server, published.definitions, published.fields),
  askRoles(server),
]).finally(server.end)

// A gate that is removed while it is off stays off, and so do its fields.
const gates = joined(rows('gates'), published.gates, (row) => row.gate)
const offNow = offGates(gates)
const isTurnedOn = (row: FieldRow, before: FieldRow): boolean =>
  offGateOf(before) !== '' && offGateOf(row, offNow) === ''

for (const [file, text] of texts) writeFileSync(join(root, file), text)
writeTable('releases', releases)
writeTable('gates', gates)
writeTable('inner', innerTypes)
writeTable('definitions', joinedDefinitions(rows('definitions'), published.definitions))
writeTable('fields', joinedFields(rows('fields'), published.fields, release, isTurnedOn))
writeTable(
  'protobuf',
  joined(rows('protobuf'), published.protobuf, (row) => `${row.package}.${row.message} ${row.number}`),
)
writeTable('resources', joinedResources(rows('resources'), asked.resources, release))
writeTable('kinds', joined(rows('kinds'), asked.kinds, resourceKey))
writeTable('columns', joined(rows('columns'), asked.columns, resourceKey))
writeTable(
  'selectors',
  joined(rows('selectors'), asked.selectors, (row) => `${resourceKey(row)} ${row.field_label}`),
)
const oldRoles = records('bootstrap').map((line): (typeof roles)[number] => JSON.parse(line))
writeRecords(
  'bootstrap',
  joined(oldRoles, roles, ({ kind, metadata }) => `${kind} ${metadata.namespace} ${metadata.name}`),
)
// In a process of its own, because this one has loaded the generated files of the release before.
execFileSync(process.execPath, ['test/generate/main.ts'], inRoot)
execFileSync('node_modules/.bin/oxfmt', ['node/base/releases.ts'], inRoot)
renewKubectl(root, release)
const left = spawnSync('node_modules/.bin/mocha', ['test/generate/unhandled.test.ts'], inRoot)
if (left.error !== undefined) throw left.error
const next = left.status === 0 ? 'Nothing new is unhandled.' : 'The failures above are the work that is left.'
process.stdout.write(`Kubernetes ${version} is taken in. ${next} CONTRIBUTING.md has the next steps.\n`)
