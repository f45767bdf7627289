// Narrow watches that come and go, on the fake API and on the real one.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { silentLogger } from '../../../node/base/logger.ts'
import { createClient } from '../../../node/client/client.ts'
import { Informers } from '../../../node/client/informers.ts'
import { keyOf } from '../../../node/client/object-cache.ts'
import { configMaps, secrets } from '../../../node/client/resource-types.ts'
import type { Transport } from '../../../node/client/types.ts'
import { fewWatches, Selection } from '../../../node/network/selection.ts'
import type { ConfigMap } from '../../../node/objects/generated/core-v1.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'
import { eventually } from '../../support/eventually.ts'
import { FakeApi, settle } from '../../support/api/fake-api.ts'

const waitMs = 30_000

describe('network / selection', () => {
  let api: FakeApi
  let selection: Selection<ConfigMap>
  /** Lists wait for it. */
  let line: Promise<void>
  const known = (): readonly string[] => selection.list().map(keyOf).sort()

  beforeEach(() => {
    api = new FakeApi()
    line = Promise.resolve()
    const transport: Transport = {
      send: (request) => line.then(() => api.send(request)),
      watch: (request, signal) => api.watch(request, signal),
    }
    const informers = new Informers({ client: createClient(transport), clock: api.clock, logger: silentLogger })
    selection = new Selection({ informers, clock: api.clock, changed: () => undefined }, configMaps)
    for (const namespace of ['a', 'b', 'c'])
      api.put(`/api/v1/namespaces/${namespace}/configmaps`, { metadata: { name: 'x', labels: { app: 'x' } } })
  })

  afterEach(() => selection.stop())

  it('takes wider watches in the place of too many, and none that another takes in', () => {
    const [ax, ay, bx] = [
      { namespace: 'a', labelSelector: 'x' },
      { namespace: 'a', labelSelector: 'y' },
      { namespace: 'b', labelSelector: 'x' },
    ]
    deepEqual(fewWatches([ax, ay, bx, ax], 3), [ax, ay, bx])
    deepEqual(fewWatches([ax, ay, bx], 2), [{ namespace: 'a' }, { namespace: 'b' }])
    deepEqual(fewWatches([ax, ay, bx], 1), [{}])
    deepEqual(fewWatches([ax, ay, bx, { labelSelector: 'x' }], 9), [ay, { labelSelector: 'x' }])
  })

  it('has each object once, follows it, and lets it go when it is not needed any more', async () => {
    await selection.need([{ namespace: 'a' }, { labelSelector: 'app=x' }], waitMs)
    deepEqual(known(), ['a/x', 'b/x', 'c/x'])
    equal(selection.need([{ namespace: 'a' }], waitMs), undefined)
    api.change('/api/v1/namespaces/a/configmaps/x', (old: ConfigMap) => ({ ...old, data: { is: 'new' } }))
    await settle()
    deepEqual([known(), selection.get('a/x')?.data], [['a/x'], { is: 'new' }])
  })

  it('keeps what it has until the new lists are in, and does not wait for them for ever', async () => {
    await selection.need([{ namespace: 'a' }], waitMs)
    const mended = Promise.withResolvers<void>()
    line = mended.promise
    const waited = selection.need([{ namespace: 'b' }], waitMs)
    ok(waited)
    api.clock.advance(waitMs)
    await waited
    deepEqual([selection.need([{ namespace: 'b' }], waitMs), known()], [undefined, ['a/x']])
    mended.resolve()
    await settle()
    deepEqual(known(), ['b/x'])
  })
})

describe('network / selection, of the API server', () => {
  it('hears of a named Secret from its creation to its end, and of no other', async () => {
    const api = await ApiFixture.start()
    const [client, clock] = [createClient(api.transport()), systemClock()]
    const heard: string[] = []
    const informers = new Informers({ client, clock, logger: silentLogger }, { fromLocalCopy: true })
    const selection = new Selection(
      { informers, clock, changed: ({ kind, object }) => heard.push(`${kind} ${keyOf(object)}`) },
      secrets,
      'type!=big',
    )
    try {
      await selection.need(
        ['pair', 'release'].map((name) => ({ namespace: 'default', fieldSelector: `metadata.name=${name}` })),
        waitMs,
      )
      for (const [name, type] of [
        ['pair-2', 'Opaque'],
        ['release', 'big'],
        ['pair', 'Opaque'],
      ]) {
        await client.resource(secrets).create({ metadata: { name, namespace: 'default' }, type })
      }
      await client.resource(secrets).delete('pair', 'default')
      await eventually('its end', () => heard.length >= 2)
      deepEqual(heard, ['added default/pair', 'deleted default/pair'])
    } finally {
      await selection.stop()
      await api.stop()
    }
  })
})
