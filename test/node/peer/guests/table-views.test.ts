// What followers and guests of a large cluster are told of the table, and who hears of which change.
import { strict as assert } from 'node:assert'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { FullPeers } from '../../../../node/peer/guests/full-peers.ts'
import { GuestDesk } from '../../../../node/peer/guests/guest-desk.ts'
import { GuestTable } from '../../../../node/peer/guests/guest-table.ts'
import { Guest } from '../../../../node/peer/guests/guest.ts'
import { attachedNewsMs, tableNewsMs } from '../../../../node/peer/limits.ts'
import { clusterKey, levelKeyOf, levelsPrefix, peerKeyOf, putJson, readPeers, upgradeReportKeyOf } from '../../../../node/peer/records.ts'
import type { Reply } from '../../../../node/peer/writes/asking.ts'
import { memoryStore } from '../../../../node/store/memory.ts'
import { sizeLevel } from '../../../../protocol/message/limits.ts'
import type { Write } from '../../../../protocol/message/transaction.ts'
import { featureLevelKey } from '../../../../protocol/state/rows.ts'
import { AgreedTable } from '../../../support/agreed-table.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

/** One holder with so many followers, of which `f0` and `f1` are attached to it. */
function made(followers: number) {
  const clock = new ManualClock()
  const table = new AgreedTable()
  const told: string[] = []
  const desk = new GuestDesk({
    store: table.store, clock, leader: () => 'ant', commit: (transaction) => table.commit(transaction), barrier: () => Promise.resolve(),
    guests: () => assert.fail('the leader tells nobody but its own'), attached: () => ['f0', 'f1'],
    ask: (to) => {
      told.push(to)
      return Promise.resolve({ frame: new Uint8Array() })
    },
  })
  const rowsOf = (peer: string, role = 'follower') => [putJson(peerKeyOf(peer), { peer, name: peer, role, addresses: [], zone: '' }), putJson(levelKeyOf(peer), sizeLevel)]
  const write = (...writes: readonly Write[]): void => {
    table.write(...writes)
    desk.changed()
  }
  const members = Array.from({ length: followers }, (_, at) => rowsOf(`f${at}`)).flat()
  table.write(putJson(clusterKey, { cluster: 'one', incarnation: 1, createdMs: 0 }), putJson(featureLevelKey, sizeLevel), ...rowsOf('ant', 'peer'), ...members)
  /** A machine, which answers how many bytes a look took. It starts anew each time, with what its store has. */
  const machine = (peer: string, isShort: boolean) => {
    const store = memoryStore({ clock, metrics: noMetrics })
    const look = async (): Promise<number> => {
      let bytes = 0
      await new GuestTable({
        store, clock: { wallMs: () => table.store.appliedTimeMs() }, isShort, changed: () => undefined,
        peers: {
          ask: async (frame, read) => {
            const answer = await desk.answer(peer, frame) ?? assert.fail('no answer')
            bytes += answer.length
            return read(answer)
          },
        },
      }).look()
      return bytes
    }
    return { store, look }
  }
  return { clock, told, write, rowsOf, machine }
}

describe('peer / guests / table of a large cluster', () => {
  it('has every record, but levels only of the holders and of the machine itself', async () => {
    const { store, look } = made(100).machine('f7', false)
    await look()
    assert.equal(readPeers(store).length, 101)
    assert.deepEqual(store.range(levelsPrefix).items.map(({ key }) => key), [levelKeyOf('ant'), levelKeyOf('f7')])
    assert.ok(await look() < 100)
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
    const holders = (): readonly string[] => readPeers(away.store).filter(({ role }) => role === 'peer').map(({ name }) => name)
    await guest.look()
    assert.deepEqual(holders(), ['ant'])
    await guest.look()
    assert.deepEqual(holders(), ['bee'])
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
})
