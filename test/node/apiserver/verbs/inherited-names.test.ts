// Keys that every object of JavaScript inherits, such as `constructor`, are keys like any other in users' maps.
import { deepEqual, equal } from 'node:assert/strict'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const maps = '/api/v1/namespaces/default/configmaps'

describe('apiserver / keys that objects inherit', () => {
  let fixture: ApiFixture
  before(async () => {
    fixture = await ApiFixture.start()
  })
  after(() => fixture.stop())

  const send = (method: string, path: string, type: string, body: unknown) =>
    fixture.http(method, path, { headers: { 'content-type': `application/${type}` }, body: JSON.stringify(body) })
  const mapOf = (name: string, data: object, more = {}) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name },
    data,
    ...more,
  })
  const ways = {
    update: (name: string, key: string, more = {}) =>
      send('PUT', `${maps}/${name}`, 'json', mapOf(name, { a: '1', [key]: 'x' }, more)),
    merge: (name: string, key: string) =>
      send('PATCH', `${maps}/${name}`, 'merge-patch+json', { data: { [key]: 'x' } }),
    strategic: (name: string, key: string) =>
      send('PATCH', `${maps}/${name}`, 'strategic-merge-patch+json', { data: { [key]: 'x' } }),
    json: (name: string, key: string) =>
      send('PATCH', `${maps}/${name}`, 'json-patch+json', [{ op: 'add', path: `/data/${key}`, value: 'x' }]),
    apply: (name: string, key: string) =>
      send('PATCH', `${maps}/${name}?fieldManager=test`, 'apply-patch+yaml', mapOf(name, { [key]: 'x' })),
  }

  for (const [way, add] of Object.entries(ways)) {
    it(`are added by ${way} and removed again, but not to an immutable object`, async () => {
      for (const [at, key] of ['constructor', 'toString', '__proto__'].entries()) {
        const name = `${way}-${at}`
        const data = async () =>
          Object.entries(JSON.parse((await fixture.http('GET', `${maps}/${name}`)).text).data).sort()
        await send('POST', maps, 'json', mapOf(name, { a: '1' }))
        equal((await add(name, key)).status, 200)
        deepEqual(
          await data(),
          [
            ['a', '1'],
            [key, 'x'],
          ].sort(),
        )
        await send('PATCH', `${maps}/${name}`, 'merge-patch+json', { data: { [key]: null }, immutable: true })
        deepEqual(await data(), [['a', '1']])
        equal((await add(name, key, { immutable: true })).status, 422)
      }
    })
  }
})
