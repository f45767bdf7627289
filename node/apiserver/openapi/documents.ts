// Serves the OpenAPI documents of what discovery lists: version 3 a group and version at a time, as `kubectl explain`
// and `apply` read it, and version 2 whole, for older tools. Each is made when it is first asked for, and kept until
// the kinds or the release change.
// Source: OpenAPI 3.0; Kubernetes documentation, "The Kubernetes API: OpenAPI interface definition".
import { createHash } from 'node:crypto'
import { type Release, versionOf } from '../../base/releases.ts'
import { definitionOf } from '../../objects/fields.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import type { Answer } from '../call.ts'
import { entriesOf, groupsOf } from '../documents/discovery.ts'
import type { Entry, Served } from '../documents/discovery.ts'
import { openApiIndex } from '../documents/server-paths.ts'
import type { Rest } from '../rest.ts'
import { isMeasured } from '../usage/kinds.ts'
import { answersWithObject } from '../verbs/deleted-kinds.ts'
import { binaryOf } from './binary.ts'
import { discoveryOperation, operationsOf, rootOf } from './operations.ts'
import type { Described, Operation } from './operations.ts'
import { type Dialect, pathsOf } from './paths.ts'
import { Schemas } from './schemas.ts'
import { version2 } from './version-2.ts'

const plainType = 'text/plain; charset=utf-8'
const binaryType = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf'

const bytesOf = (document: JsonObject): Uint8Array => Buffer.from(JSON.stringify(document))

/** A group and version, with the kinds that are stored in it. */
interface Api {
  readonly group: string
  readonly version: string
  readonly kinds: readonly ResourceDefinition[]
  readonly entries: readonly Entry[]
}

function describe(entry: Entry, { kinds, entries }: Api): Described {
  const [resource] = entry.name.split('/')
  const stored = kinds.find((kind) => kind.resource === resource)
  const { group, version } = entry.exchanged ?? entry
  const builtIn = definitionOf(`io.k8s.api.${group.split('.')[0] || 'core'}.${version}.${entry.kind}`)
  return {
    ...entry,
    definition: entry.exchanged === undefined && entry.kind === stored?.kind ? stored.definition : builtIn?.name,
    owner: entries.find(({ name }) => name === resource)?.kind ?? entry.kind,
    isCustom: stored?.form !== undefined,
    answersDeleted: stored !== undefined && answersWithObject(stored),
  }
}

/** The operations of a group and version. Its custom kinds are added to `schemas`. */
function operationsIn(api: Api, schemas: Schemas): readonly Operation[] {
  for (const kind of api.kinds) if (kind.form?.schema !== undefined) schemas.addCustom(kind, kind.form.schema)
  const isCustom = api.kinds.some(({ form }) => form !== undefined)
  return [
    ...(isCustom ? [] : [discoveryOperation(api.group, api.version)]),
    ...api.entries.flatMap((entry) => operationsOf(describe(entry, api))),
  ]
}

function version3(operations: readonly Operation[], schemas: Schemas, info: JsonObject): JsonObject {
  const content = (types: readonly string[], definition: string | undefined): JsonObject => {
    const schema = definition === undefined ? { type: 'string' } : schemas.refer(definition)
    return { content: Object.fromEntries(types.map((type) => [type, { schema }])) }
  }
  const dialect: Dialect = {
    typed: (schema) => ({ schema }),
    answer: ({ answerTypes, answer }) => content(answerTypes, answer),
    request: ({ body }, parameters) => ({
      parameters: parameters.length === 0 ? undefined : parameters,
      requestBody: body && { ...content(body.types, body.definition), ...(body.isRequired ? { required: true } : {}) },
    }),
  }
  const paths = pathsOf(operations, dialect)
  return { openapi: '3.0.0', info, paths, components: { schemas: schemas.all() } }
}

/** The documents of one set of kinds. */
class Edition {
  readonly #release: Release
  /** By the name of the document: `apis/apps/v1`. */
  readonly #apis = new Map<string, Api>()
  readonly #made = new Map<string, Uint8Array>()
  readonly #hash: string

  constructor(served: Served & { readonly release: Release }) {
    this.#release = served.release
    const all = served.kinds.all
    for (const [group, versions] of groupsOf(served)) {
      for (const version of versions.filter((one) => !isMeasured(group, one))) {
        const kinds = all.filter((kind) => kind.group === group && kind.version === version)
        this.#apis.set(rootOf(group, version), { group, version, kinds, entries: entriesOf(served, group, version) })
      }
    }
    const contents = all.map((kind) => `${kind.definition}${JSON.stringify(kind.form?.schema) ?? ''}`)
    this.#hash = createHash('sha256')
      .update(served.release)
      .update(contents.join())
      .digest('hex')
      .slice(0, 32)
      .toUpperCase()
  }

  /** Where the documents of version 3 are. */
  index(): JsonObject {
    return Object.fromEntries(
      this.#apis.keys().map((root) => [root, { serverRelativeURL: `${openApiIndex}/${root}?hash=${this.#hash}` }]),
    )
  }

  /** Undefined if no such group and version is served. */
  version3(root: string): Uint8Array | undefined {
    const api = this.#apis.get(root)
    return api && this.#kept(root, (schemas, info) => bytesOf(version3(operationsIn(api, schemas), schemas, info)))
  }

  version2(isBinary: boolean): Uint8Array {
    return this.#kept(isBinary ? 'binary' : 'json', (schemas, info) => {
      const document = version2(
        [...this.#apis.values()].flatMap((api) => operationsIn(api, schemas)),
        schemas,
        info,
      )
      return isBinary ? binaryOf(document) : bytesOf(document)
    })
  }

  #kept(key: string, make: (schemas: Schemas, info: JsonObject) => Uint8Array): Uint8Array {
    const bytes =
      this.#made.get(key) ??
      make(new Schemas(this.#release), { title: 'Kubernetes', version: versionOf(this.#release) })
    this.#made.set(key, bytes)
    return bytes
  }
}

/** Answers the paths below /openapi/. */
export class OpenApi {
  readonly #rest: Pick<Rest, 'kinds' | 'release'>
  #last:
    | { readonly kinds: readonly ResourceDefinition[]; readonly release: Release; readonly edition: Edition }
    | undefined

  constructor(rest: Pick<Rest, 'kinds' | 'release'>) {
    this.#rest = rest
  }

  /** `others`: what the index says of documents that other servers have. */
  async answer(path: string, accept: string, others: () => Promise<JsonObject>): Promise<Answer> {
    if (path === openApiIndex) {
      const paths = { ...(await others()), ...this.#edition().index() }
      return { kind: 'text', code: 200, contentType: plainType, text: JSON.stringify({ paths }) }
    }
    const isBinary = path === '/openapi/v2' && accept.includes('protobuf')
    const text =
      path === '/openapi/v2'
        ? this.#edition().version2(isBinary)
        : this.#edition().version3(path.replace(`${openApiIndex}/`, ''))
    if (text === undefined) return { kind: 'text', code: 404, contentType: plainType, text: '' }
    return { kind: 'text', code: 200, contentType: isBinary ? binaryType : 'application/json', text }
  }

  #edition(): Edition {
    const { kinds } = this.#rest
    const [all, release, last] = [kinds.all, this.#rest.release(), this.#last]
    if (
      last?.release === release &&
      last.kinds.length === all.length &&
      all.every((kind, at) => kind === last.kinds[at])
    )
      return last.edition
    this.#last = { kinds: all, release, edition: new Edition({ kinds, release, remotes: [] }) }
    return this.#last.edition
  }
}
