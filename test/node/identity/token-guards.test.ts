// Which tokens the cluster signs and believes, claim by claim, and when a certificate counts no more.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { rootCertificates } from 'node:tls'
import { authenticate, type ClientCertificate, outdated } from '../../../node/identity/authentication.ts'
import { createTokenKey } from '../../../node/identity/ca.ts'
import { backdateMs, tokenMostSeconds } from '../../../node/identity/limits.ts'
import { sessionClaims, sessionMostSeconds, sessionUser } from '../../../node/identity/sessions.ts'
import {
  readUnsigned,
  signToken,
  tokenIssuer,
  tokenRefusal,
  Tokens,
  type TokenSubject,
} from '../../../node/identity/tokens.ts'
import type { User } from '../../../node/identity/users.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const key = createTokenKey()
const account = { namespace: 'team', serviceaccount: { name: 'robot', uid: 'u' } }
const subject = { namespace: 'team', name: 'robot', uid: 'u' }
const ann = { name: 'ann', groups: [] }
const usual = {
  iss: tokenIssuer,
  aud: [tokenIssuer],
  iat: 0,
  exp: 600,
  sub: 'system:serviceaccount:team:robot',
  'kubernetes.io': account,
}
const unsigned = (claims: object, header = {}): string =>
  [
    { alg: 'ES256', kid: key.keyId, ...header },
    { ...usual, ...claims },
  ]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.')

describe('identity / token guards', () => {
  const existing = ['ServiceAccount team robot', 'Node  n', 'Secret team s', 'Pod team p']
  const tokens = new Tokens({
    clock: new ManualClock(0),
    keys: () => [{ ...createTokenKey(), keyId: 'newer' }, key],
    sign: async () => undefined,
    random: { uid: () => 'id' },
    uidOf: (...names) => (existing.includes(names.join(' ')) ? 'u' : undefined),
  })
  const userOf = async (claims: object): Promise<User | undefined> =>
    (await tokens.verify(`${unsigned(claims)}.${signToken(key.privateKey, unsigned(claims))}`, [tokenIssuer]))?.user
  const boundTo = (fields: object): object => ({ 'kubernetes.io': { ...account, ...fields } })

  it("takes a session's extra fields only if all are lists of texts", () => {
    const extraOf = (extra: object) =>
      sessionUser(sessionClaims({ ...ann, extra: JSON.parse(JSON.stringify(extra)) }))?.extra
    equal(extraOf({ a: ['x'] })?.['a']?.[0], 'x')
    equal(extraOf({ a: ['x'], b: 7 }), undefined)
  })

  it('reads as its own only complete tokens of an account or a session', () => {
    for (const claims of [{}, { aud: 'one' }, { ...sessionClaims(ann), exp: sessionMostSeconds }])
      ok(readUnsigned(unsigned(claims)))
    for (const header of [{ alg: 'none' }, { kid: undefined }]) equal(readUnsigned(unsigned({}, header)), undefined)
    const ofSessions = [{ exp: sessionMostSeconds + 1 }, { iat: '0' }].map((times) => ({
      ...sessionClaims(ann),
      ...times,
    }))
    for (const claims of [
      { iss: 'other' },
      { iat: undefined },
      { exp: '600' },
      { aud: [] },
      { aud: [''] },
      { aud: [7] },
      { aud: ['one', ''] },
      { sub: 'admin' },
      ...ofSessions,
      boundTo({ namespace: ['team'] }),
      boundTo({ serviceaccount: { name: ['robot'], uid: 'u' } }),
      boundTo({ serviceaccount: { name: 'robot' } }),
    ]) {
      equal(readUnsigned(unsigned(claims)), undefined, JSON.stringify(claims))
    }
  })

  it('signs no token that lasts too long, or whose account is gone', () => {
    const isSigned = (who: TokenSubject | User, issuedMs: number, lifeMs: number): boolean =>
      tokenRefusal({ subject: who, keyId: '', id: '', issuedMs, expiresMs: issuedMs + lifeMs }, 0, () => 'u') ===
      undefined
    for (const [who, mostMs] of [
      [subject, tokenMostSeconds * 1000],
      [ann, sessionMostSeconds * 1000],
    ] as const) {
      deepEqual(
        [isSigned(who, backdateMs, mostMs), isSigned(who, 0, mostMs + 1), isSigned(who, backdateMs + 1, mostMs)],
        [true, false, false],
      )
    }
    ok(isSigned({ ...subject, bound: { kind: 'Secret', name: 's', uid: 'u' } }, 0, tokenMostSeconds * 1000 + 1))
    ok(!isSigned({ ...subject, uid: 'earlier' }, 0, 1))
  })

  it('issues nothing while nobody can sign', async () => equal(await tokens.issueSession(ann, 60), undefined))

  it('believes a token only in its time, and while what it is bound to exists', async () => {
    for (const claims of [{ nbf: 10 }, { nbf: 99, ...boundTo({ secret: { name: 's', uid: 'u' } }) }])
      ok(await userOf(claims))
    for (const claims of [
      { nbf: 11 },
      { exp: 0 },
      { exp: undefined },
      { 'kubernetes.io': null },
      boundTo({ node: { name: 'gone', uid: 'u' } }),
    ])
      equal(await userOf(claims), undefined, JSON.stringify(claims))
  })

  it('names the Pod and the Node of a token, and only those', async () => {
    const factsOf = async (fields: object): Promise<string> =>
      Object.keys((await userOf(boundTo(fields)))?.extra ?? {})
        .map((fact) => fact.split('/')[1])
        .join(' ')
    const [pod, node, secret] = ['p', 'n', 's'].map((name) => ({ name, uid: 'u' }))
    equal(await factsOf({ pod, node }), 'credential-id pod-name pod-uid node-name node-uid')
    equal(await factsOf({ pod, node: { name: 'n' } }), 'credential-id pod-name pod-uid node-name')
    equal(await factsOf({ pod }), 'credential-id pod-name pod-uid')
    equal(await factsOf({ node }), 'credential-id node-name node-uid')
    equal(await factsOf({ secret, node }), 'credential-id')
  })

  it('takes no malformed session for a user', () => {
    const of = (said: unknown) => sessionUser({ ...sessionClaims(ann), 'shoal.dev/session': said })
    const whole = { user: 'ann', groups: [], uid: '7', extra: { a: ['b'] } }
    deepEqual(of(whole), { name: 'ann', groups: ['system:authenticated'], uid: '7', extra: { a: ['b'] } })
    const changes = [
      { user: 7 },
      { user: '' },
      { groups: 'a' },
      { groups: [7] },
      { extra: 7 },
      { extra: null },
      { extra: { a: 'b' } },
    ]
    for (const said of [null, 'ann', ...changes.map((change) => ({ ...whole, ...change }))]) equal(of(said), undefined)
  })

  it('refuses an unverified certificate, and that of a removed machine', async () => {
    const certificate: ClientCertificate = {
      commonName: 'system:node:a',
      organizations: ['system:nodes'],
      expiresMs: 1,
    }
    equal(
      await authenticate(
        { certificate: { ...certificate, commonName: '', isUnverified: true }, authorization: undefined },
        tokens,
      ),
      undefined,
    )
    equal(
      outdated(certificate, () => true),
      undefined,
    )
    match(outdated(certificate, () => false) ?? '', /of no machine that belongs/)
    equal(
      outdated(undefined, () => false),
      undefined,
    )
  })

  it("asks whether a person's certificate was revoked, and keeps its uid and fingerprint", async () => {
    const x509 = new X509Certificate(rootCertificates[0] ?? '')
    const certificate = { commonName: 'ann', organizations: [], expiresMs: 1, x509, uid: '7', fingerprint: 'ab' }
    deepEqual(
      [certificate, { ...certificate, x509: undefined }].map((one) =>
        outdated(
          one,
          () => true,
          () => 'revoked',
        ),
      ),
      ['revoked', undefined],
    )
    const user = await authenticate({ certificate, authorization: undefined }, tokens)
    deepEqual([user?.uid, Object.values(user?.extra ?? {})], ['7', [['X509SHA256=ab']]])
  })

  it('takes a request without a bearer token as anonymous', async () => {
    for (const authorization of ['Basic abc', 'Bearer'])
      equal((await authenticate({ certificate: undefined, authorization }, tokens))?.name, 'system:anonymous')
  })

  it('stops believing a remembered token when its key is replaced', async () => {
    let keys = [key]
    const rotating = new Tokens({
      clock: new ManualClock(),
      keys: () => keys,
      sign: async (_keyId, input) => signToken(key.privateKey, input),
      random: { uid: () => 'id' },
      uidOf: () => 'u',
    })
    const ofPod = await rotating.issue(
      { ...subject, bound: { kind: 'Pod', name: 'p', uid: 'u', node: { name: 'n', uid: '7' } } },
      ['a'],
      60,
    )
    const ofSession = await rotating.issueSession(ann, 60, 'a')
    const users = () =>
      Promise.all([ofPod, ofSession].map(async (issued) => (await rotating.verify(issued?.token ?? '', ['a']))?.user))
    const [robot, person] = await users()
    deepEqual([robot?.extra?.['authentication.kubernetes.io/node-uid'], person?.name], [['7'], 'ann'])
    keys = [createTokenKey()]
    deepEqual(await users(), [undefined, undefined])
    keys = []
    equal(await rotating.issueSession(ann, 60), undefined)
  })
})
