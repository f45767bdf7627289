// Whom a guest asks: who answered last comes first, who fails or takes long is not waited for, and one answer is
// enough.
import { strict as assert } from 'node:assert'
import { FullPeers } from '../../../../node/peer/guests/full-peers.ts'
import { fullPeerPatienceMs } from '../../../../node/peer/limits.ts'
import type { Reply } from '../../../../node/peer/writes/asking.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('peer / guests / full peers', () => {
  const clock = new ManualClock()
  const asked: string[] = []
  const answers = new Map<string, Promise<Reply>>()
  const peers = new FullPeers({
    clock,
    peers: () => ['ant', 'bee', 'cow'],
    ask: (to) => {
      asked.push(to)
      return answers.get(to) ?? Promise.resolve({ why: 'it is away' })
    },
  })
  const ask = async (): Promise<string | undefined> => {
    asked.length = 0
    return peers.ask(Buffer.from('?'), (frame) => (frame.length === 0 ? undefined : Buffer.from(frame).toString()))
  }

  it('are asked in turn until one answers, and that one first the next time', async () => {
    assert.equal(await ask(), undefined)
    assert.deepEqual(asked, ['ant', 'bee', 'cow'])
    answers.set('ant', Promise.resolve({ frame: new Uint8Array() }))
    answers.set('bee', Promise.resolve({ frame: Buffer.from('bee') }))
    assert.equal(await ask(), 'bee')
    assert.deepEqual(asked, ['ant', 'bee'])
    assert.equal(await ask(), 'bee')
    assert.deepEqual(asked, ['bee'])
  })

  it('that do not answer are asked beside the next one, whose answer counts', async () => {
    const late = Promise.withResolvers<Reply>()
    answers.set('bee', late.promise)
    answers.set('ant', Promise.resolve({ frame: Buffer.from('ant') }))
    const answer = ask()
    clock.advance(fullPeerPatienceMs - 1)
    assert.deepEqual(asked, ['bee'])
    clock.advance(1)
    assert.equal(await answer, 'ant')
    late.resolve({ frame: Buffer.from('bee') })
    assert.equal(await ask(), 'ant')
    assert.deepEqual(asked, ['ant'])
    assert.equal(clock.pending, 0)
  })
})
