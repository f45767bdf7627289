// Answers in protobuf: nothing of an object is lost, and each client gets the format that it can read. That the real
// server reads the same bytes is tested by test/compare.
import { deepEqual, equal, ok } from 'node:assert/strict'
import protobuf from 'protobufjs'
import { protobufType } from '../../../../node/apiserver/bodies/negotiate.ts'
import { decodeProtobuf, table } from '../../../../node/apiserver/bodies/protobuf.ts'
import { encodeProtobuf } from '../../../../node/apiserver/bodies/protobuf-encoding.ts'
import { objectsIn, stringIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture, type HttpAnswer } from '../../../support/api/api-fixture.ts'
import { readRecordings } from '../../../support/api/api-recordings.ts'
import { establish, widgets } from '../../../support/api/custom-resources.ts'

const watchEvent = protobuf
  .parse('syntax = "proto3"; message Raw { bytes raw = 1; } message Event { string type = 1; Raw object = 2; }')
  .root.lookupType('Event')

function eventsOf(bytes: Buffer): readonly string[] {
  if (bytes.length === 0) return []
  const end = 4 + bytes.readUInt32BE()
  const { type, object } = watchEvent.toObject(watchEvent.decode(bytes.subarray(4, end)))
  return [`${type} ${stringIn(decodeProtobuf(object.raw), 'kind')}`, ...eventsOf(bytes.subarray(end))]
}

describe('apiserver / protobuf encoding', () => {
  it('has a message for the type of every field', () => {
    const types = [...table().values()].flatMap((fields) => [...fields.values()].flatMap(({ type }) => type.split(',')))
    const scalars = new Set(types.filter((type) => !table().has(type)))
    deepEqual([...scalars].sort(), ['bool', 'bytes', 'double', 'int32', 'int64', 'string'])
  })

  it('keeps all of the objects that the real server has encoded', () => {
    const withoutNulls = (object: JsonObject): unknown =>
      JSON.parse(JSON.stringify(object, (_, value) => value ?? undefined))
    for (const sample of readRecordings<{ id: string; protobuf: string }>('binary.jsonl')) {
      const object = decodeProtobuf(Buffer.from(sample.protobuf, 'base64'))
      deepEqual(withoutNulls(decodeProtobuf(encodeProtobuf(object))), withoutNulls(object), sample.id)
    }
  })

  it('keeps byte order marks, microseconds, and negative and large numbers', () => {
    const objects: readonly JsonObject[] = [
      { apiVersion: 'v1', kind: 'ConfigMap', data: { text: '\ufeffé😀', empty: '' }, binaryData: { bytes: '/wA=' } },
      { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', spec: { renewTime: '2024-01-02T03:04:05.000678Z' } },
      { apiVersion: 'v1', kind: 'Pod', spec: { priority: -5, activeDeadlineSeconds: 2 ** 63 } },
    ]
    for (const object of objects) deepEqual(decodeProtobuf(encodeProtobuf(object)), object)
  })
})

describe('apiserver / answers in protobuf', function () {
  this.timeout(30_000)
  let fixture: ApiFixture
  before(async () => {
    fixture = await ApiFixture.start()
    await establish(fixture, widgets)
  })
  after(() => fixture.stop())
  const get = (path: string, accept = protobufType): Promise<HttpAnswer> =>
    fixture.http('GET', path, { headers: { accept } })
  const as = (form: string): string => `as=${form};g=meta.k8s.io;v=v1`
  const widgetsPath = '/apis/facts.example.com/v1/widgets'

  it('errors are encoded, also before authorization', async () => {
    const { bytes } = await fixture.http('GET', '/api/v1/pods', { headers: { accept: protobufType }, anonymous: true })
    equal(decodeProtobuf(bytes).status, 'Failure')
  })

  for (const path of ['/api/v1/namespaces/default', '/api/v1/services', '/api/v1/nodes/absent', '/apis/apps/v1']) {
    it(`${path} says the same as in JSON`, async () => {
      const [binary, json] = [await get(path), await get(path, `${protobufType}, */*`)]
      deepEqual([binary.status, binary.headers['content-type']], [json.status, protobufType])
      deepEqual(decodeProtobuf(binary.bytes), JSON.parse(json.text))
    })
  }

  it('a watch has a frame for each event', async () => {
    const initial = 'sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true'
    const { headers, bytes } = await get(`/api/v1/services?watch=true&timeoutSeconds=1&${initial}`)
    equal(headers['content-type'], `${protobufType};stream=watch`)
    deepEqual(eventsOf(bytes), ['ADDED Service', 'BOOKMARK Service'])
  })

  it('the items of a metadata list have no kind for a client that prefers protobuf', async () => {
    const list = as('PartialObjectMetadataList')
    const accept = `${protobufType};${list},application/json;${list}`
    const items = objectsIn(decodeProtobuf((await get('/api/v1/services', accept)).bytes), 'items')
    deepEqual(items.map(Object.keys), [['metadata']])
    equal(decodeProtobuf((await get(widgetsPath, accept)).bytes).kind, 'PartialObjectMetadataList')
  })

  it('custom resources and tables are refused, and /version stays JSON', async () => {
    equal((await get(widgetsPath)).status, 406)
    equal((await get('/api/v1/pods', `${protobufType};${as('Table')}`)).status, 406)
    ok('gitVersion' in JSON.parse((await get('/version')).text))
  })
})
