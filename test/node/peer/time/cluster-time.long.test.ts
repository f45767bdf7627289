// Real peers whose machines' clocks are wrong: what time they go by, what their entries and certificates say, and how
// all comes right.
import assert from 'node:assert/strict'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createPrivateKeyPem, createTokenKey, isAuthorityDue } from '../../../../node/identity/ca.ts'
import { createCsr, validity } from '../../../../node/identity/certificates.ts'
import { Rotation } from '../../../../node/peer/keys/rotation.ts'
import { putJson, readPeers } from '../../../../node/peer/records.ts'
import { patienceMs } from '../../../../protocol/time/limits.ts'
import { datedAuthority } from '../../../support/identity/dated-authority.ts'
import { eventually } from '../../../support/eventually.ts'
import { TestCluster, type TestPeer } from '../../../support/peer/peers.ts'

const day = 86_400_000
const daysOff = (timeMs: number): number => Math.round((timeMs - Date.now()) / day) + 0

describe('peer / time', function () {
  this.timeout(120_000)
  const cluster = new TestCluster()
  const names = ['ant', 'bee', 'owl', 'gnu']
  const all = (): readonly TestPeer[] => names.map((name) => cluster.get(name))
  const holders = (): readonly TestPeer[] => all().filter(({ name }) => name !== 'gnu')
  const write = async (): Promise<unknown> => (
    await cluster.leader(),
    cluster
      .get('ant')
      .peer.commit({ conditions: [], writes: [putJson('/registry/core/configmaps/default/tick', {})] }, 20_000)
  )
  const allAt = (days: number): Promise<unknown> =>
    eventually(
      `all go by a time ${days} days ahead`,
      () => all().every(({ peer }) => daysOff(peer.time.clock.wallMs()) === days),
      60_000,
    )
  const certificatesEndIn = (days: number): Promise<unknown> =>
    eventually(
      `all certificates end in ${days} days`,
      () => all().every(({ peer }) => daysOff(validity(peer.identity.serving.certificate).toMs) === days),
      60_000,
    )

  after(() => cluster.end())

  it('machines in 1970 and 100 days ahead join, go by the right time, and are named', async () => {
    cluster.setClock('bee', -Date.now())
    cluster.setClock('gnu', 100 * day)
    await cluster.init('ant')
    await cluster.join('bee', 'ant')
    await cluster.join('owl', 'ant', 'witness')
    await cluster.join('gnu', 'ant', 'guest')
    await allAt(0)
    const wrongAt = ({ peer }: TestPeer): readonly string[] =>
      peer
        .peers()
        .filter((record) => peer.time.wrongClocks().has(record.peer))
        .map(({ name }) => name)
    await eventually('both are named', () => wrongAt(cluster.get('gnu')).join() === 'bee,gnu', 30_000)
    const { findings } = await cluster.get('bee').peer.survivors.examine()
    assert.match(
      findings.map(({ text }) => text).join('\n'),
      /clock of bee is \d+ years behind the cluster's time[^]*clock of gnu is 100 days ahead/,
    )
  })

  it("a leader's clock that jumps stamps no entry and no certificate", async () => {
    cluster.setClock('bee', 0)
    const { name, peer, store } = await cluster.leader()
    cluster.setClock(name, 100 * day)
    peer.time.tick()
    await write()
    assert.equal(daysOff(store.appliedTimeMs()), 0)
    assert.equal(daysOff(validity(await peer.signing.administrator(await createCsr(createPrivateKeyPem()))).toMs), 365)
  })

  it('after all were 100 days ahead the agreed time comes back everywhere, and certificates are renewed', async () => {
    for (const name of names) cluster.setClock(name, 100 * day)
    await allAt(100)
    await certificatesEndIn(190)
    await cluster.join('hen', 'ant', 'guest')
    await eventually(
      'the guest has a table from the future',
      () => daysOff(cluster.get('gnu').store.appliedTimeMs()) === 100,
      30_000,
    )
    assert.equal(
      validity(cluster.get('ant').peer.identity.serving.certificate).fromMs,
      0,
      'kubectl goes on believing it',
    )
    for (const name of names) cluster.setClock(name, 0)
    await allAt(0)
    await eventually(
      'the agreed time is back',
      () => all().every(({ store }) => daysOff(store.appliedTimeMs()) === 0),
      30_000,
    )
    await certificatesEndIn(90)
    assert.equal(readPeers(cluster.get('gnu').store).length, 5)
    await eventually(
      'equal states',
      () =>
        new Set(
          holders()
            .filter(({ name }) => name !== 'owl')
            .map(({ store }) => store.hash()),
        ).size === 1,
    )
  })

  it('an authority that is not valid yet, or ends soon, is replaced, but not for a clock that is wrong for a moment', async () => {
    assert.equal(isAuthorityDue(cluster.get('ant').peer.identity.authority, Date.now() + 200 * 365 * day), false)
    assert.equal(isAuthorityDue((await datedAuthority(Date.now() - 7 * 365 * day)).certificate, Date.now()), false)
    assert.equal(isAuthorityDue((await datedAuthority(Date.now() - 9 * 365 * day)).certificate, Date.now()), true)
    const single = new TestCluster()
    try {
      const { peer, store } = await single.init('fox')
      await single.leader()
      await peer.keys.replace(Date.now(), {
        authority: await datedAuthority(Date.now() + 100 * day),
        token: createTokenKey(),
      })
      const now = { bootMs: 0, wallMs: Date.now() }
      const clock = {
        bootMs: () => now.bootMs,
        wallMs: () => now.wallMs,
        after: peer.time.clock.after.bind(peer.time.clock),
      }
      const rotation = new Rotation(
        { store, clock, logger: silentLogger, keys: peer.keys, commit: peer.commit.bind(peer) },
        peer.peerId,
        peer.identity.file.cluster,
      )
      const isWishedAfter = async (passedMs: number, aheadMs: number): Promise<boolean> => {
        now.bootMs += passedMs
        now.wallMs = Date.now() + aheadMs
        await rotation.tick(peer.peerId)
        return rotation.record() !== undefined
      }
      assert.equal(await isWishedAfter(0, 0), false, 'the clock may be about to be set')
      assert.equal(await isWishedAfter(patienceMs, 200 * day), false, 'it was set')
      assert.equal(await isWishedAfter(patienceMs, 0), false)
      assert.equal(await isWishedAfter(patienceMs, 0), true)
      await eventually(
        'another authority',
        () => !isAuthorityDue(peer.keys.authorityCertificate() ?? '', Date.now()),
        30_000,
      )
    } finally {
      await single.end()
    }
  })
})
