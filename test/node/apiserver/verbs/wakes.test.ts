// A watch loses neither a change nor its end, whether its consumer waits for them or is busy.
import { deepEqual, equal } from 'node:assert/strict'
import { lastBookmarkMs } from '../../../../node/apiserver/limits.ts'
import { Storage } from '../../../../node/apiserver/storage.ts'
import { watchObjects } from '../../../../node/apiserver/verbs/watching.ts'
import { endOfTurn } from '../../../../node/platform/turn.ts'
import { resourceByName } from '../../../../node/resources/registry.ts'
import { watchQueueEvents } from '../../../../node/store/limits.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { administrator } from '../../../support/api/api-fixture.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { restOver } from '../../../support/api/rest.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'

const configMaps = required(resourceByName('', 'v1', 'configmaps'), 'the kind ConfigMap')
const lifeMs = lastBookmarkMs + 1_000

async function world() {
  const clock = new ManualClock()
  const agreed = new SingleAgreed(clock)
  const client = new AbortController()
  const query = new URLSearchParams(`resourceVersion=0&allowWatchBookmarks=true&timeoutSeconds=${lifeMs / 1_000}`)
  const body = { contentType: '', bytes: () => Promise.resolve(new Uint8Array()) }
  const call = {
    method: 'GET',
    path: '',
    query,
    user: administrator,
    userAgent: '',
    body,
    signal: () => client.signal,
    isInProcess: true,
  }
  const answer = watchObjects(
    restOver(new Storage({ store: agreed.store, agreed, clock }), clock),
    call,
    configMaps,
    'a',
  )
  const frames = required(answer.kind === 'watch' ? answer.frames : undefined, 'a watch')
  const seen = { wakes: 0 }
  /** All that there is, and then it waits. */
  const drain = (): readonly string[] => {
    const frame = frames.take()
    if (frame === undefined) frames.whenMore(() => seen.wakes++)
    if (frame === undefined || frame === 'end') return frame === 'end' ? ['end'] : []
    return [`${frame.kind} ${frame.kind === 'error' ? frame.status.code : frame.revision}`, ...drain()]
  }
  drain()
  await endOfTurn()
  drain()
  seen.wakes = 0
  const change = (namespace: string, count = 1): void => {
    const write = {
      kind: 'put',
      key: `/registry/core/configmaps/${namespace}/b`,
      value: Buffer.from('{}'),
      terminating: false,
    } as const
    void agreed.commit({ conditions: [], writes: Array.from({ length: count }, () => write) })
  }
  return { clock, client, seen, drain, change }
}

describe('apiserver / wakes', () => {
  it('a bookmark does not pass the changes that are still to be sent', async () => {
    const { clock, change, drain, seen } = await world()
    clock.advance(1_000)
    change('a')
    change('a')
    deepEqual([drain(), seen.wakes], [['bookmark 0', 'object 1', 'object 2'], 1])
  })

  it('changes elsewhere wake nobody, and move the bookmark', async () => {
    const { clock, change, drain, seen } = await world()
    change('other')
    clock.advance(999)
    equal(seen.wakes, 0)
    clock.advance(1)
    deepEqual([seen.wakes, drain()], [1, ['bookmark 1']])
  })

  it('ends if its time ran out while its consumer was busy', async () => {
    const { clock, change, drain } = await world()
    change('a')
    clock.advance(lifeMs)
    deepEqual([drain(), drain()], [['end'], ['end']])
  })

  it('passes on that the watch is behind, also after a bookmark', async () => {
    const { clock, change, drain } = await world()
    clock.advance(1_000)
    for (let count = 0; count <= watchQueueEvents; count += 2_500) change('a', 2_500)
    deepEqual(drain(), ['bookmark 0', 'error 410', 'end'])
  })

  it('ends at once if the client is gone', async () => {
    const { client, change, drain, seen } = await world()
    client.abort()
    change('a')
    deepEqual([seen.wakes, drain()], [1, ['end']])
  })
})
