// Discovery and the OpenAPI documents, whole, beside those of the real server. Both get the same custom resource
// definitions first. What may differ is listed here; texts for people are not compared.
import { deepEqual } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isEqual, objectIn, objectsIn, stringIn, withFields } from '../../../node/objects/access.ts'
import { isObject } from '../../../node/objects/encoding.ts'
import type { Json, JsonObject } from '../../../node/objects/json.ts'
import { startRealServer } from '../../compare/real-server.ts'
import type { RealServer } from '../../compare/real-server.ts'
import { Server } from '../../compare/server.ts'
import { rows } from '../../generate/facts.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'
import { eventually } from '../../support/eventually.ts'

/** Places at which the two differ on purpose, or because 1.35 or 1.36 changed something. */
const meant: readonly (readonly [reason: string, place: RegExp])[] = [
  ['the version, and the title for custom resources', /^ info (version|title)$/],
  ['no client needs to be told how to sign in', /^ (security|securityDefinitions|components securitySchemes)$/],
  [
    'paths that are not of a group and version',
    /^ paths \/(api\/|apis\/([^/]+\/)?|version\/|\.well-known.*|openid.*)$/,
  ],
  [
    'the answers at those paths',
    /(meta\.v1\.(APIGroup|APIGroupList|APIVersions|GroupVersionForDiscovery|ServerAddressByClientCIDR)|version\.Info)$/,
  ],
  ['kinds that are beta there and finished here', /v1beta1|mutatingadmissionpolic|MutatingAdmissionPolic/],
  ['kinds of our own', /shoal/],
  [
    'the real server lists every group that it could serve',
    /(DeleteOptions|WatchEvent) x-kubernetes-group-version-kind$/,
  ],
  ['the verbs of custom resources are in another order', /(widgets|bags) verbs$/],
  [
    'operations of custom resources name parameters and media types as all others do',
    /example\.com\S+ (get|put|post|delete) (consumes|produces|parameters|requestBody|responses 200 content \S+stream=watch)/,
  ],
  ['and the kind Scale for their scale', /example\.com\S+scale \w+ x-kubernetes-group-version-kind/],
  ['1.36 has no list type on what is no list', /properties (details|request|certificate) x-kubernetes-list-type$/],
  [
    '1.36 lists these values',
    /(properties (scope|reinvocationPolicy)|resource\.v1\.\S+ properties (source|allocationMode|effect)) enum$/,
  ],
  [
    'the real server stores these kinds in a beta version, and Shoal in v1',
    / (deviceclasses|resource(claims|claimtemplates|slices)|volumeattributesclasses|customresourcedefinitions) storageVersionHash$/,
  ],
  ['1.36 has this field', /PodCertificateProjection properties userAnnotations$/],
  ['1.36 requires this field', /networking\.v1\.IPAddress required$/],
]

const fieldsOf = Map.groupBy(rows('fields'), (row) => row.definition)

/** Whether the place is a definition, a field or a list of values that the real server's release may not have yet. */
function isNewer(place: string, real: Json | undefined): boolean {
  const [, definition = '', field] = / (io\.k8s\.\S+)(?: properties (\S+))?/.exec(place) ?? []
  const fields = fieldsOf.get(definition) ?? []
  if (place.endsWith(`${definition} required`)) return fields.some((row) => row.required_before !== '')
  if (place.endsWith(' enum')) return fields.some((row) => row.field === field && row.new_values !== '')
  if (real !== undefined) return false
  if (field === undefined) return place.endsWith(definition)
  return (
    place.endsWith(`properties ${field}`) &&
    fields.some((row) => row.field === field && `${row.since}${row.gates}` !== '')
  )
}

/**
 * Without texts, with shared parameters in their places, and without the binary form, which Shoal's documents do not
 * list.
 */
function comparable(value: Json | undefined, shared: JsonObject): Json | undefined {
  const isBinary = (text: Json): boolean =>
    typeof text === 'string' && text.startsWith('application/vnd.kubernetes.protobuf')
  if (Array.isArray(value))
    return value.filter((item) => !isBinary(item)).map((item) => comparable(item, shared) ?? null)
  if (!isObject(value)) return value
  const parameter = /^#\/parameters\/(.*)/.exec(stringIn(value, '$ref'))?.[1]
  // A reference is wrapped if a text stands beside it.
  const [wrapped] = objectsIn(value, 'allOf').filter((one) => '$ref' in one)
  const plain = wrapped === undefined ? value : withFields(value, { allOf: undefined, ...wrapped })
  const entries = Object.entries(parameter === undefined ? plain : objectIn(shared, parameter))
  const kept = entries.filter(([key, inner]) => !isBinary(key) && !(key === 'description' && typeof inner === 'string'))
  const inOrder = (key: string, inner: Json | undefined): Json | undefined =>
    key === 'required' && Array.isArray(inner) ? inner.map(String).sort() : inner
  return Object.fromEntries(kept.map(([key, inner]) => [key, comparable(inOrder(key, inner), shared)]))
}

function differences(real: Json | undefined, ours: Json | undefined, place: string): readonly string[] {
  if (isEqual(real, ours) || meant.some(([, pattern]) => pattern.test(place))) return []
  if (isObject(real) && isObject(ours))
    return Object.keys({ ...real, ...ours }).flatMap((key) => differences(real[key], ours[key], `${place} ${key}`))
  return isNewer(place, real)
    ? []
    : [`${place}: ${JSON.stringify(real)?.slice(0, 200)} there, ${JSON.stringify(ours)?.slice(0, 200)} here`]
}

describe('kubernetes / documents', () => {
  let real: RealServer
  let api: ApiFixture
  let ours: Server
  let roots: readonly string[]

  const read = async (server: Server, path: string): Promise<JsonObject> =>
    (await server.send({ method: 'GET', path })).body
  async function compared(
    path: string,
    shape = (document: JsonObject): JsonObject => document,
  ): Promise<readonly string[]> {
    const documents = await Promise.all([real.server, ours].map((server) => read(server, path)))
    const [there, here] = documents.map((one) =>
      comparable(shape(withFields(one, { parameters: undefined })), objectIn(one, 'parameters')),
    )
    return differences(there, here, '').map((difference) => `${path}${difference}`)
  }

  before(async () => {
    ;[real, api] = await Promise.all([startRealServer(), ApiFixture.start()])
    ours = new Server(api.kubeconfig(api.admin))
    const definitions: readonly JsonObject[] = JSON.parse(
      readFileSync(join(import.meta.dirname, 'documents-definitions.json'), 'utf8'),
    )
    const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
    for (const body of definitions) {
      await real.server.send({ method: 'POST', path, body })
      // No controller runs beside this server, so the test says that the definition is established.
      const made = (await ours.send({ method: 'POST', path, body })).body
      const conditions = ['NamesAccepted', 'Established'].map((type) => ({ type, status: 'True' }))
      const status = { ...objectIn(made, 'status'), acceptedNames: objectIn(made, 'spec', 'names'), conditions }
      await ours.send({
        method: 'PUT',
        path: `${path}/${stringIn(made, 'metadata', 'name')}/status`,
        body: { ...made, status },
      })
    }
    const names = definitions.map((one) => `com.example.v1.${stringIn(one, 'spec', 'names', 'kind')}`)
    await eventually(
      'the custom kinds in both documents',
      async () => {
        const [second, third] = await Promise.all([
          read(real.server, '/openapi/v2'),
          read(real.server, '/openapi/v3/apis/example.com/v1'),
        ])
        return names.every(
          (name) => name in objectIn(second, 'definitions') && name in objectIn(third, 'components', 'schemas'),
        )
      },
      60_000,
    )
    roots = Object.keys(objectIn(await read(real.server, '/openapi/v3'), 'paths')).filter((root) =>
      /^apis?\/(.*\/)?v\d$/.test(root),
    )
  })

  after(async () => {
    ours.close()
    await Promise.all([real.end(), api.stop()])
  })

  it('lists the same resources', async () => {
    const byName = (list: JsonObject): JsonObject =>
      Object.fromEntries(objectsIn(list, 'resources').map((one) => [stringIn(one, 'name'), one]))
    deepEqual((await Promise.all(roots.map((root) => compared(`/${root}`, byName)))).flat(), [])
  })

  it('has the same documents of version 3', async () => {
    deepEqual((await Promise.all(roots.map((root) => compared(`/openapi/v3/${root}`)))).flat(), [])
  })

  it('has the same document of version 2', async () => {
    deepEqual(await compared('/openapi/v2'), [])
  })
})
