// The certificate of a machine counts while the agreed table names the machine, and what is open ends with it: over
// HTTPS, as a thief asks.
import { deepEqual, equal, match } from 'node:assert/strict'
import { request } from 'node:https'
import { isMember, RemovalWatch } from '../../../node/peer/removal-watch.ts'
import { createPrivateKeyPem } from '../../../node/identity/ca.ts'
import type { KeyedCertificate } from '../../../node/identity/ca.ts'
import { createCsr, issueCertificate, nodeClientRequest, servingRequest } from '../../../node/identity/certificates.ts'
import type { CertificateRequest } from '../../../node/identity/certificates.ts'
import { peerKeyOf, putJson } from '../../../node/peer/records.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'

describe('peer / removal watch', () => {
  let fixture: ApiFixture
  let watch: RemovalWatch

  before(async () => {
    fixture = await ApiFixture.start()
    const { store } = fixture.agreed
    fixture.isMember = (certificate) => isMember(store, certificate)
    watch = new RemovalWatch({ store, removed: (isChanged) => fixture.server.dropStrangers(isChanged) })
    await watch.start()
  })

  after(async () => {
    await watch.stop()
    await fixture.stop()
  })

  const join = (name: string, peer: string, role = 'peer'): Promise<unknown> =>
    fixture.agreed.commit({ conditions: [], writes: [putJson(peerKeyOf(peer), { peer, name, role })] })
  const remove = (peer: string): Promise<unknown> =>
    fixture.agreed.commit({ conditions: [], writes: [{ kind: 'delete', key: peerKeyOf(peer) }] })
  const issue = async (wanted: (csr: string) => CertificateRequest): Promise<KeyedCertificate> => {
    const privateKey = createPrivateKeyPem()
    return {
      certificate: await issueCertificate(fixture.authority, wanted(await createCsr(privateKey)), Date.now()),
      privateKey,
    }
  }
  const machine = (name: string, peer: string): Promise<KeyedCertificate> =>
    issue((csr) => nodeClientRequest(name, peer, csr))

  const ask = async (as: KeyedCertificate): Promise<readonly [number, string]> => {
    const { status, text } = await fixture.http('GET', '/api/v1/services', { as })
    return [status, JSON.parse(text).message]
  }
  const refused = (name: string): readonly [number, string] => [
    401,
    `the certificate of system:node:${name} is of no machine that belongs to the cluster now`,
  ]

  it('a certificate counts for its own machine, while that is a peer or a guest', async () => {
    const [first, second] = [await machine('ant', 'first'), await machine('ant', 'second')]
    deepEqual(await ask(first), refused('ant'))
    await join('ant', 'first')
    deepEqual([await ask(first), await ask(second)], [[200, undefined], refused('ant')])
    await remove('first')
    deepEqual(await ask(first), refused('ant'))
    // The name is given anew.
    await join('ant', 'second')
    deepEqual([await ask(first), await ask(second)], [refused('ant'), [200, undefined]])
    const serving = await issue((csr) => servingRequest('ant', [], csr))
    deepEqual(await ask(serving), refused('ant'))
    await join('fox', 'seventh', 'guest')
    deepEqual(await ask(await machine('fox', 'seventh')), [200, undefined])
    await join('owl', 'third', 'witness')
    deepEqual(await ask(await machine('owl', 'third')), refused('owl'))
    // Whom it knows under another name, it does not know.
    deepEqual(await ask(await machine('bee', 'second')), refused('bee'))
  })

  it('users are not looked up in the table of machines', async () => {
    equal((await fixture.http('GET', '/api/v1/services')).status, 200)
    match(
      (await fixture.http('GET', '/api/v1/services', { as: await fixture.user('jane', ['dev']) })).text,
      /User \\"jane\\" cannot list/,
    )
  })

  it('a machine that has just joined through another peer is no stranger', async () => {
    const newcomer = await machine('cat', 'fourth')
    const barrier = fixture.agreed.barrier.bind(fixture.agreed)
    fixture.agreed.barrier = async () => {
      await join('cat', 'fourth')
      return barrier()
    }
    deepEqual(await ask(newcomer), [200, undefined])
    fixture.agreed.barrier = barrier
  })

  const open = async (
    as: KeyedCertificate,
  ): Promise<{ readonly ended: Promise<string>; readonly close: () => void }> => {
    const sent = request({
      host: '127.0.0.1',
      port: fixture.server.port,
      path: '/api/v1/services?watch=true',
      ca: fixture.authority.certificate,
      cert: as.certificate,
      key: as.privateKey,
      agent: false,
    })
    const ended = new Promise<string>((resolve) => {
      sent.on('response', (answer) =>
        answer
          .on('error', () => undefined)
          .on('close', () => resolve('ended'))
          .resume(),
      )
    })
    await new Promise((resolve) => sent.on('response', resolve).end())
    return { ended, close: () => sent.destroy() }
  }

  const changes: readonly (readonly [string, () => Promise<unknown>])[] = [
    ['was removed', () => remove('fifth')],
    ['is trusted no more', () => join('dog', 'fifth', 'guest')],
    ['is trusted from now on', () => join('dog', 'fifth')],
  ]
  for (const [what, change] of changes) {
    it(`what a machine has open that ${what} ends at once, and only that`, async () => {
      await join('dog', 'fifth', what === 'is trusted from now on' ? 'guest' : 'peer')
      await join('eel', 'sixth')
      const [theirs, others] = [await open(await machine('dog', 'fifth')), await open(await machine('eel', 'sixth'))]
      await change()
      equal(await theirs.ended, 'ended')
      // That its record is written anew changes nothing.
      await join('eel', 'sixth')
      equal(await Promise.race([others.ended, new Promise((resolve) => setTimeout(resolve, 100, 'open'))]), 'open')
      others.close()
    })
  }
})
