// Takes in a release of Kubernetes: `npm run generate:release 1.37.0 FOLDER`, where the folder is its source tree. It
// renews the facts and then all generated files. CONTRIBUTING.md says what comes after that.
import { execFileSync } from 'node:child_process'
import { delimiter, dirname, join } from 'node:path'
import { condaProgram } from '../../support/conda.ts'
import { records, rows, writeRecords, writeTable } from '../facts.ts'
import { joined, joinedDefinitions, joinedFields, joinedResources, resourceKey } from './history.ts'
import { readInnerTypes } from './inner-types.ts'
import { askResources } from './resources.ts'
import { askRoles } from './roles.ts'
import { startServer } from './server.ts'
import { readSources } from './sources.ts'

const [version = '', folder = ''] = process.argv.slice(2)
const release = /^(1\.\d+)\.\d+$/.exec(version)?.[1]
if (release === undefined || folder === '')
  throw new Error('Name a version of Kubernetes and its source tree: npm run generate:release 1.37.0 /tmp/kubernetes')

const published = readSources(folder, release)
// A server in the PATH comes first: it may be newer than the one that the tests use.
process.env['PATH'] = [process.env['PATH'], dirname(condaProgram('kube-apiserver'))].join(delimiter)
const server = await startServer(published.gates)
const [asked, roles] = await Promise.all([
  askResources(server, published.definitions, published.fields),
  askRoles(server),
]).finally(server.end)

writeTable(
  'releases',
  joined(
    [{ release, version }],
    rows('releases'),
    (row) => row.release,
    (row) => (row.release === release ? { release, version } : row),
  ),
)
writeTable('gates', published.gates)
writeTable('inner', readInnerTypes(folder))
writeTable('definitions', joinedDefinitions(rows('definitions'), published.definitions))
writeTable('fields', joinedFields(rows('fields'), published.fields, release))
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
execFileSync(process.execPath, [join(import.meta.dirname, '../main.ts')], { stdio: 'inherit' })
