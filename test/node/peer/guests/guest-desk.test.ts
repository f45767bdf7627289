// What a full peer has agreed for a guest that was trusted while its write was on the way: nothing, also where only a
// part of the state is kept.
import { deepStrictEqual, equal } from 'node:assert/strict'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { GuestDesk } from '../../../../node/peer/guests/guest-desk.ts'
import { readWriteAnswer, writeQuestion } from '../../../../node/peer/guests/write-messages.ts'
import { dataKeyKeyOf, isWitnessed, parseObject, peerKeyOf, putJson, readPeers } from '../../../../node/peer/records.ts'
import { withOwnRevision } from '../../../../node/peer/writes/own-revision.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { memoryStore } from '../../../support/peer/memory-store.ts'
import { thinEntry } from '../../../../node/store/partial.ts'
import { encodeTransaction } from '../../../../protocol/message/codec.ts'
import type { Transaction, TransactionResult } from '../../../../protocol/message/transaction.ts'
import { sizeLevel } from '../../../../protocol/base/levels.ts'
import { featureLevelKey } from '../../../../protocol/state/rows.ts'
import { AgreedTable } from '../../../support/peer/agreed-table.ts'

describe('peer / guests / desk', () => {
  /** Each of `roles` is agreed just before one more transaction of the desk. The last one must be what stays. */
  async function overtakenBy(...roles: readonly string[]): Promise<void> {
    const clock = systemClock()
    const table = new AgreedTable()
    const witness = memoryStore({ clock, metrics: noMetrics })
    const commit = (transaction: Transaction): Promise<TransactionResult> => {
      const index = witness.appliedIndex() + 1
      witness.apply([
        thinEntry(
          {
            term: 1,
            index,
            timeMs: index,
            body: {
              kind: 'command',
              proposal: { peer: 'ant', counter: index },
              command: encodeTransaction(transaction),
            },
          },
          isWitnessed,
        ),
      ])
      return table.commit(withOwnRevision(transaction))
    }
    const record = { peer: 'gnu', name: 'gnu', role: 'guest', addresses: [], zone: '' }
    await commit({ conditions: [], writes: [putJson(peerKeyOf('gnu'), record)] })
    const coming = [...roles]
    const desk = new GuestDesk({
      store: table.store,
      clock,
      leader: () => 'ant',
      barrier: () => Promise.resolve(),
      guests: () => [],
      ask: () => Promise.resolve({ why: 'nobody is asked' }),
      commit: async (transaction) => {
        const role = coming.shift()
        if (role !== undefined)
          await commit({
            conditions: [],
            writes: [putJson(peerKeyOf('gnu'), { ...record, role }), putJson(dataKeyKeyOf('gnu'), {})],
          })
        return commit(transaction)
      },
    })
    const moved = { ...record, addresses: ['/ip4/192.0.2.7/tcp/7447'] }
    const answer = await desk.answer(
      'gnu',
      writeQuestion(encodeTransaction({ conditions: [], writes: [putJson(peerKeyOf('gnu'), moved)] })),
    )
    equal(readWriteAnswer(answer ?? new Uint8Array()), 'overloaded')
    for (const store of [table.store, witness])
      deepStrictEqual(parseObject(store.get(peerKeyOf('gnu'))?.value), { ...record, role: roles.at(-1) })
    equal(readPeers(witness).length, 1)
  }

  it('passes on what a guest may write, and nothing else, for nobody else', async () => {
    const table = new AgreedTable()
    const gnu = { peer: 'gnu', name: 'gnu', role: 'guest', addresses: [], zone: '' }
    const ant = { ...gnu, peer: 'ant', name: 'ant', role: 'peer' }
    await table.commit({ conditions: [], writes: [gnu, ant].map((one) => putJson(peerKeyOf(one.peer), one)) })
    let commits = 0
    let meanwhile: object | undefined
    const desk = new GuestDesk({
      store: table.store,
      clock: systemClock(),
      leader: () => 'ant',
      barrier: () => Promise.resolve(),
      guests: () => [],
      ask: () => Promise.resolve({ why: 'nobody is asked' }),
      commit: async (transaction) => {
        commits++
        const writes = meanwhile === undefined ? [] : [putJson(peerKeyOf('gnu'), meanwhile)]
        meanwhile = undefined
        await table.commit(withOwnRevision({ conditions: [], writes }))
        return table.commit(withOwnRevision(transaction))
      },
    })
    async function outcome(from: string, command: Uint8Array): Promise<string> {
      const answer = readWriteAnswer((await desk.answer(from, writeQuestion(command))) ?? new Uint8Array())
      return typeof answer === 'string' ? answer : answer.kind
    }
    const putting = (key: string, value: object) => encodeTransaction({ conditions: [], writes: [putJson(key, value)] })
    const own = (changes: object) => putting(peerKeyOf('gnu'), { ...gnu, ...changes })
    equal(await outcome('stranger', own({})), 'behind')
    equal(await outcome('ant', own({})), 'overloaded')
    const forbidden = [
      own({ role: 'peer' }),
      own({ tunnel: { address: '10.248.0.1', key: btoa('k'.repeat(32)) } }),
      putting(peerKeyOf('ant'), { ...ant, zone: 'other' }),
      putting('/registry/core/secrets/default/door', {}),
      Uint8Array.of(255),
    ]
    for (const command of forbidden) equal(await outcome('gnu', command), 'overloaded')
    equal(commits, 0)
    equal(await outcome('gnu', own({ zone: 'home' })), 'applied')
    // A guest that was made a follower meanwhile has no data key by which that would show.
    await table.commit({ conditions: [], writes: [putJson(featureLevelKey, sizeLevel)] })
    meanwhile = { ...gnu, role: 'follower' }
    equal(await outcome('gnu', own({ zone: 'away' })), 'overloaded')
    deepStrictEqual(parseObject(table.store.get(peerKeyOf('gnu'))?.value), { ...gnu, role: 'follower' })
  })

  it('a write of a guest that is trusted by then changes the role nowhere', () => overtakenBy('peer'))

  it('nor does its repair undo that the trust was revoked meanwhile', () => overtakenBy('peer', 'guest'))
})
