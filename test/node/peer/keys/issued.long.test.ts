// Certificates of people outlive a rotation of the keys, unless a removed machine had them made; what somebody signs
// himself with a copy of the old authority's key does not.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { createAuthority, createPrivateKeyPem } from '../../../../node/identity/ca.ts'
import { createCsr, issueClient } from '../../../../node/identity/certificates.ts'
import {
  issuedPrefix,
  issuedTransaction,
  judgeOfPeople,
  readHeld,
  readIssued,
} from '../../../../node/peer/keys/issued.ts'
import { expiredAtOnce, issuedMost, rotationOverlapMs } from '../../../../node/peer/limits.ts'
import { lostPrefix, putJson, removedKeyOf } from '../../../../node/peer/records.ts'
import { removePeer } from '../../../../node/peer/joining/removal.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { AgreedTable } from '../../../support/peer/agreed-table.ts'
import { eventually } from '../../../support/eventually.ts'
import { TestCluster, type TestPeer } from '../../../support/peer/peers.ts'

describe('peer / certificates of people', function () {
  this.timeout(60_000)

  it('hold after two rotations, but for those of a removed machine and those that nobody noted', async () => {
    const cluster = new TestCluster()
    try {
      await cluster.init('ant')
      await cluster.join('bee', 'ant')
      await cluster.join('cat', 'ant')
      const [ant, bee, cat] = ['ant', 'bee', 'cat'].map((name) => cluster.get(name)) as [TestPeer, TestPeer, TestPeer]
      await eventually(
        'three voters',
        () => ant.peer.status()?.configuration.voters.length === 3 && ant.peer.keys.signers().length === 3,
      )
      await eventually('levels are agreed', () => ant.peer.keys.notesIssued())
      const csr = await createCsr(createPrivateKeyPem())
      const thief = ant.peer.keys.authority()
      ok(thief !== undefined)
      const all = {
        kept: await bee.peer.signing.administrator(csr),
        lost: await cat.peer.signing.administrator(csr),
        forged: await issueClient(thief, 'shoal-admin', csr, Date.now()),
      }
      deepEqual(
        readIssued(ant.store)
          .map(({ user, askedBy }) => [user, askedBy])
          .sort(),
        [bee, cat].map(({ peer }) => ['shoal-admin', peer.peerId]).sort(),
      )

      const judge = judgeOfPeople(ant.store, () => ant.peer.keys.formerAuthorities())
      const judged = (): readonly (string | undefined)[] =>
        Object.values(all).map((pem) => {
          const x509 = new X509Certificate(pem)
          return judge({ x509, alternativeNames: x509.subjectAltName })
        })
      deepEqual(judged(), [undefined, undefined, undefined])
      const clock = systemClock()
      await removePeer(
        {
          store: ant.store,
          clock,
          commit: ant.peer.agreed.commit.bind(ant.peer.agreed),
          voters: () => ant.peer.voters(),
        },
        'cat',
        { newKeys: true },
      )
      match(judged()[1] ?? '', /by a machine that was removed/)

      for (const turn of [1, 2]) {
        const authority = turn === 1 ? thief.certificate : ant.peer.keys.authorityCertificate()
        // The first comes by itself: who was removed has the keys.
        if (turn > 1) await ant.peer.rotation.wish()
        await eventually(
          'new keys',
          () =>
            ant.peer.keys.authorityCertificate() !== authority &&
            bee.peer.keys.authorityCertificate() === ant.peer.keys.authorityCertificate(),
        )
        match(judged()[2] ?? '', /signed by keys that were replaced/, 'at once')
        await ant.peer.rotation.secretsDone()
        cluster.passTime(rotationOverlapMs)
        await eventually('the end', () => ant.peer.rotation.record()?.endedMs !== undefined)
        const [kept, lost, forged] = judged()
        equal(kept, undefined, `rotation ${turn}`)
        match(lost ?? '', /removed/)
        match(forged ?? '', /signed by keys that were replaced/)
      }
    } finally {
      await cluster.end()
    }
  })

  it('another rotation follows one during which a machine was lost', async () => {
    const cluster = new TestCluster()
    try {
      const { peer } = await cluster.init('ant')
      await eventually('the level', () => peer.keys.notesIssued() && peer.agreed.quorum())
      await eventually('a rotation', () =>
        peer.rotation.wish().then(
          () => peer.rotation.record()?.begunMs !== undefined,
          () => false,
        ),
      )
      const begunMs = peer.rotation.record()?.begunMs
      await peer.rotation.wish()
      equal(peer.rotation.record()?.againMs, undefined)
      await peer.commit({ conditions: [], writes: [putJson(`${lostPrefix}bee`, 1)] }, 5_000)
      await eventually('a second wish', () => peer.rotation.record()?.againMs !== undefined)
      await peer.rotation.secretsDone()
      cluster.passTime(rotationOverlapMs)
      await eventually('the next', () => (peer.rotation.record()?.begunMs ?? 0) > (begunMs ?? Infinity))
      equal(peer.rotation.record()?.againMs, undefined)
    } finally {
      await cluster.end()
    }
  })
})

describe('peer / certificates of people / rules', () => {
  /** One that this peer had signed by an authority that was replaced since, or is not. */
  const signed = async (table: AgreedTable, by: string, isFormer = true): Promise<() => string | undefined> => {
    const issuer = await createAuthority('test', Date.now())
    const x509 = new X509Certificate(
      await issueClient(issuer, 'ann', await createCsr(createPrivateKeyPem()), Date.now(), by),
    )
    table.write(...issuedTransaction(table.store, x509.toString(), issuer.certificate, by, Date.now()).writes)
    const judge = judgeOfPeople(table.store, () => (isFormer ? issuer.certificate : ''))
    return () => judge({ x509, alternativeNames: x509.subjectAltName })
  }

  it('a machine that joined anew and was lost then had signed under both its ids', async () => {
    const table = new AgreedTable()
    const judged = await signed(table, 'old', false)
    table.write(putJson(removedKeyOf('old'), { name: 'bee', removedMs: 1, lostLog: true, by: 'new' }))
    equal(judged(), undefined)
    equal(readHeld(table.store).length, 1)
    table.write(putJson(removedKeyOf('new'), { name: 'bee', removedMs: 2, lost: true }))
    match(judged() ?? '', /by a machine that was removed/)
    deepEqual(readHeld(table.store), [])
  })

  it('what a full peer had signed that is a guest now ends with the next rotation', async () => {
    const table = new AgreedTable()
    table.member('bee', 'peer', '192.0.2.2')
    const [present, former] = [await signed(table, 'bee', false), await signed(table, 'bee')]
    deepEqual([present(), former()], [undefined, undefined])
    table.member('bee', 'guest', '192.0.2.2')
    equal(present(), undefined)
    match(former() ?? '', /signed by keys that were replaced/)
  })

  it('thousands of notes that expire together do not keep the next one from being noted', async () => {
    const table = new AgreedTable()
    const note = { user: 'ann', expiresMs: 1, askedBy: 'bee', authority: '' }
    for (let part = 0; part < 5; part++)
      table.write(...Array.from({ length: 1_000 }, (_, i) => putJson(`${issuedPrefix}${part}-${i}`, note)))
    await signed(table, 'bee')
    equal(readIssued(table.store).length, 5_001 - expiredAtOnce)
  })

  it('are no more than a few thousand: those that end first are forgotten', async () => {
    const table = new AgreedTable()
    const note = (end: number): object => ({
      user: 'ann',
      expiresMs: Date.now() + end * 86_400_000,
      askedBy: 'bee',
      authority: '',
    })
    for (let part = 0; part < 10; part++)
      table.write(...Array.from({ length: 1_000 }, (_, i) => putJson(`${issuedPrefix}${part}-${i}`, note(1 + part))))
    await signed(table, 'bee')
    equal(readIssued(table.store).length, issuedMost)
    equal(table.store.get(`${issuedPrefix}9-999`) === undefined, false)
    equal(table.store.count(`${issuedPrefix}0-`), 999)
  })
})
