// A watch loses neither a change nor its end, whether its consumer waits for them or is busy.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { lastBookmarkMs } from '../../../../node/apiserver/limits.ts'
import { Wakes } from '../../../../node/apiserver/verbs/wakes.ts'
import { endOfTurn } from '../../../../node/platform/turn.ts'
import { behind } from '../../../../node/store/errors.ts'
import { WatchHub } from '../../../../node/store/watch-hub.ts'
import { createMetrics } from '../../../../node/telemetry/metrics.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const lifeMs = lastBookmarkMs + 10

function world() {
  const clock = new ManualClock()
  const hub = new WatchHub({ clock, metrics: createMetrics() })
  const client = new AbortController()
  const watch = hub.open('/a/', [], 0)
  const wakes = new Wakes(clock, watch, { lifeMs, bookmarks: 'last', signal: client.signal })
  return {
    clock, hub, client, watch,
    change: (revision: number) => hub.publish([{ kind: 'put', revision, value: { key: '/a/b' } }] as never, revision, 0),
    next: () => wakes.next().then((wake) => (typeof wake === 'string' ? wake : wake.revision)),
  }
}

describe('apiserver / wakes', () => {
  it('keeps the changes that come while a bookmark is sent', async () => {
    const { clock, change, next } = world()
    const first = next()
    clock.advance(10)
    change(1)
    change(2)
    await endOfTurn()
    deepEqual([await first, await next(), await next()], ['bookmark', 1, 2])
  })

  it('ends if its time ran out while a change was sent', async () => {
    const { clock, change, next } = world()
    change(1)
    equal(await next(), 1)
    clock.advance(lifeMs)
    deepEqual([await next(), await next()], ['end', 'end'])
  })

  it('passes on that the watch is behind, also after a bookmark', async () => {
    const { clock, hub, next } = world()
    const first = next()
    clock.advance(10)
    hub.replaced(0)
    await endOfTurn()
    equal(await first, 'bookmark')
    await rejects(next(), (error) => behind.is(error))
  })

  it("closes the store's watch if the client is gone, though nobody asks for more", async () => {
    const { client, watch } = world()
    client.abort()
    await rejects(watch.next(), /closed/)
  })
})
