// What followers and guests of a large cluster are told of the table, and who hears of which change.
import { strict as assert } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { FullPeers } from '../../../../node/peer/guests/full-peers.ts'
import { GuestDesk } from '../../../../node/peer/guests/guest-desk.ts'
import { GuestTable } from '../../../../node/peer/guests/guest-table.ts'
import { Guest } from '../../../../node/peer/guests/guest.ts'
import { tableAnswer, tableQuestion } from '../../../../node/peer/guests/table-messages.ts'
import { attachedNewsMs, tableAskMovedMs, tableNewsMs } from '../../../../node/peer/limits.ts'
import {
  clusterKey,
  levelKeyOf,
  levelsPrefix,
  peerKeyOf,
  putJson,
  readPeers,
  upgradeReportKeyOf,
  upgradeReportsPrefix,
} from '../../../../node/peer/records.ts'
import type { Reply } from '../../../../node/peer/writes/asking.ts'
import { memoryStore } from '../../../support/peer/memory-store.ts'
import { sizeLevel } from '../../../../protocol/base/levels.ts'
import { memberIn } from '../../../../protocol/membership/large/verdicts.ts'
import type { Write } from '../../../../protocol/message/transaction.ts'
import { featureLevelKey } from '../../../../protocol/state/rows.ts'
import { AgreedTable } from '../../../support/peer/agreed-table.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

/** One holder with so many followers, of which `f0` and `f1` are attached to it. It leads. */
function made(followers: number) {
  const clock = new ManualClock()
  const table = new AgreedTable()
  const told: string[] = []
  /** Those whom its news does not reach. */
  const deaf = new Set<string>()
  const desk = new GuestDesk({
    store: table.store,
    clock,
    leader: () => 'ant',
    commit: (transaction) => table.commit(transaction),
    barrier: () => Promise.resolve(),
    guests: () =>
      readPeers(table.store)
        .filter(({ role }) => role === 'guest')
        .map(({ peer }) => peer),
    attached: () => ['f0', 'f1'],
    ask: (to) => {
      told.push(to)
      return Promise.resolve(deaf.has(to) ? { why: 'the connection broke' } : { frame: new Uint8Array() })
    },
  })
  const rowsOf = (peer: string, role = 'follower') => [
    putJson(peerKeyOf(peer), { peer, name: peer, role, addresses: [], zone: '' }),
    putJson(levelKeyOf(peer), sizeLevel),
  ]
  const write = (...writes: readonly Write[]): void => {
    table.write(...writes)
    desk.changed()
  }
  const members = Array.from({ length: followers }, (_, at) => rowsOf(`f${at}`)).flat()
  table.write(
    putJson(clusterKey, { cluster: 'one', incarnation: 1, createdMs: 0 }),
    putJson(featureLevelKey, sizeLevel),
    ...rowsOf('ant', 'peer'),
    ...members,
  )
  /** A machine, which answers how many bytes a look took. It starts anew each time, with what its store has. */
  const machine = (peer: string, isShort: boolean) => {
    const store = memoryStore({ clock, metrics: noMetrics })
    const look = async (): Promise<number> => {
      let bytes = 0
      await new GuestTable({
        store,
        clock: { wallMs: () => table.store.appliedTimeMs() },
        isShort,
        changed: () => undefined,
        peers: {
          ask: async (frame, read) => {
            const answer = (await desk.answer(peer, frame)) ?? assert.fail('no answer')
            bytes += answer.length
            return read(answer)
          },
        },
      }).look()
      return bytes
    }
    return { store, look }
  }
  return { clock, desk, told, deaf, write, rowsOf, machine }
}

describe('peer / guests / table of a large cluster', () => {
  it('has every record, but levels only of the holders and of the machine itself', async () => {
    const { store, look } = made(100).machine('f7', false)
    await look()
    assert.equal(readPeers(store).length, 101)
    assert.deepEqual(
      store.range(levelsPrefix).items.map(({ key }) => key),
      [levelKeyOf('ant'), levelKeyOf('f7')],
    )
    assert.ok((await look()) < 100)
  })

  it('is as short among 100 as among 10 for a follower that needs no addresses, and whole for a guest that asks the same', async () => {
    const [few, many] = await Promise.all([10, 100].map((followers) => made(followers).machine('f7', true).look()))
    assert.equal(many, few)
    const { write, rowsOf, machine } = made(10)
    write(...rowsOf('gnu', 'guest'))
    const guest = machine('gnu', true)
    await guest.look()
    assert.equal(readPeers(guest.store).length, 12)
  })

  it('comes from a follower to a machine that was off while all holders were replaced', async () => {
    const { clock, write, rowsOf, machine } = made(10)
    const [away, present] = [machine('f0', false), machine('f5', false)]
    write(putJson(upgradeReportKeyOf('f0'), {}), putJson(upgradeReportKeyOf('f5'), {}))
    await away.look()
    write({ kind: 'delete', key: peerKeyOf('ant') }, ...rowsOf('bee', 'peer'))
    await present.look()
    const ask = (to: string, frame: Uint8Array): Promise<Reply> => {
      const answer = to === 'f5' ? follower.answer(frame) : undefined
      return Promise.resolve(answer === undefined ? { why: 'it is gone' } : { frame: answer })
    }
    const deps = { clock, ask, peers: new FullPeers({ clock, ask, peers: () => ['ant'] }), changed: () => undefined }
    const follower = new Guest({ ...deps, store: present.store }, 'f5')
    const guest = new Guest({ ...deps, store: away.store }, 'f0')
    const holders = (): readonly string[] =>
      readPeers(away.store)
        .filter(({ role }) => role === 'peer')
        .map(({ name }) => name)
    await guest.look()
    assert.deepEqual(holders(), ['ant'])
    await guest.look()
    assert.deepEqual(holders(), ['bee'])
    // Each has only its own.
    assert.deepEqual(
      away.store.range(upgradeReportsPrefix).items.map(({ key }) => key),
      [upgradeReportKeyOf('f0')],
    )
    assert.notEqual(away.store.get(levelKeyOf('f0')), undefined)
    assert.equal(new Guest({ ...deps, store: present.store, isShort: true }, 'f5').answer(tableQuestion([])), undefined)
  })

  it('a machine that moves from holder to holder asks at once, and later once for all further moves', async () => {
    const { clock, machine } = made(10)
    const { store, look } = machine('f0', true)
    await look()
    let questions = 0
    const ask = (): Promise<Reply> => {
      questions++
      return Promise.resolve({ frame: tableAnswer([], [], { timeMs: clock.wallMs(), leader: 'ant' }) })
    }
    const guest = new Guest(
      { clock, ask, store, peers: new FullPeers({ clock, ask, peers: () => ['ant'] }), changed: () => undefined },
      'f0',
    )
    const moveTo = async (holder: string): Promise<void> => {
      guest.told({ leader: 'ant', attachment: { holders: [holder], machines: [] }, members: [] })
      await turn()
    }
    for (const holder of ['ant', 'bee', 'cow', 'ant', 'bee']) await moveTo(holder)
    assert.equal(questions, 1)
    clock.advance(tableAskMovedMs)
    await turn()
    assert.equal(questions, 2)
    clock.advance(tableAskMovedMs)
    await moveTo('cow')
    assert.equal(questions, 3)
  })

  it('a holder tells a change only to those of its machines whose table it is, and many changes together', async () => {
    const { clock, told, write, rowsOf, machine } = made(10)
    const machines = [machine('f0', false), machine('f1', true)]
    const toldAfter = async (forMs: number): Promise<readonly string[]> => {
      clock.advance(forMs)
      for (const { look } of machines) await look()
      return told.splice(0)
    }
    await toldAfter(0)
    write(putJson(upgradeReportKeyOf('f5'), {}))
    assert.deepEqual(await toldAfter(tableNewsMs), [])
    write(putJson(upgradeReportKeyOf('f1'), {}))
    assert.deepEqual(await toldAfter(tableNewsMs), ['f1'])
    for (const peer of ['g', 'h', 'i']) {
      write(...rowsOf(peer))
      clock.advance(tableNewsMs)
    }
    assert.deepEqual(told, [])
    assert.deepEqual(await toldAfter(attachedNewsMs), ['f0'])
  })

  it('news that did not reach a machine is told again, until the holder stops', async () => {
    const { clock, desk, told, deaf, write, rowsOf, machine } = made(10)
    deaf.add('f0')
    write(...rowsOf('g'))
    clock.advance(tableNewsMs)
    await machine('f1', false).look()
    clock.advance(attachedNewsMs)
    desk.stop()
    await turn()
    clock.advance(attachedNewsMs)
    assert.deepEqual(told, ['f0', 'f1', 'f0'])
  })

  it('the leader tells all at once that the cluster is small again, while its engine still has machines attached', () => {
    const { clock, told, write, rowsOf } = made(3)
    write(...['f0', 'f1', 'f2'].flatMap((peer) => rowsOf(peer, 'guest')))
    clock.advance(tableNewsMs)
    assert.deepEqual(new Set(told), new Set(['f0', 'f1', 'f2']))
  })

  it('a machine asks when its only holder falls silent, and when that one is back', async () => {
    const { clock, machine } = made(1)
    let asked = 0
    const ask = (): Promise<Reply> => Promise.resolve({ why: `question ${++asked} has no answer` })
    const peers = new FullPeers({ clock, ask, peers: () => ['ant'] })
    const guest = new Guest({ clock, ask, peers, store: machine('f0', false).store, changed: () => undefined }, 'f0')
    const counts: number[] = []
    for (const state of ['alive', 'suspect', 'dead', 'alive'] as const) {
      guest.told({
        leader: 'ant',
        attachment: { holders: ['ant'], machines: [] },
        members: [memberIn('ant', state, 0)],
      })
      await turn()
      counts.push(asked)
    }
    assert.deepEqual(counts, [0, 1, 1, 2])
  })
})
