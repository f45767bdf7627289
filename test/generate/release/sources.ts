// Finds in a source tree of Kubernetes what the tables are made of: API types, binary messages and feature gates. Only
// finished versions of the API give kinds, since no others are served. But their fields may have types of the others.
import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { DefinitionRow, FieldRow, Row } from '../facts.ts'
import { gateTable } from './gates.ts'
import { markerValues, readGoFile } from './go-source.ts'
import type { GoDeclarations, GoType } from './go-source.ts'
import { messageTable } from './messages.ts'
import { Schemas } from './schemas.ts'

const staging = 'staging/src'
const apiPackages = [
  'k8s.io/api/*/v[0-9]*',
  'k8s.io/apiextensions-apiserver/pkg/apis/*/v[0-9]',
  'k8s.io/kube-aggregator/pkg/apis/*/v[0-9]',
]
/** What a server sends to others or answers in discovery, and does not serve as a resource. */
const noResources = /\/(admission|apidiscovery)\//
const machinery = 'k8s.io/apimachinery/pkg'
const sharedPackages = ['apis/meta/v1', 'api/resource', 'runtime', 'types', 'util/intstr', 'version'].map(
  (path) => `${machinery}/${path}`,
)
const sharedKinds = ['APIGroup', 'APIGroupList', 'APIResourceList', 'APIVersions', 'Status']
const sharedTypes = [...['DeleteOptions', 'Patch', 'WatchEvent'].map((name) => `apis/meta/v1.${name}`), 'version.Info']
/** Kinds that no client is generated for, because they are the body of a subresource. */
const bodies = /(\.Binding|\.Eviction|\.Scale|authentication\/\w+\.TokenRequest)$/
const gateFiles = [
  'pkg/features/kube_features.go',
  `${staging}/k8s.io/*/pkg/features/kube_features.go`,
  `${staging}/k8s.io/component-base/zpages/features/kube_features.go`,
]

/** The tables that the sources alone give. */
export interface Published {
  readonly definitions: readonly DefinitionRow[]
  readonly fields: readonly FieldRow[]
  readonly protobuf: readonly Row<'protobuf'>[]
  readonly gates: readonly Row<'gates'>[]
}

const packageOf = (goName: string): string => goName.slice(0, goName.lastIndexOf('.'))

/** `group/version/Kind` by type, of all that clients can ask for or send. */
function kindsOf(schemas: Schemas, constants: GoDeclarations['constants']): ReadonlyMap<GoType, string> {
  const groups = new Map(
    constants.filter(({ name }) => name.endsWith('.GroupName')).map(({ name, value }) => [packageOf(name), value]),
  )
  const hasClient = (name: string): boolean => markerValues(schemas.find(name)?.markers ?? [], 'genclient').length > 0
  const kinds = new Map<GoType, string>()
  for (const type of schemas.all()) {
    const [, version = '', kind = ''] = /(\w+)\.(\w+)$/.exec(type.name) ?? []
    if (!/^v\d+$/.test(version)) continue
    const isShared = packageOf(type.name) === `${machinery}/apis/meta/v1` && sharedKinds.includes(kind)
    const isKind = hasClient(type.name) || hasClient(type.name.replace(/List$/, '')) || bodies.test(type.name)
    if (isShared) kinds.set(type, `/v1/${kind}`)
    else if (isKind) kinds.set(type, `${groups.get(packageOf(type.name))}/${version}/${kind}`)
  }
  return kinds
}

/** Reads the source tree in that folder. */
export function readSources(folder: string, release: string): Published {
  const root = join(folder, staging)
  const packages = globSync([...apiPackages, ...sharedPackages], { cwd: root })
    .filter((path) => !noResources.test(path))
    .sort()
  if (packages.length === 0)
    throw new Error(
      `${folder} has no ${staging}/k8s.io/api; name a source tree of Kubernetes, as CONTRIBUTING.md says.`,
    )
  const filesOf = (ending: string): string[] =>
    globSync(
      packages.map((path) => `${path}/*${ending}`),
      { cwd: root },
    ).sort()
  const textOf = (file: string): string => readFileSync(join(root, file), 'utf8')
  const files = filesOf('.go')
    .filter((file) => !/_test\.go$|generated/.test(file))
    .map((file) => readGoFile(dirname(file), textOf(file)))
  const schemas = new Schemas(files)
  const kinds = kindsOf(
    schemas,
    files.flatMap(({ constants }) => constants),
  )
  const shared = sharedTypes.flatMap((name) => schemas.find(`${machinery}/${name}`) ?? [])
  const types = schemas.reachedFrom([...kinds.keys(), ...shared])
  const definitions = types.map((type) => schemas.definition(type, kinds.get(type) ?? ''))
  const fields = types.flatMap((type) => schemas.fields(type))
  const gateSources = globSync(gateFiles, { cwd: folder })
    .sort()
    .map((file) => readFileSync(join(folder, file), 'utf8'))
  return {
    definitions,
    fields,
    protobuf: messageTable(filesOf('.proto').map(textOf), definitions, fields),
    gates: gateTable(gateSources, release),
  }
}
