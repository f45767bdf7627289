// What is agreed of a machine that others remove: that its keys are to be replaced goes with it, and whoever took the
// machine cannot have it leave to keep them.
import { deepStrictEqual, equal, rejects } from 'node:assert/strict'
import { peerUnknown } from '../../../../node/peer/errors.ts'
import { noteLeaving, type RemovalDeps, removePeer, removeSelf } from '../../../../node/peer/joining/removal.ts'
import { lostPrefix, parseObject, peerKeyOf, putJson, removedKeyOf } from '../../../../node/peer/records.ts'
import { withOwnRevision } from '../../../../node/peer/writes/own-revision.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { AgreedTable } from '../../../support/peer/agreed-table.ts'

describe('peer / joining / removal', () => {
  let table: AgreedTable
  let deps: RemovalDeps
  const lost = (): readonly string[] =>
    table.store.range(lostPrefix).items.map(({ key }) => key.slice(lostPrefix.length))

  beforeEach(() => {
    table = new AgreedTable()
    deps = {
      store: table.store,
      clock: systemClock(),
      commit: (transaction) => table.commit(transaction),
      voters: () => ['ant'],
    }
    for (const name of ['ant', 'bee']) table.member(name, 'peer', '192.0.2.1')
    table.member('gnu', 'guest', '192.0.2.3')
  })

  it('notes in one transaction that somebody may have the keys of a full peer; a guest has none', async () => {
    const index = table.store.appliedIndex()
    equal(await removePeer(deps, 'bee', { newKeys: true }), true)
    equal(table.store.appliedIndex(), index + 1, 'a crash between two would leave the keys as they are')
    equal(await removePeer(deps, 'gnu', { newKeys: true }), false)
    deepStrictEqual(lost(), ['bee'])
  })

  it('a machine that has left can still be named as lost, once', async () => {
    equal(await removePeer(deps, 'bee'), false)
    deepStrictEqual(lost(), [])
    await rejects(removePeer(deps, 'bee'), peerUnknown.is)
    equal(await removePeer(deps, 'bee', { newKeys: true }), true)
    deepStrictEqual([lost(), parseObject(table.store.get(removedKeyOf('bee'))?.value)?.['lost']], [['bee'], true])
    await rejects(removePeer(deps, 'bee', { newKeys: true }), peerUnknown.is)
  })

  it('of the peer itself is over when another one says so, since nobody answers it any more', async () => {
    await rejects(
      removeSelf({ ...deps, commit: () => Promise.reject(new Error('no majority')) }, 'bee', () => false),
      /no majority/,
    )
    const { promise: answer, reject } = Promise.withResolvers<never>()
    let isRemoved = false
    const removal = removeSelf(
      { ...deps, commit: (transaction) => table.commit(transaction).then(() => answer) },
      'bee',
      () => isRemoved,
    )
    setTimeout(() => {
      isRemoved = true
    }, 60)
    await removal
    reject(new Error('no answer in time'))
    await removeSelf(deps, 'gnu', () => false)
    await rejects(
      removeSelf(deps, 'gnu', () => false),
      peerUnknown.is,
    )
  })

  it('that a peer leaves undoes no write of its record that comes in between, and brings no removed one back', async () => {
    const key = peerKeyOf('bee')
    const record = () => parseObject(table.store.get(key)?.value)
    const between = [putJson(key, { ...record(), zone: 'attic' })]
    const commit: RemovalDeps['commit'] = async (transaction) => {
      if (between.length > 0) await table.commit(withOwnRevision({ conditions: [], writes: between.splice(0) }))
      return table.commit(transaction)
    }
    await noteLeaving({ ...deps, commit }, 'bee', true)
    deepStrictEqual([record()?.['zone'], record()?.['leaving']], ['attic', true])
    await removePeer(deps, 'bee')
    await noteLeaving(deps, 'bee', false)
    equal(record(), undefined)
  })

  it('is a loss also where the keys stay until a person replaces them', async () => {
    await removePeer(deps, 'gnu')
    for (const name of ['bee', 'gnu']) {
      equal(await removePeer(deps, name, { newKeys: false }), false)
      equal(parseObject(table.store.get(removedKeyOf(name))?.value)?.['lost'], true)
    }
    deepStrictEqual(lost(), [])
  })
})
