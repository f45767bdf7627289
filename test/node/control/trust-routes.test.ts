// Invitations of guests and changes of trust through the control socket's routes, on real peers.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import type { ControlRoutes } from '../../../node/control/control-server.ts'
import { trustRoutes } from '../../../node/control/trust-routes.ts'
import { noAgreement, peerUnknown } from '../../../node/peer/errors.ts'
import { readPeers } from '../../../node/peer/records.ts'
import { agreedLevel } from '../../../node/peer/writes/feature-levels.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { guestLevel } from '../../../protocol/base/levels.ts'
import type { Transaction } from '../../../protocol/message/transaction.ts'
import { ask } from '../../support/cli/control-call.ts'
import { eventually } from '../../support/eventually.ts'
import { TestCluster, type TestPeer } from '../../support/peer/peers.ts'

describe('control / trust routes', () => {
  const cluster = new TestCluster()
  let ant: TestPeer
  let routes: ControlRoutes
  before(async () => {
    ant = await cluster.init('ant')
    const { store, peer } = ant
    routes = trustRoutes({
      peer,
      manage: {
        store,
        clock: systemClock(),
        commit: peer.agreed.commit.bind(peer.agreed),
        voters: () => peer.voters(),
      },
    })
    await cluster.leader()
  })
  after(() => cluster.end())

  it('a cluster invites guests from its first moment', async () => {
    const { invitation } = (await ask(routes, 'POST /tokens', { body: { role: 'guest' } })) as {
      readonly invitation: string
    }
    match(invitation, /^shoal/)
    deepEqual(
      ((await ask(routes, 'GET /tokens')) as readonly { readonly role: string }[]).map(({ role }) => role),
      ['guest'],
    )
  })

  it('a machine is trusted or not, as somebody says, and stays what it is if nobody does', async () => {
    await cluster.join('bee', 'ant')
    const change = (name: string, body: object): Promise<unknown> =>
      ask(routes, 'PUT /peers/*', { argument: name, body })
    const role = (): string | undefined => ant.peer.peers().find(({ name }) => name === 'bee')?.role
    await rejects(change('bee', {}), RangeError)
    await rejects(change('cat', { trusted: false }), peerUnknown.is)
    const roles = [role()]
    for (const trusted of [false, true]) {
      await change('bee', { trusted })
      roles.push(role())
    }
    deepEqual(roles, ['peer', 'guest', 'peer'])
  })

  it('a peer that cannot ask the others does not say that a machine is a guest already', async () => {
    const revoke = (): Promise<unknown> => ask(routes, 'PUT /peers/*', { argument: 'bee', body: { trusted: false } })
    await revoke()
    await revoke()
    await cluster.kill('ant')
    await rejects(revoke(), noAgreement.is)
  })
})

describe('control / trust routes / a peer makes itself a guest and gets no answer', function () {
  this.timeout(60_000)
  const cluster = new TestCluster()
  before(async () => {
    const { store } = await cluster.init('ant')
    await cluster.join('bee', 'ant')
    await eventually('guests are known', () => agreedLevel(store) >= guestLevel, 20_000)
    // A change of trust holds only for the record that it has read, and a new peer writes its addresses there.
    const hasAddresses = () => readPeers(store).some(({ name, addresses }) => name === 'bee' && addresses.length > 0)
    await eventually('bee has written its record', hasAddresses, 20_000)
  })
  after(() => cluster.end())

  function revoke(meanwhile: (transaction: Transaction) => unknown) {
    const { store, peer } = cluster.get('bee')
    const commit = async (transaction: Transaction) => {
      await meanwhile(transaction)
      throw noAgreement.make({ reason: 'maybe' })
    }
    return ask(
      trustRoutes({ peer, manage: { store, clock: systemClock(), commit, voters: () => peer.voters() } }),
      'PUT /peers/*',
      { argument: 'bee', body: { trusted: false } },
    )
  }

  it('fails if nobody confirms the change', () =>
    rejects(
      revoke(() => undefined),
      noAgreement.is,
    ))

  it('succeeds if it is told its new role', async () => {
    await revoke(async (transaction) => {
      const result = await cluster.get('ant').peer.commit(transaction, 10_000)
      equal(result.kind, 'applied')
      await eventually('bee starts again', () => cluster.restarts.length > 0, 20_000)
      await Promise.all(cluster.restarts)
    })
    equal(cluster.get('bee').peer.identity.file.role, 'guest')
  })
})
