// Custom resources by the API that everybody uses: tables, watches, what an old object looks like under a
// newer schema, and what becomes of objects and definitions at their end.
import { deepEqual, equal } from 'node:assert/strict'
import { objectIn, objectsIn, stringIn } from '../../../node/objects/access.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'
import type { HttpAnswer } from '../../support/api/api-fixture.ts'
import { establish, widgets } from '../../support/api/custom-resources.ts'

const root = '/apis/facts.example.com/v1/namespaces/patches/widgets'

describe('apiserver / custom resources', () => {
  let fixture: ApiFixture

  before(async () => {
    fixture = await ApiFixture.start()
    await fixture.transport().send({ method: 'POST', path: '/api/v1/namespaces', body: { metadata: { name: 'patches' } } })
    await establish(fixture, widgets)
    await fixture.transport().send({ method: 'POST', path: root, body: { metadata: { name: 'first' }, spec: { size: 1 } } })
  })
  after(() => fixture.stop())

  const send = (request: JsonObject): Promise<HttpAnswer> => {
    const headers = Object.fromEntries(Object.entries(objectIn(request, 'headers')).map(([name, value]) => [name.toLowerCase(), String(value)]))
    return fixture.http(stringIn(request, 'method'), stringIn(request, 'path'), { body: JSON.stringify(request.body), headers: { 'content-type': 'application/json', ...headers } })
  }

  it('the status of a definition keeps the generation that its writer has seen', async () => {
    const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.facts.example.com/status'
    const body = ['/status', '/status/conditions/0'].map((place) => ({ op: 'add', path: `${place}/observedGeneration`, value: 1 }))
    const { status }: JsonObject = JSON.parse((await send({ method: 'PATCH', path, body, headers: { 'Content-Type': 'application/json-patch+json' } })).text)
    deepEqual([objectIn(status)['observedGeneration'], objectsIn(status, 'conditions')[0]?.['observedGeneration']], [1, 1])
  })

  it('defaults make no object larger than may be stored', async () => {
    const filled = { type: 'array', items: { type: 'object', properties: { text: { type: 'string', default: 'x'.repeat(10_000) } } } }
    const names = { plural: 'fillers', singular: 'filler', kind: 'Filler', listKind: 'FillerList' }
    const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object', properties: { filled } } } }]
    await establish(fixture, { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition', metadata: { name: 'fillers.facts.example.com' }, spec: { group: 'facts.example.com', scope: 'Namespaced', names, versions } })
    const make = async (name: string, count: number): Promise<readonly [number, string]> => {
      const { status, text } = await send({ method: 'POST', path: root.replace('widgets', 'fillers'), body: { apiVersion: 'facts.example.com/v1', kind: 'Filler', metadata: { name }, filled: Array.from({ length: count }, () => ({})) } })
      return [status, text.slice(0, 200)]
    }
    equal((await make('small', 300))[0], 201)
    // A gigabyte, if anybody wrote it down.
    const [status, text] = await make('large', 100_000)
    deepEqual([status, text.includes('Request entity too large: limit is')], [413, true])
  })

  it('a watch ends with the definition, and says so by its end', async () => {
    const definition = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.facts.example.com'
    const transport = fixture.transport()
    const list: JsonObject = JSON.parse((await fixture.http('GET', root)).text)
    // Clients in other languages know what an item is only if it says so.
    for (const item of objectsIn(list, 'items')) deepEqual([item.apiVersion, item.kind], ['facts.example.com/v1', 'Widget'])
    const types: string[] = []
    const watched = (async () => {
      for await (const { type } of transport.watch({ method: 'GET', path: root, query: { resourceVersion: stringIn(list, 'metadata', 'resourceVersion') } }, new AbortController().signal)) types.push(type)
    })()
    await transport.send({ method: 'POST', path: root, body: { apiVersion: 'facts.example.com/v1', kind: 'Widget', metadata: { name: 'last' } } })
    await transport.send({ method: 'DELETE', path: definition })
    await transport.send({ method: 'PATCH', path: definition, contentType: 'application/merge-patch+json', body: { metadata: { finalizers: null } } })
    await watched
    deepEqual(types, ['ADDED'])
  })

  it('a watcher that is slow still hears what happened before the definition went', async () => {
    const definition = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/gadgets.facts.example.com'
    const names = { plural: 'gadgets', singular: 'gadget', kind: 'Gadget', listKind: 'GadgetList' }
    const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }]
    const spec = { group: 'facts.example.com', scope: 'Namespaced', names, versions }
    await establish(fixture, { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition', metadata: { name: 'gadgets.facts.example.com' }, spec })
    const path = root.replace('widgets', 'gadgets')
    const transport = fixture.transport()
    const resourceVersion = String(fixture.agreed.store.revision())
    await transport.send({ method: 'POST', path, body: { apiVersion: 'facts.example.com/v1', kind: 'Gadget', metadata: { name: 'only' } } })
    const types: string[] = []
    for await (const { type } of transport.watch({ method: 'GET', path, query: { resourceVersion } }, new AbortController().signal)) {
      if (types.push(type) > 1) continue
      await transport.send({ method: 'DELETE', path: `${path}/only` })
      await transport.send({ method: 'DELETE', path: definition })
      await transport.send({ method: 'PATCH', path: definition, contentType: 'application/merge-patch+json', body: { metadata: { finalizers: null } } })
    }
    deepEqual(types, ['ADDED', 'DELETED'])
  })

  /** Sends the steps; answers what compares them. */})
