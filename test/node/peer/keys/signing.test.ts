// What a peer that can open the cluster's keys signs for others: asked over the same frames as between peers, in the
// name of a full peer, a witness, a removed peer and a stranger. What the asker says of itself counts for nothing.
import { strict as assert } from 'node:assert'
import { X509Certificate } from 'node:crypto'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { apiBalancer } from '../../../../node/objects/api-services.ts'
import { createPrivateKeyPem } from '../../../../node/identity/ca.ts'
import { createCsr, validity } from '../../../../node/identity/certificates.ts'
import { sessionClaims } from '../../../../node/identity/sessions.ts'
import { tokenIssuer } from '../../../../node/identity/tokens.ts'
import { createPeerKey } from '../../../../node/identity/peer-key.ts'
import { removePeer } from '../../../../node/peer/joining/removal.ts'
import { Signing } from '../../../../node/peer/keys/signing.ts'
import { namesOf, refusalOf, sharedApiKey, userRequestsPrefix } from '../../../../node/peer/keys/signing-rules.ts'
import { guestAddressesMost, highestLevel } from '../../../../node/peer/limits.ts'
import { peerKeyOf, putJson } from '../../../../node/peer/records.ts'
import { Refusals } from '../../../../node/peer/wire/refusals.ts'
import { agreedLevel } from '../../../../node/peer/writes/feature-levels.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { memoryStore } from '../../../support/peer/memory-store.ts'
import { joinProofLevel } from '../../../../protocol/base/levels.ts'
import { encodeTransaction } from '../../../../protocol/message/codec.ts'
import type { Write } from '../../../../protocol/message/transaction.ts'
import { featureLevelKey } from '../../../../protocol/state/rows.ts'
import { resources } from '../../../../node/resources/registry.ts'
import { AgreedTable } from '../../../support/peer/agreed-table.ts'
import { eventually } from '../../../support/eventually.ts'
import { TestCluster, type TestPeer } from '../../../support/peer/peers.ts'

type Answer = { readonly [part: string]: string }

const clock = systemClock()
const encoded = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')
const namesIn = (pem: string | undefined): readonly string[] =>
  (new X509Certificate(pem ?? '').subjectAltName ?? '').split(', ')

describe('peer / keys / signing', function () {
  this.timeout(60_000)
  const cluster = new TestCluster({ maxVoters: 1 })
  let ant: TestPeer
  let csr: string
  const idOf = (name: string): string => cluster.get(name).peer.peerId
  const ask = async (from: string, question: object): Promise<Answer> =>
    JSON.parse(
      Buffer.from((await ant.peer.signing.answer(from, Buffer.from(JSON.stringify(question)))) ?? '').toString(),
    )
  const askNode = (from: string, peer = from, name = 'bee', more: object = {}): Promise<Answer> =>
    ask(from, { what: 'node', index: 1, peer, name, hosts: ['203.0.113.9'], nodeCsr: csr, servingCsr: csr, ...more })
  const put = (key: string, value: object): Promise<unknown> =>
    ant.peer.agreed.commit(
      { conditions: [], writes: [{ kind: 'put', key, value: Buffer.from(JSON.stringify(value)), terminating: false }] },
      5_000,
    )
  const remove = (name: string): Promise<unknown> =>
    removePeer(
      {
        store: ant.store,
        clock,
        commit: ant.peer.agreed.commit.bind(ant.peer.agreed),
        voters: () => ant.peer.voters(),
      },
      name,
    )

  before(async () => {
    csr = await createCsr(createPrivateKeyPem())
    ant = await cluster.init('ant')
    await cluster.join('bee', 'ant')
    // Let in by a peer that cannot sign itself.
    await cluster.join('cat', 'bee')
    await cluster.join('wit', 'bee', 'witness')
    await eventually('levels are agreed', () => agreedLevel(ant.store) === highestLevel)
    await eventually('addresses are agreed', () => ant.peer.peers().every(({ addresses }) => addresses.length > 0))
    await put('/registry/core/serviceaccounts/team/robot', { metadata: { uid: 'u1' } })
  })
  after(() => cluster.end())

  it('a full peer gets certificates for itself: names and addresses are those of the agreed state, and not of the question', async () => {
    const names = namesIn((await askNode(idOf('bee'))).serving)
    for (const name of ['DNS:bee', 'DNS:kubernetes.default.svc', 'IP Address:127.0.0.1'])
      assert.ok(names.includes(name), name)
    assert.ok(!names.includes('IP Address:203.0.113.9'))
    await put(sharedApiKey, { metadata: {}, status: { loadBalancer: { ingress: [{ ip: '192.0.2.200' }] } } })
    assert.ok(namesIn((await askNode(idOf('bee'))).serving).includes('IP Address:192.0.2.200'))
  })

  it('reads objects where the API server has them', () => {
    const prefixOf = (plural: string): string | undefined => {
      const found = resources.find(({ resource }) => resource === plural)
      return found === undefined
        ? undefined
        : `/registry/${found.group === '' ? 'core' : found.group}/${found.resource}/`
    }
    assert.equal(sharedApiKey, `${prefixOf('services')}${apiBalancer.namespace}/${apiBalancer.name}`)
    assert.equal(userRequestsPrefix, prefixOf('certificatesigningrequests'))
    assert.equal('/registry/core/serviceaccounts/', prefixOf('serviceaccounts'))
  })

  it('nobody gets a certificate of another, or in another name', async () => {
    for (const [peer, name] of [
      [idOf('cat'), 'cat'],
      [idOf('bee'), 'cat'],
      [idOf('ant'), 'ant'],
    ] as const) {
      assert.deepEqual(Object.keys(await askNode(idOf('bee'), peer, name)), ['refused'], name)
    }
    const proof = {
      invitation: '',
      authorityHash: '',
      joinerNonce: '',
      memberNonce: '',
      signature: '',
      instead: idOf('cat'),
    }
    assert.deepEqual(await askNode(idOf('bee'), idOf('cat'), 'cat', { proof }), { refused: 'cat did not ask for it' })
  })

  it('as long as older versions may be there, a full peer lets machines in without their word', () => {
    const store = memoryStore({ clock, metrics: noMetrics })
    const level = (agreed: number): readonly Write[] => [putJson(featureLevelKey, agreed)]
    const member = (peer: string, role: string): Write =>
      putJson(peerKeyOf(peer), { peer, name: peer, role, addresses: [], zone: '' })
    let index = 0
    const apply = (writes: readonly Write[]): void => {
      index++
      store.apply([
        {
          term: 1,
          index,
          timeMs: index,
          body: {
            kind: 'command',
            proposal: { peer: 'one', counter: index },
            command: encodeTransaction({ conditions: [], writes }),
          },
        },
      ])
    }
    apply([
      member('old', 'peer'),
      member('wit', 'witness'),
      member('gnu', 'guest'),
      member('new', 'peer'),
      ...level(joinProofLevel - 1),
    ])
    const refusal = (from: string): string | undefined =>
      refusalOf(
        { what: 'node', index: 1, peer: 'new', name: 'new', hosts: [], nodeCsr: csr, servingCsr: csr },
        from,
        { store, joined: () => false },
        0,
      )
    assert.equal(refusal('old'), undefined)
    assert.equal(refusal('wit'), 'a witness lets nobody in')
    assert.equal(refusal('gnu'), 'a guest lets nobody in')
    apply(level(joinProofLevel))
    assert.equal(refusal('old'), 'new did not ask for it')
  })

  it('a witness gets a certificate of its own, which names nothing that serves the API, and nothing else', async () => {
    const wit = idOf('wit')
    const names = namesIn((await askNode(wit, wit, 'wit')).serving)
    assert.ok(names.includes('DNS:wit'))
    assert.deepEqual(
      names.filter((name) => /kubernetes|shoal|localhost|10\.96/.test(name)),
      [],
    )
    for (const question of [
      { what: 'administrator', csr },
      { what: 'front-proxy', csr },
      { what: 'token', keyId: ant.peer.keys.tokenVerifiers()[0]?.keyId, input: 'e30.e30' },
    ]) {
      assert.match((await ask(wit, question)).refused ?? '', /a witness takes no part/, question.what)
    }
    assert.deepEqual(Object.keys(await askNode(wit, idOf('bee'), 'bee')), ['refused'])
  })

  it('a guest gets a certificate in its own name, under which nobody asks for the API, and nothing else', async () => {
    const table = new AgreedTable()
    table.member('gnu', 'guest', '198.51.100.1')
    table.member('ant', 'peer', '192.0.2.1')
    assert.deepEqual(namesOf(table.store, 'gnu'), { hosts: [], guests: [], servesApi: false })
    const deps = { store: table.store, joined: () => true }
    const asked = {
      what: 'node',
      index: 1,
      peer: 'gnu',
      name: 'gnu',
      hosts: [],
      nodeCsr: csr,
      servingCsr: csr,
    } as const
    assert.equal(refusalOf(asked, 'gnu', deps, 0), undefined)
    assert.match(
      refusalOf({ ...asked, peer: 'ant', name: 'ant', proof: {} }, 'gnu', deps, 0) ?? '',
      /a guest lets nobody in/,
    )
    for (const question of [
      { what: 'administrator', csr },
      { what: 'front-proxy', csr },
      { what: 'user', csr, seconds: 60 },
      { what: 'token', keyId: '', input: '' },
    ] as const) {
      assert.match(refusalOf(question, 'gnu', deps, 0) ?? '', /a guest takes no part/, question.what)
    }
  })

  it("a full peer is found under the addresses of guests as well, and a witness under no other machine's", () => {
    const table = new AgreedTable()
    const shared = Array.from({ length: 40 }, (_, index) => `192.0.2.${100 + index}`)
    table.write(putJson(sharedApiKey, { status: { loadBalancer: { ingress: shared.map((ip) => ({ ip })) } } }))
    table.member('ant', 'peer', '192.0.2.1', '192.0.2.2')
    const many = Array.from({ length: 200 }, (_, index) => `203.0.113.${index}`)
    table.member('a-guest', 'guest', ...many)
    table.member('gnu', 'guest', '198.51.100.1', '192.0.2.1')
    table.member('wit', 'witness', '198.51.100.9', '192.0.2.1', '198.51.100.1', ...shared)
    assert.deepEqual(namesOf(table.store, 'ant'), {
      hosts: ['192.0.2.1', '192.0.2.2', ...shared],
      guests: [...many.slice(0, guestAddressesMost), '198.51.100.1'],
      servesApi: true,
    })
    assert.deepEqual(namesOf(table.store, 'wit').hosts, ['198.51.100.9'])
  })

  it("an administrator's certificate says which peer asked for it", async () => {
    const { certificate = '' } = await ask(idOf('bee'), { what: 'administrator', csr })
    assert.match(
      new X509Certificate(certificate).subject,
      /O=system:masters\nCN=shoal-admin|CN=shoal-admin\nO=system:masters/,
    )
    assert.deepEqual(namesIn(certificate), [`URI:shoal://asked-by/${idOf('bee')}`])
  })

  it('a user gets a certificate when somebody has approved that very request', async () => {
    const { refused } = await ask(idOf('bee'), { what: 'user', csr, seconds: 86_400 })
    assert.match(refused ?? '', /nobody approved/)
    const spec = {
      signerName: 'kubernetes.io/kube-apiserver-client',
      request: Buffer.from(csr).toString('base64'),
      expirationSeconds: 3_600,
    }
    await put(`${userRequestsPrefix}ann`, {
      metadata: {},
      spec,
      status: { conditions: [{ type: 'Approved' }, { type: 'Denied' }] },
    })
    assert.match((await ask(idOf('bee'), { what: 'user', csr })).refused ?? '', /nobody approved/)
    await put(`${userRequestsPrefix}ann`, { metadata: {}, spec, status: { conditions: [{ type: 'Approved' }] } })
    const { certificate = '' } = await ask(idOf('bee'), { what: 'user', csr, seconds: 365 * 86_400 })
    const { fromMs, toMs } = validity(certificate)
    assert.equal(toMs - fromMs, 65 * 60_000, 'for as long as the request says, whatever the asker does')
  })

  it('a token is signed for an account that exists, and for no longer than tokens live', async () => {
    const [keyId = ''] = ant.peer.keys.tokenVerifiers().map((verifier) => verifier.keyId)
    const now = Math.floor(Date.now() / 1000)
    const claims = {
      iss: tokenIssuer,
      aud: [tokenIssuer],
      sub: 'system:serviceaccount:team:robot',
      iat: now,
      exp: now + 3_600,
      'kubernetes.io': { namespace: 'team', serviceaccount: { name: 'robot', uid: 'u1' } },
    }
    const askToken = (changed: object): Promise<Answer> =>
      ask(idOf('bee'), {
        what: 'token',
        keyId,
        input: `${encoded({ alg: 'ES256', kid: keyId })}.${encoded({ ...claims, ...changed })}`,
      })
    const bound = (kind: string): object => ({
      'kubernetes.io': { ...claims['kubernetes.io'], [kind]: { name: 'x', uid: 'u2' } },
    })
    const tenYears = { exp: now + 10 * 365 * 86_400 }
    assert.ok((await askToken({})).signature !== undefined)
    assert.ok((await askToken({ ...tenYears, ...bound('secret') })).signature !== undefined, 'it ends with its Secret')
    const session = { ...sessionClaims({ name: 'ann', groups: [] }), 'kubernetes.io': undefined }
    assert.ok((await askToken(session)).signature !== undefined)
    const refused: { readonly [why: string]: object } = {
      'ten years': tenYears,
      'ten years, bound to a Pod': { ...tenYears, ...bound('pod') },
      'a year from now on': { iat: now + 365 * 86_400, exp: now + 2 * 365 * 86_400 },
      'no end': { exp: undefined },
      'another issuer': { iss: 'https://elsewhere' },
      'no audience': { aud: [] },
      'another subject than its account': { sub: 'system:serviceaccount:kube-system:admin' },
      'an account that is not there': {
        sub: 'system:serviceaccount:team:nobody',
        'kubernetes.io': { namespace: 'team', serviceaccount: { name: 'nobody', uid: 'u1' } },
      },
      'an earlier account of the name': {
        'kubernetes.io': { namespace: 'team', serviceaccount: { name: 'robot', uid: 'u0' } },
      },
      'a session of a day': { ...session, exp: now + 86_400 },
      'a session in a year': { ...session, iat: now + 365 * 86_400, exp: now + 365 * 86_400 + 60 },
    }
    for (const [why, changed] of Object.entries(refused))
      assert.deepEqual(Object.keys(await askToken(changed)), ['refused'], why)
  })

  it('a stranger and a removed peer get nothing, also from who hears of the removal only when asked', async () => {
    const cat = idOf('cat')
    const stranger = (await createPeerKey()).peerId
    assert.deepEqual(await askNode(stranger, stranger, 'cat'), { refused: 'it is no member of the cluster' })
    let asked = 0
    const late = new Signing(
      {
        store: ant.store,
        clock,
        logger: silentLogger,
        refusals: new Refusals({ clock, logger: silentLogger, metrics: noMetrics }),
        keys: ant.peer.keys,
        commit: ant.peer.agreed.commit.bind(ant.peer.agreed),
        ask: () => Promise.reject(new Error('nobody is asked')),
        alive: () => true,
        joined: () => false,
        barrier: async () => {
          if (++asked === 1) await remove('cat')
        },
      },
      ant.peer.peerId,
    )
    const answer = await late.answer(cat, Buffer.from(JSON.stringify({ what: 'administrator', csr })))
    assert.match(Buffer.from(answer ?? '').toString(), /no member/)
    for (const question of [{ what: 'administrator', csr }, { what: 'front-proxy', csr }, { what: 'authorities' }])
      assert.match((await ask(cat, question)).refused ?? '', /no member/)
    assert.match((await askNode(cat, cat, 'cat')).refused ?? '', /no member/)
  })
})
