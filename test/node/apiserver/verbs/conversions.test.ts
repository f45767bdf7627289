// Custom resources whose versions a webhook converts: each version shows every object, however it was written, and only one version is stored.
// The webhook is the test's own: `hostPort` of v1 is `host` and `port` of v2.
import { deepEqual, equal, match } from 'node:assert/strict'
import { listIn, objectIn, objectsIn, stringIn, withFields } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { storedVersionOf } from '../../../../node/resources/custom/stored-version.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { JsonServer } from '../../../support/api/json-server.ts'

const text = { type: 'string' }
const schemaOf = (properties: JsonObject): JsonObject => ({ openAPIV3Schema: { type: 'object', properties } })
const definition = (stored: 'v1' | 'v2', client: JsonObject): JsonObject => ({
  apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition', metadata: { name: 'places.example.com' },
  spec: {
    group: 'example.com', scope: 'Namespaced', names: { plural: 'places', kind: 'Place' },
    versions: [
      { name: 'v1', served: true, storage: stored === 'v1', schema: schemaOf({ hostPort: text }) },
      { name: 'v2', served: true, storage: stored === 'v2', schema: schemaOf({ host: text, port: text }), selectableFields: [{ jsonPath: '.host' }] },
    ],
    conversion: { strategy: 'Webhook', webhook: { conversionReviewVersions: ['v1'], clientConfig: client } },
  },
})

function converted(object: JsonObject, desired: string): JsonObject {
  const plain = withFields(object, { apiVersion: desired, hostPort: undefined, host: undefined, port: undefined })
  if (desired === object.apiVersion) return object
  if (desired === 'example.com/v1') return { ...plain, hostPort: `${stringIn(object, 'host')}:${stringIn(object, 'port')}` }
  const [host = '', port = ''] = stringIn(object, 'hostPort').split(':')
  return { ...plain, host, port }
}

describe('apiserver / conversion', function () {
  this.timeout(60_000)
  let fixture: ApiFixture
  let server: JsonServer
  let client: JsonObject
  let reviews: JsonObject[] = []
  let refusal = ''
  const root = (version: string): string => `/apis/example.com/${version}/namespaces/default/places`
  const get = async (path: string): Promise<JsonObject> => JSON.parse((await fixture.http('GET', path)).text)
  const shown = ({ metadata, hostPort, host, port }: JsonObject): readonly unknown[] => [stringIn(metadata, 'name'), hostPort ?? `${String(host)} ${String(port)}`]
  const apply = (object: JsonObject): Promise<string> => fixture.kubectl.ok(['apply', '-f', '-'], JSON.stringify(object))
  const create = (object: JsonObject): Promise<unknown> => fixture.transport().send({ method: 'POST', path: root(stringIn(object, 'apiVersion').split('/')[1] ?? ''), body: object })
  const place = (version: string, name: string, fields: JsonObject): JsonObject => ({ apiVersion: `example.com/${version}`, kind: 'Place', metadata: { name, labels: { a: 'b' } }, ...fields })

  before(async () => {
    fixture = await ApiFixture.start()
    const { certificate, privateKey } = await fixture.serving()
    server = await JsonServer.start({ cert: certificate, key: privateKey }, ({ body }) => {
      const asked = objectIn(JSON.parse(body), 'request')
      reviews.push(asked)
      const result = refusal === '' ? { status: 'Success' } : { status: 'Failed', message: refusal }
      const convertedObjects = objectsIn(asked, 'objects').map((object) => converted(object, stringIn(asked, 'desiredAPIVersion')))
      return [200, { kind: 'ConversionReview', apiVersion: 'apiextensions.k8s.io/v1', response: { uid: asked.uid, result, convertedObjects } }]
    })
    client = { url: `https://127.0.0.1:${server.port}/convert`, caBundle: Buffer.from(fixture.authority.certificate).toString('base64') }
    await define('v1')
  })
  after(async () => {
    server.stop()
    await fixture.stop()
  })
  beforeEach(() => {
    reviews = []
    refusal = ''
  })

  /** The definition, accepted as its controller would. */
  async function define(stored: 'v1' | 'v2'): Promise<void> {
    await apply(definition(stored, client))
    const names = { plural: 'places', singular: 'place', kind: 'Place', listKind: 'PlaceList' }
    const status = { acceptedNames: names, conditions: [{ type: 'Established', status: 'True' }] }
    await fixture.kubectl.ok(['patch', 'crd', 'places.example.com', '--subresource=status', '--type=merge', '-p', JSON.stringify({ status })])
  }

  it('shows an object in both versions, whichever it was written in, and stores one', async () => {
    await apply(place('v1', 'one', { hostPort: 'a:1' }))
    await apply(place('v2', 'two', { host: 'b', port: '2' }))
    for (const name of ['one', 'two']) equal(storedVersionOf(JSON.parse(Buffer.from(fixture.agreed.store.get(`/registry/example.com/places/default/${name}`)?.value ?? '').toString())), 'v1')
    deepEqual(objectsIn(await get(root('v1')), 'items').map(shown), [['one', 'a:1'], ['two', 'b:2']])
    deepEqual(objectsIn(await get(root('v2')), 'items').map(shown), [['one', 'a 1'], ['two', 'b 2']])
    deepEqual(shown(await get(`${root('v2')}/one`)), ['one', 'a 1'])
    deepEqual(listIn(JSON.parse(await fixture.kubectl.ok(['get', 'crd', 'places.example.com', '-o', 'json'])), 'status', 'storedVersions'), ['v1'])
  })

  it('changes one through another version', async () => {
    await fixture.kubectl.ok(['patch', 'places.v2.example.com', 'one', '--type=merge', '-p', '{"port":"9"}'])
    deepEqual(shown(await get(`${root('v1')}/one`)), ['one', 'a:9'])
    match(await apply(place('v2', 'two', { host: 'b', port: '3' })), /configured/)
    deepEqual(shown(await get(`${root('v1')}/two`)), ['two', 'b:3'])
  })

  it('converts many at once, and each only once', async () => {
    for (const name of ['x', 'y', 'z']) await create(place('v1', name, { hostPort: `${name}:1` }))
    reviews = []
    const path = `${root('v2')}?fieldSelector=host%3Dy`
    deepEqual(objectsIn(await get(path), 'items').map(shown), [['y', 'y 1']])
    equal(reviews.length, 2)
    await get(path)
    equal(reviews.length, 2)
  })

  it('a watch shows its version, also of what others write', async () => {
    const ended = new AbortController()
    const seen: unknown[] = []
    const watching = (async () => {
      for await (const { object } of fixture.transport().watch({ method: 'GET', path: root('v2'), query: { fieldSelector: 'host=new' } }, ended.signal)) {
        const { host, port }: JsonObject = JSON.parse(JSON.stringify(object))
        seen.push([host, port])
        if (seen.length === 2) ended.abort()
      }
    })()
    await create(place('v1', 'new', { hostPort: 'new:1' }))
    await apply(place('v1', 'new', { hostPort: 'new:2' }))
    await watching
    deepEqual(seen, [['new', '1'], ['new', '2']])
  })

  it('after another version is stored, old objects lie as they were until they are written', async () => {
    await define('v2')
    await create(place('v2', 'late', { host: 'l', port: '5' }))
    for (const version of ['v1', 'v2']) equal(objectsIn(await get(root(version)), 'items').length, 7)
    deepEqual(shown(await get(`${root('v1')}/late`)), ['late', 'l:5'])
    deepEqual(shown(await get(`${root('v2')}/one`)), ['one', 'a 9'])
    // As tools that migrate do it: the same object, written once more.
    const { status } = await fixture.http('PUT', `${root('v2')}/one?fieldManager=kubectl-patch`, { body: JSON.stringify(await get(`${root('v2')}/one`)), headers: { 'content-type': 'application/json' } })
    equal(status, 200)
    equal(storedVersionOf(JSON.parse(Buffer.from(fixture.agreed.store.get('/registry/example.com/places/default/one')?.value ?? '').toString())), 'v2')
  })

  it('a policy has its parameters in the version that it names', async () => {
    await create(place('v1', 'fresh', { hostPort: 'only:1' }))
    const group = 'admissionregistration.k8s.io/v1'
    const resourceRules = [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] }]
    const policy = { paramKind: { apiVersion: 'example.com/v2', kind: 'Place' }, matchConstraints: { resourceRules }, validations: [{ expression: 'object.metadata.name == params.host' }] }
    const binding = { policyName: 'named', validationActions: ['Deny'], paramRef: { name: 'fresh', parameterNotFoundAction: 'Deny' } }
    await apply({ apiVersion: group, kind: 'ValidatingAdmissionPolicy', metadata: { name: 'named' }, spec: policy })
    await apply({ apiVersion: group, kind: 'ValidatingAdmissionPolicyBinding', metadata: { name: 'named' }, spec: binding })
    match((await fixture.kubectl.run(['create', 'configmap', 'other'])).stderr, /failed expression: object.metadata.name == params.host/)
    match(await fixture.kubectl.ok(['create', 'configmap', 'only']), /created/)
  })

  it('a webhook that refuses fails the request with its words, and deletes nothing', async () => {
    await define('v1')
    refusal = 'not today'
    match(stringIn(await get(`${root('v2')}/x`), 'message'), /conversion webhook for example.com\/v2, Kind=Place failed: not today/)
    refusal = ''
    await fixture.kubectl.ok(['delete', 'places.v2.example.com', '--all'])
    deepEqual(objectsIn(await get(root('v1')), 'items'), [])
  })
})
