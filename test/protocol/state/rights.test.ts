// What a witness may have agreed: what its builds write, and nothing by which its key would get further.
import { strict as assert } from 'node:assert'
import { rightsLevel, tunnelLevel } from '../../../protocol/base/levels.ts'
import { encodeTransaction } from '../../../protocol/message/codec.ts'
import type { Condition, Transaction, Write } from '../../../protocol/message/transaction.ts'
import { StateMachine } from '../../../protocol/state/machine.ts'
import { mayPropose, memberIn, type Member } from '../../../protocol/state/rights.ts'

const wit: Member = { peer: 'w', name: 'wit', role: 'witness' }
const bytes = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value))
const put = (key: string, value: unknown): Write => ({ kind: 'put', key, value: bytes(value), terminating: false })
const gone = (key: string): Write => ({ kind: 'delete', key })
const member: Condition = { kind: 'present', key: '/shoal/peers/w', live: false }
const may = (writes: readonly Write[], conditions: readonly Condition[] = [member], leads = false): boolean =>
  mayPropose(wit, () => ({ conditions, writes }), leads)

describe('protocol / state / rights', () => {
  it('a witness says where it is, what it knows and runs, and leaves', () => {
    const record = { ...wit, addresses: ['/ip4/10.0.0.1/tcp/1'], zone: 'b', later: 1 }
    assert.ok(may([put('/shoal/peers/w', record)]))
    assert.ok(may([put('/shoal/peers/w', { ...record, leaving: true })]))
    assert.ok(may([put('/shoal/levels/w', 3)]))
    assert.ok(
      may(
        [put('/shoal/upgrade/peers/w', { build: 'x' })],
        [{ kind: 'version', key: '/shoal/upgrade/wish', version: 4 }, member],
      ),
    )
    assert.ok(
      may([
        gone('/shoal/peers/w'),
        gone('/shoal/allocations/peer-names/wit'),
        gone('/shoal/keys/data/w'),
        gone('/shoal/levels/w'),
        gone('/shoal/upgrade/peers/w'),
        put('/shoal/removed-peers/w', { name: 'wit', removedMs: 1 }),
      ]),
    )
  })

  it('and becomes nobody else, and writes nothing of others, of the cluster or of its users', () => {
    for (const changed of [{ role: 'peer' }, { name: 'ant' }, { peer: 'a' }])
      assert.equal(may([put('/shoal/peers/w', { ...wit, ...changed })]), false)
    const refused = [
      put('/registry/core/secrets/default/a', {}),
      gone('/registry/core/secrets/default/a'),
      put('/shoal/peers/a', { peer: 'a' }),
      gone('/shoal/peers/a'),
      put('/shoal/peers/w2', { ...wit, peer: 'w2' }),
      put('/shoal/removed-peers/a', {}),
      gone('/shoal/removed-peers/w'),
      put('/shoal/removed-peers/w', { lostLog: true, by: 'w2' }),
      put('/shoal/keys/data/w', {}),
      put('/shoal/keys/authority', {}),
      put('/shoal/invitations/i', {}),
      put('/shoal/feature-level', 99),
      put('/shoal/upgrade/wish', {}),
      gone('/shoal/allocations/peer-names/ant'),
      put('/shoal/cluster', {}),
      put('/shoal/peers/w', 'no record'),
    ]
    for (const write of refused)
      for (const leads of [false, true]) assert.equal(may([write], [member], leads), false, write.key)
    assert.equal(may([put('/shoal/levels/w', 3), refused[0] ?? gone('')]), false)
  })

  it('nor learns by a condition what others wrote', () => {
    const conditions: readonly Condition[] = [
      { kind: 'present', key: '/registry/core/secrets/default/a', live: false },
      { kind: 'absent', key: '/shoal/keys/authority' },
      { kind: 'version', key: '/registry/a', version: 1 },
      { kind: 'limit', prefix: '/registry/', limit: 9 },
      { kind: 'limit', prefix: '', limit: 9 },
    ]
    for (const condition of conditions) assert.equal(may([put('/shoal/levels/w', 3)], [condition]), false)
    assert.equal(may([], [member]), false)
  })

  it('gives works to peers while it leads, one epoch after the other', () => {
    const first = put('/shoal/assignments/scheduler', { work: 'scheduler', peer: 'a', epoch: 1 })
    const next = put('/shoal/assignments/scheduler', { work: 'scheduler', peer: 'a', epoch: 6 })
    const unheld: Condition = { kind: 'absent', key: '/shoal/assignments/scheduler' }
    const held: Condition = { kind: 'assignment', work: 'scheduler', epoch: 5 }
    assert.ok(may([first], [unheld], true))
    assert.ok(may([next], [held], true))
    assert.equal(may([next], [held], false), false)
    assert.equal(may([next], [unheld], true), false)
    assert.equal(may([first], [{ kind: 'assignment', work: 'controllers', epoch: 0 }], true), false)
    assert.equal(may([gone('/shoal/assignments/scheduler')], [held], true), false)
  })

  it('a full peer may do everything, and nobody reads why', () => {
    assert.ok(
      mayPropose(
        { ...wit, role: 'peer' },
        () => {
          throw new Error('read')
        },
        false,
      ),
    )
    assert.deepEqual(memberIn(bytes({ ...wit, zone: '' })), wit)
    assert.equal(memberIn(bytes([])), undefined)
    assert.equal(memberIn(new Uint8Array([1])), undefined)
  })

  it('every state comes to the same: from the agreed level on nothing else is applied', () => {
    const machine = new StateMachine()
    let counter = 0
    const run = (peer: string, ...writes: readonly Write[]): string | undefined => {
      const transaction: Transaction = { conditions: [], writes }
      const body = {
        kind: 'command',
        proposal: { peer, counter: ++counter },
        command: encodeTransaction(transaction),
      } as const
      return machine.apply({ term: 1, index: machine.index + 1, timeMs: 0, body }).command?.result.kind
    }
    assert.equal(
      run('a', put('/shoal/peers/a', { peer: 'a', name: 'ant', role: 'peer' }), put('/shoal/peers/w', wit)),
      'applied',
    )
    assert.equal(run('w', put('/registry/a', {})), 'applied')
    assert.equal(run('a', put('/shoal/feature-level', rightsLevel)), 'applied')
    assert.equal(run('w', put('/registry/a', {})), 'refused')
    assert.equal(run('w', put('/shoal/levels/w', 3)), 'applied')
    assert.equal(run('a', put('/registry/a', {})), 'applied')
    // Its place in the tunnel decides whose packets it gets.
    const tunnel = { address: '10.248.0.2', key: 'own' }
    assert.equal(
      run('a', put('/shoal/feature-level', tunnelLevel), put('/shoal/peers/w', { ...wit, tunnel })),
      'applied',
    )
    for (const other of [
      undefined,
      { ...tunnel, address: '10.248.0.1' },
      { ...tunnel, key: 'theirs' },
      { ...tunnel, stage: 'beside' },
    ]) {
      assert.equal(run('w', put('/shoal/peers/w', { ...wit, tunnel: other })), 'refused')
    }
    assert.equal(run('w', put('/shoal/peers/w', { ...wit, tunnel, endpoints: ['/ip4/192.0.2.1/tcp/7447'] })), 'applied')
  })
})
