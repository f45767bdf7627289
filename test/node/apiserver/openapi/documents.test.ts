// The OpenAPI documents without a real server beside them: references lead somewhere, version 2 has no word of version
// 3, kubectl reads all forms, and they show the release that the cluster speaks.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { definitionsOf } from '../../../../node/apiserver/openapi/version-2.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

describe('apiserver / openapi', () => {
  let api: ApiFixture
  before(async () => {
    api = await ApiFixture.start()
  })
  afterEach(() => {
    api.release = '1.36'
  })
  after(() => api.stop())

  it('puts references and types in the words of the older version', () => {
    deepEqual(
      definitionsOf({
        A: {
          type: 'object',
          properties: {
            b: { description: 'text', allOf: [{ $ref: '#/components/schemas/B' }] },
            c: { type: 'array', items: { $ref: '#/components/schemas/B' } },
          },
        },
        B: { oneOf: [{ type: 'string' }, { type: 'number' }] },
      }),
      {
        A: {
          type: 'object',
          properties: {
            b: { description: 'text', $ref: '#/definitions/B' },
            c: { type: 'array', items: { $ref: '#/definitions/B' } },
          },
        },
        B: { type: 'string' },
      },
    )
  })
  it('names no fields where there may be others, and no type where there may be none', () => {
    const open = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true, properties: { a: { type: 'string' } } }
    deepEqual(
      definitionsOf({ A: { type: 'object', properties: { open, maybe: { type: 'string', nullable: true } } } }),
      { A: { type: 'object', properties: { open: { 'x-kubernetes-preserve-unknown-fields': true }, maybe: {} } } },
    )
    deepEqual(definitionsOf({ A: open }), { A: { type: 'object' } })
  })
  it('leaves fields alone that are called like a word of schemas', () => {
    const properties = {
      $ref: { type: 'string' },
      allOf: { type: 'array' },
      oneOf: { type: 'array' },
      type: { type: 'string' },
      properties: { type: 'object' },
    }
    deepEqual(definitionsOf({ JSONSchemaProps: { type: 'object', properties } }), {
      JSONSchemaProps: { type: 'object', properties },
    })
  })
  it('has every served kind by group, version and name, and no reference into nothing', async () => {
    const { text } = await api.http('GET', '/openapi/v2')
    const { definitions } = JSON.parse(text)
    const pod = definitions['io.k8s.api.core.v1.Pod']
    deepEqual(pod['x-kubernetes-group-version-kind'], [{ group: '', version: 'v1', kind: 'Pod' }])
    equal(pod.properties.spec.$ref, '#/definitions/io.k8s.api.core.v1.PodSpec')
    for (const [, name = ''] of text.matchAll(/"#\/definitions\/([^"]+)"/g)) ok(name in definitions, name)
    ok(!/"(allOf|oneOf)":\[|#\/components/.test(text))
  })
  it('has a binary form from which kubectl explains a field', async () => {
    const said = await api.kubectl.ok([
      'explain',
      '--output=plaintext-openapiv2',
      'deployment.spec.template.spec.containers',
    ])
    match(said, /name\t<string> -required-/)
    match(said, /ports\t<\[\]Object>/)
  })
  it('shows the fields, subresources and groups of the release that the cluster speaks', async () => {
    const shown = async (): Promise<readonly boolean[]> => {
      const [core, index] = await Promise.all([api.http('GET', '/openapi/v3/api/v1'), api.http('GET', '/openapi/v3')])
      return [
        core.text.includes('"hostnameOverride"'),
        core.text.includes('/resize"'),
        index.text.includes('resource.k8s.io'),
      ]
    }
    deepEqual(await shown(), [true, true, true])
    api.release = '1.32'
    deepEqual(await shown(), [false, false, false])
  })
})
