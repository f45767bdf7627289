// A request that would change nothing in this peer's copy may still change what the cluster has: the copy may be
// behind.
import { equal, match } from 'node:assert/strict'
import type { Write } from '../../../../protocol/message/transaction.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const maps = '/api/v1/namespaces/default/configmaps'
const path = `${maps}/door`
const key = '/registry/core/configmaps/default/door'
const door = (state: string, metadata = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'door', ...metadata },
  data: { state },
})

describe('apiserver / verbs / changing', () => {
  let fixture: ApiFixture
  const send = (method: string, to: string, body?: object, type = 'application/json') =>
    fixture.http(
      method,
      to,
      body === undefined ? {} : { body: JSON.stringify(body), headers: { 'content-type': type } },
    )
  const stored = (): string => Buffer.from(fixture.agreed.store.get(key)?.value ?? []).toString()

  /**
   * Another peer has acknowledged this version of the object. This one learns of it when it next speaks with the
   * others.
   */
  function acknowledgedElsewhere(text: string): void {
    const { agreed } = fixture
    const [commit, barrier] = [agreed.commit.bind(agreed), agreed.barrier.bind(agreed)]
    const write: Write = { kind: 'put', key, value: Buffer.from(text), terminating: false }
    const catchUp = (): Promise<unknown> =>
      Object.assign(agreed, { commit, barrier }).commit({ conditions: [], writes: [write] })
    agreed.commit = (transaction) => catchUp().then(() => commit(transaction))
    agreed.barrier = () => catchUp().then(barrier)
  }

  beforeEach(async () => {
    fixture = await ApiFixture.start()
  })
  afterEach(() => fixture.stop())

  const ways = {
    update: () => send('PUT', path, door('shut')),
    patch: () => send('PATCH', path, { data: { state: 'shut' } }, 'application/merge-patch+json'),
    apply: () => send('PATCH', `${path}?fieldManager=one&force=true`, door('shut'), 'application/apply-patch+yaml'),
  }
  for (const [way, shut] of Object.entries(ways)) {
    it(`${way}: going back to what the old copy still has is written`, async () => {
      await ways.apply()
      acknowledgedElsewhere(stored().replace('shut', 'open'))
      equal((await shut()).status, 200)
      await fixture.agreed.barrier()
      match(stored(), /"state":"shut"/)
    })
    it(`${way}: what changes nothing writes nothing, and is refused without a majority`, async () => {
      await ways.apply()
      const before = fixture.agreed.store.get(key)
      equal((await shut()).status, 200)
      equal(fixture.agreed.store.get(key), before)
      fixture.agreed.hasMajority = false
      equal((await shut()).status, 503)
    })
  }

  it('a deletion finds the object that has taken the place of a terminating one', async () => {
    await send('POST', maps, door('shut'))
    const successor = stored()
    await send('PUT', path, door('shut', { finalizers: ['example.test/hold'] }))
    await send('DELETE', path)
    acknowledgedElsewhere(successor)
    equal((await send('DELETE', path)).status, 200)
    await fixture.agreed.barrier()
    equal(stored(), '')
  })

  it('the deletion of a collection that looks empty is refused without a majority', async () => {
    fixture.agreed.hasMajority = false
    equal((await send('DELETE', maps)).status, 503)
  })

  it('a dry run shows the newest object, and without a majority the old copy', async () => {
    const dry = () => send('PATCH', `${path}?dryRun=All`, { data: { more: 'yes' } }, 'application/merge-patch+json')
    await ways.apply()
    acknowledgedElsewhere(stored().replace('shut', 'open'))
    match((await dry()).text, /"state":"open"/)
    fixture.agreed.hasMajority = false
    match((await dry()).text, /"state":"open"/)
  })
})
