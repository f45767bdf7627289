// Who may become a guest or a full peer, and what of the agreed table changes with it: role and data key in one step,
// or nothing.
import { deepStrictEqual, equal, ok, rejects } from 'node:assert/strict'
import { guestsNotYet, lastTrustedPeer, noAgreement, peerUnknown, trustFixed } from '../../../../node/peer/errors.ts'
import { changeTrust, type TrustDeps } from '../../../../node/peer/joining/trust-change.ts'
import { dataKeyKeyOf, parseObject, peerKeyOf, putJson, readPeers } from '../../../../node/peer/records.ts'
import { withOwnRevision } from '../../../../node/peer/writes/own-revision.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { guestLevel } from '../../../../protocol/base/levels.ts'
import type { Transaction } from '../../../../protocol/message/transaction.ts'
import { featureLevelKey } from '../../../../protocol/state/rows.ts'
import { AgreedTable } from '../../../support/peer/agreed-table.ts'

describe('peer / joining / trust', () => {
  let table: AgreedTable
  let voters: readonly string[]
  const deps = (more: Partial<TrustDeps> = {}): TrustDeps => ({
    store: table.store,
    clock: systemClock(),
    commit: (transaction) => table.commit(transaction),
    voters: () => voters,
    keys: { dataKeyFor: (peer) => putJson(dataKeyKeyOf(peer), { box: 'sealed' }) },
    ...more,
  })
  const roles = (): readonly string[] =>
    readPeers(table.store).map(({ name, role, leaving }) => `${name} ${role}${leaving === true ? ' leaving' : ''}`)
  const keys = (): readonly string[] =>
    ['ant', 'bee', 'gnu'].filter((name) => table.store.get(dataKeyKeyOf(name)) !== undefined)

  beforeEach(() => {
    table = new AgreedTable()
    voters = ['ant']
    table.member('ant', 'peer', '192.0.2.1')
    table.member('bee', 'peer', '192.0.2.2')
    table.member('gnu', 'guest', '192.0.2.3')
    table.member('wit', 'witness', '192.0.2.4')
    table.write(
      putJson(featureLevelKey, guestLevel),
      ...['ant', 'bee'].map((name) => putJson(dataKeyKeyOf(name), { box: 'sealed' })),
    )
  })

  it('a guest that is trusted gets the data key with its role, and what else its record says stays', async () => {
    const record = parseObject(table.store.get(peerKeyOf('gnu'))?.value)
    table.write(putJson(peerKeyOf('gnu'), { ...record, later: 1 }))
    const index = table.store.appliedIndex()
    await changeTrust(deps(), 'gnu', true)
    equal(table.store.appliedIndex(), index + 1)
    deepStrictEqual(parseObject(table.store.get(peerKeyOf('gnu'))?.value), { ...record, role: 'peer', later: 1 })
    deepStrictEqual(keys(), ['ant', 'bee', 'gnu'])
  })

  it('so does what is written into its record at the same time', async () => {
    const key = peerKeyOf('gnu')
    const record = parseObject(table.store.get(key)?.value)
    const between = [putJson(key, { ...record, zone: 'attic' })]
    const commit: TrustDeps['commit'] = async (transaction) => {
      if (between.length > 0) await table.commit(withOwnRevision({ conditions: [], writes: between.splice(0) }))
      return table.commit(transaction)
    }
    await changeTrust(deps({ commit }), 'gnu', true)
    deepStrictEqual(parseObject(table.store.get(key)?.value), { ...record, role: 'peer', zone: 'attic' })
  })

  it('a peer that becomes a guest has others vote in its place first, and its key goes', async () => {
    voters = ['bee']
    await changeTrust(
      deps({
        voters: () => {
          if (roles().includes('bee peer leaving')) voters = ['ant']
          return voters
        },
      }),
      'bee',
      false,
    )
    deepStrictEqual(roles(), ['ant peer', 'bee guest', 'gnu guest', 'wit witness'])
    deepStrictEqual(keys(), ['ant'])
  })

  it('the last that holds the state stays, also of two at once, and votes on', async () => {
    await changeTrust(deps(), 'bee', false)
    await rejects(changeTrust(deps(), 'ant', false), lastTrustedPeer.is)
    await changeTrust(deps(), 'bee', true)
    voters = []
    const both = await Promise.allSettled(
      ['ant', 'bee'].map((name) =>
        changeTrust(
          deps({
            commit: async (transaction) => {
              await Promise.resolve()
              return table.commit(transaction)
            },
          }),
          name,
          false,
        ),
      ),
    )
    deepStrictEqual(both.map(({ status }) => status).sort(), ['fulfilled', 'rejected'])
    ok(both.every((result) => result.status === 'fulfilled' || lastTrustedPeer.is(result.reason)))
    equal(roles().filter((line) => /(ant|bee) peer$/.test(line)).length, 1)
  })

  it('ends when the machine is removed meanwhile, and goes on when only the other one is that would have held the state', async () => {
    const without = (name: string): TrustDeps =>
      deps({
        commit: (transaction) => {
          table.write({ kind: 'delete', key: peerKeyOf(name) }, { kind: 'delete', key: dataKeyKeyOf(name) })
          return table.commit(transaction)
        },
      })
    await rejects(changeTrust(without('gnu'), 'gnu', true), peerUnknown.is)
    table.member('cat', 'peer', '192.0.2.6')
    table.write(putJson(dataKeyKeyOf('cat'), {}))
    await changeTrust(without('ant'), 'bee', false)
    deepStrictEqual(roles(), ['bee guest', 'cat peer', 'wit witness'])
  })

  it('nothing is undone of a change of which nobody knows whether it was agreed', async () => {
    let late: Transaction | undefined
    const commit: TrustDeps['commit'] = async (transaction) => {
      // Agreed after the answer was given up, but before anything that is written then.
      if (late !== undefined) void table.commit(late)
      late = transaction.writes.some(({ kind, key }) => kind === 'delete' && key === dataKeyKeyOf('bee'))
        ? transaction
        : undefined
      return late === undefined ? table.commit(transaction) : Promise.reject(noAgreement.make({ reason: 'maybe' }))
    }
    await rejects(changeTrust(deps({ commit }), 'bee', false), noAgreement.is)
    await commit({ conditions: [], writes: [] }, 0)
    deepStrictEqual([roles()[1], keys()], ['bee guest', ['ant']])
  })

  it('says why not', async () => {
    const index = table.store.appliedIndex()
    await rejects(changeTrust(deps(), 'nobody', true), peerUnknown.is)
    await rejects(changeTrust(deps(), 'wit', true), trustFixed.is)
    await rejects(changeTrust(deps({ keys: { dataKeyFor: () => undefined } }), 'gnu', true), noAgreement.is)
    await changeTrust(deps(), 'gnu', false)
    equal(table.store.appliedIndex(), index, 'nothing was written')
    table.member('shoal', 'peer', '192.0.2.5')
    await rejects(changeTrust(deps(), 'shoal', false), trustFixed.is)
    table.write(putJson(featureLevelKey, guestLevel - 1))
    await rejects(changeTrust(deps(), 'bee', false), guestsNotYet.is)
    deepStrictEqual(roles(), ['ant peer', 'bee peer', 'gnu guest', 'shoal peer', 'wit witness'])
  })
})
