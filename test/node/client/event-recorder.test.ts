// Events: equal ones are counted in one object, and no object may cause a flood.
// Sending is in the background; the tests let it settle.
import assert from 'node:assert/strict'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import { createClient } from '../../../node/client/client.ts'
import { createEventRecorder, type EventRecorder } from '../../../node/client/event-recorder.ts'
import { eventBatchMost, eventGatherLookMs, eventGatherMs, eventSeriesLifeMs } from '../../../node/client/limits.ts'
import type { Event } from '../../../node/objects/generated/core-v1.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { FakeApi, settle } from '../../support/api/fake-api.ts'
import { isCollected } from '../../support/collected.ts'
import { eventually } from '../../support/eventually.ts'

const pod = { kind: 'Pod', apiVersion: 'v1', namespace: 'default', name: 'p', uid: 'u' }

describe('client / event recorder', () => {
  let api: FakeApi
  let recorder: EventRecorder
  let isInBurst: boolean
  const all = (): Event[] => api.all<Event>('/api/v1/events')

  beforeEach(() => {
    api = new FakeApi()
    isInBurst = false
    recorder = createEventRecorder({ client: createClient(api), clock: api.clock, random: seededRandom(1), logger: silentLogger, metrics: noMetrics, isInBurst: () => isInBurst }, 'tester', 'host')
  })

  it('writes an Event that says who, what, when and why', async () => {
    recorder.event(pod, 'Warning', 'Failed', 'It failed.')
    await settle()
    const [event] = all()
    assert.match(event?.metadata.name ?? '', /^p\.[0-9a-f]{16}$/)
    assert.deepEqual([event?.type, event?.reason, event?.message, event?.count], ['Warning', 'Failed', 'It failed.', 1])
    assert.deepEqual(event?.source, { component: 'tester', host: 'host' })
    assert.equal(event?.involvedObject.uid, 'u')
  })

  it('keeps a series in memory only as long as it can go on', async () => {
    // The fake API would keep the request.
    api.send = () => Promise.resolve({})
    const old = new WeakRef({ ...pod, uid: 'old' })
    recorder.event(old.deref() ?? {}, 'Normal', 'Started', 'It started.')
    await settle()
    assert.equal(await isCollected(old), false)
    api.clock.advance(eventSeriesLifeMs + 1)
    recorder.event(pod, 'Normal', 'Started', 'It started.')
    await eventually('the collection of the series', () => isCollected(old))
  })

  it('names Events so that those of one moment are listed in the order in which they happened', async () => {
    const reasons = Array.from({ length: 20 }, (_, i) => `Step${i}`)
    for (const reason of reasons.slice(0, 10)) recorder.event(pod, 'Normal', reason, 'Done.')
    api.clock.advance(1)
    for (const reason of reasons.slice(10)) recorder.event(pod, 'Normal', reason, 'Done.')
    await settle()
    const byName = all().toSorted((a, b) => ((a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1))
    assert.deepEqual(byName.map((event) => event.reason), reasons)
  })

  it('finds a name also for the Event of an object whose own name is as long as names can be', async () => {
    recorder.event({ ...pod, name: `${'x'.repeat(235)}.${'y'.repeat(17)}` }, 'Normal', 'Done', 'Done.')
    await settle()
    assert.match(all()[0]?.metadata.name ?? '', /^x{235}\.[0-9a-f]{16}$/)
  })

  it('counts equal events in one object, also while the first is on its way', async () => {
    for (let i = 0; i < 3; i++) recorder.event(pod, 'Normal', 'Again', 'Again.')
    recorder.event(pod, 'Normal', 'Other', 'Other.')
    await settle()
    assert.deepEqual(all().map((one) => [one.reason, one.count]), [['Again', 3], ['Other', 1]])
  })

  it('starts a new Event after ten minutes, or when the old one is gone', async () => {
    recorder.event(pod, 'Normal', 'Again', 'Again.')
    await settle()
    api.clock.advance(11 * 60_000)
    recorder.event(pod, 'Normal', 'Again', 'Again.')
    await settle()
    assert.equal(all().length, 2)
  })

  it('cuts an object short that causes too many, and lets it speak again later', async () => {
    for (let i = 0; i < 100; i++) recorder.event(pod, 'Normal', 'Many', `Number ${i}.`)
    await settle()
    assert.equal(all().length, 25)
    api.clock.advance(60_000)
    recorder.event(pod, 'Normal', 'Many', 'One more.')
    await settle()
    assert.equal(all().length, 26)
  })

  describe('with many events', () => {
    const tell = (number: number): void => recorder.event({ ...pod, name: `p${number}` }, 'Normal', 'Up', 'Up.')
    async function pass(forMs: number): Promise<number> {
      for (let passedMs = 0; passedMs < forMs; passedMs += eventGatherLookMs) {
        api.clock.advance(eventGatherLookMs)
        await settle()
      }
      return all().length
    }

    it('sends each at once outside a burst, however many came before', async () => {
      for (let i = 0; i < 100; i++) {
        tell(i)
        await settle()
        assert.equal(all().length, i + 1)
      }
    })

    it('lets them gather for a second in a burst', async () => {
      isInBurst = true
      for (let i = 0; i < 5; i++) tell(i)
      assert.deepEqual([await pass(eventGatherMs - eventGatherLookMs), await pass(eventGatherLookMs)], [0, 5])
    })

    it('sends what has gathered when a warning comes, and when the burst is over', async () => {
      isInBurst = true
      tell(0)
      recorder.event(pod, 'Warning', 'Failed', 'It failed.')
      assert.equal(await pass(eventGatherLookMs), 2)
      tell(1)
      assert.equal(await pass(eventGatherLookMs), 2)
      isInBurst = false
      assert.equal(await pass(eventGatherLookMs), 3)
    })

    it('lets full batches follow each other without a pause', async () => {
      isInBurst = true
      for (let i = 0; i < 3 * eventBatchMost; i++) tell(i)
      assert.equal(await pass(eventGatherLookMs), 3 * eventBatchMost)
    })
  })

  it('files events of cluster-scoped objects under default', async () => {
    recorder.event({ kind: 'Node', name: 'n' }, 'Normal', 'Up', 'Up.')
    await settle()
    assert.equal(all()[0]?.metadata.namespace, 'default')
  })
})
