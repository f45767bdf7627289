// Lists and watches that ask for one Node, name or label show what the selector says, and cost nothing for what they do
// not ask for.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { placeToRead, placeToWatch } from '../../../../node/apiserver/verbs/narrowing.ts'
import { readListOptions } from '../../../../node/apiserver/verbs/list-options.ts'
import { type Client, createClient, type ListOptions } from '../../../../node/client/client.ts'
import { configMaps, pods } from '../../../../node/client/resource-types.ts'
import { resourceByName } from '../../../../node/resources/registry.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const podKind = required(resourceByName('', 'v1', 'pods'), 'the kind Pod')

describe('apiserver / narrowing', () => {
  let fixture: ApiFixture
  let client: Client
  beforeEach(async () => {
    fixture = await ApiFixture.start()
    client = createClient(fixture.transport())
  })
  afterEach(() => fixture.stop())

  const create = (name: string, nodeName?: string, labels = {}): Promise<unknown> =>
    client.resource(pods).create({
      metadata: { name, namespace: 'default', labels },
      spec: { nodeName, containers: [{ name: 'c', image: 'i' }] },
    })
  const remove = (name: string): Promise<unknown> =>
    fixture
      .transport()
      .send({ method: 'DELETE', path: `/api/v1/namespaces/default/pods/${name}`, query: { gracePeriodSeconds: '0' } })

  async function listed(
    options: ListOptions,
    between?: () => Promise<unknown>,
  ): Promise<readonly (string | undefined)[]> {
    const page = await client.resource(pods).list({ ...options, limit: 1 })
    const names = page.items.map(({ metadata }) => metadata.name)
    await between?.()
    return page.continueToken === ''
      ? names
      : [...names, ...(await listed({ ...options, continueToken: page.continueToken }))]
  }

  it('lists page by page what is selected, as it was at the first page', async () => {
    for (const name of ['c', 'a', 'ab']) await create(name, 'one')
    await create('b', 'two', { nodeName: 'one' })
    await create('free')
    for (const namespace of ['default', undefined]) {
      deepEqual(await listed({ namespace, fieldSelector: 'spec.nodeName=one' }), ['a', 'ab', 'c'])
      deepEqual(await listed({ namespace, fieldSelector: 'spec.nodeName=' }), ['free'])
      deepEqual(await listed({ namespace, fieldSelector: 'metadata.name=a' }), ['a'])
      deepEqual(await listed({ namespace, fieldSelector: 'metadata.name=a,spec.nodeName=two' }), [])
    }
    deepEqual(await listed({ fieldSelector: 'spec.nodeName=one' }, () => remove('c')), ['a', 'ab', 'c'])
    deepEqual(await listed({ fieldSelector: 'spec.nodeName=one' }), ['a', 'ab'])
  })

  it('a selector that takes long lets other requests go first, and the list shows one revision', async () => {
    const names = Array.from({ length: 1_100 }, (_, at) => `c${String(at).padStart(4, '0')}`)
    const maps = client.resource(configMaps)
    for (const name of names) await maps.create({ metadata: { name, namespace: 'default', labels: { kind: 'many' } } })
    const { storage } = fixture.server
    const decode = storage.decode.bind(storage)
    let deleted: Promise<unknown> | undefined
    const order: string[] = []
    storage.decode = (definition, stored) => {
      if (deleted === undefined) {
        setImmediate(() => order.push('next turn'))
        deleted = maps.delete('c1099', 'default')
      }
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 0.2)
      return decode(definition, stored)
    }
    const { items } = await maps.list({ namespace: 'default', labelSelector: 'kind', limit: 2_000 })
    order.push('listed')
    await deleted
    deepEqual(
      items.map(({ metadata }) => metadata.name),
      names,
    )
    deepEqual(order, ['next turn', 'listed'])
  }).timeout(60_000)

  it('watches see objects come and go', async () => {
    const { resourceVersion } = await client.resource(pods).list()
    const seen = async (options: ListOptions, count: number): Promise<readonly string[]> => {
      const events: string[] = []
      for await (const { type, object } of client
        .resource(pods)
        .watch({ ...options, resourceVersion }, new AbortController().signal)) {
        if (events.push(`${type} ${object.metadata.name}`) === count) break
      }
      return events
    }
    const watchAll = (): Promise<unknown> =>
      Promise.all([
        seen({ fieldSelector: 'spec.nodeName=one' }, 3),
        seen({ fieldSelector: 'metadata.name=a' }, 4),
        seen({ labelSelector: 'app=web' }, 3),
      ])
    const live = watchAll()
    await create('ab', 'two', { nodeName: 'one' })
    await create('a', undefined, { app: 'web' })
    await fixture.transport().send({
      method: 'POST',
      path: '/api/v1/namespaces/default/pods/a/binding',
      body: { metadata: { name: 'a' }, target: { name: 'one' } },
    })
    await client.resource(pods).patch('a', 'default', { metadata: { labels: { app: 'other' } } })
    await remove('a')
    const expected = [
      ['ADDED a', 'MODIFIED a', 'DELETED a'],
      ['ADDED a', 'MODIFIED a', 'MODIFIED a', 'DELETED a'],
      ['ADDED a', 'MODIFIED a', 'DELETED a'],
    ]
    deepEqual([await live, await watchAll()], [expected, expected])
  })

  it('a change wakes the watches of its own machine only, and a list reads only what it answers', async () => {
    const { storage } = fixture.server
    const selectionOf = (query: string) => readListOptions(new URLSearchParams(query), podKind).selection
    let woken = 0
    const queries = (at: number): readonly string[] => [
      `fieldSelector=spec.nodeName=m${at}`,
      `fieldSelector=metadata.name=p${at}`,
      `labelSelector=app=a${at}`,
    ]
    for (const query of Array.from({ length: 100 }, (_, at) => queries(at)).flat()) {
      const { prefix, only } = placeToWatch(storage, podKind, '', selectionOf(query))
      storage.store
        .watch(prefix, storage.store.revision(), only)
        .next()
        .then(
          () => woken++,
          (error: unknown) => ok(String(error).includes('closed')),
        )
    }
    for (const at of [7, 8]) await create(`p${at}`, `m${at}`, { app: `a${at}` })
    equal(woken, 6)
    for (const query of queries(7).slice(0, 2)) {
      const { prefix, only } = placeToRead(storage, podKind, 'default', selectionOf(query))
      equal(storage.store.range(prefix, { only }).items.length, 1)
    }
  })
})
