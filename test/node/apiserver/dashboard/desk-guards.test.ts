// Who gets a code or a session from the dashboard, for how long, and from which page.
import { deepEqual, equal, fail, match, ok } from 'node:assert/strict'
import { DashboardDesk } from '../../../../node/apiserver/dashboard/desk.ts'
import type { Exchange } from '../../../../node/apiserver/exchange.ts'
import { defaultSessionSeconds } from '../../../../node/apiserver/limits.ts'
import { Storage } from '../../../../node/apiserver/storage.ts'
import { Authenticator } from '../../../../node/apiserver/team/authenticator.ts'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { apiFeatures } from '../../../../node/daemon/api-features.ts'
import { createTokenKey } from '../../../../node/identity/ca.ts'
import { signToken, Tokens } from '../../../../node/identity/tokens.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const key = createTokenKey()
const nowMs = Date.UTC(2026, 0)
const certificate = { commonName: 'ann', organizations: [], expiresMs: nowMs + 7_200_000 }
const ownPage = { headers: { host: 'shoal.test', origin: 'https://shoal.test' } }
const otherPage = { headers: { host: 'shoal.test', origin: 'https://other.test' } }
const bearing = (token: string) => ({ headers: { authorization: `Bearer ${token}` } })

describe('apiserver / dashboard / desk guards', () => {
  let desk: DashboardDesk
  let authenticator: Authenticator
  let canSign: boolean

  async function ask(method: string, name: string, sender: Partial<Exchange> = {}, sent = {}) {
    let text = ''
    let cookie = ''
    const exchange: Exchange = {
      method,
      target: `/dashboard/${name}`,
      headers: {},
      certificate: undefined,
      signal: () => new AbortController().signal,
      onGone: () => {},
      body: async () => Buffer.from(JSON.stringify(sent)),
      pieces: () => fail('no stream'),
      begin: () => fail('no stream'),
      respond(_code, headers, parts) {
        text = Buffer.concat(parts).toString()
        cookie = String(headers['set-cookie'] ?? '')
      },
      ...sender,
    }
    const status = await desk.serve(exchange, exchange.target)
    const fields: { code?: string; lifeMs?: number; said?: string; signature?: string } = JSON.parse(text || '{}')
    return { ...fields, status, cookie, token: `${fields.said}.${fields.signature}` }
  }
  const begin = (sent: object) => ask('POST', 'session', ownPage, sent)
  const signIn = async (sent = {}, sender: Partial<Exchange> = { certificate }) =>
    begin({ code: (await ask('POST', 'code', sender, sent)).code })

  async function personalToken(): Promise<string> {
    const made = await authenticator.kubeconfigs.add({
      user: 'bob',
      groups: [],
      by: 'ann',
      madeMs: nowMs,
      expiresMs: certificate.expiresMs,
    })
    ok(made)
    return made.token
  }

  beforeEach(() => {
    const clock = new ManualClock(nowMs)
    const agreed = new SingleAgreed(clock)
    const storage = new Storage({ store: agreed.store, agreed, clock })
    let ids = 0
    canSign = true
    const tokens = new Tokens({
      clock,
      keys: () => [key],
      sign: async (_keyId, input) => (canSign ? signToken(key.privateKey, input) : undefined),
      random: { uid: () => `id-${ids++}` },
      uidOf: () => undefined,
    })
    authenticator = new Authenticator({
      isSetBack: () => false,
      tokens,
      clock,
      storage,
      outdated: async () => undefined,
      release: () => '1.36',
      logger: silentLogger,
      metrics: noMetrics,
    })
    desk = new DashboardDesk({
      loadRollback: apiFeatures.loadRollback,
      tokens,
      authenticator,
      clock,
      storage,
      readableNamespaces: () => ({ everywhere: false, names: [] }),
      serveApi: () => fail('the API is not to be asked'),
    })
  })

  it('refuses other methods, other pages and strangers', async () => {
    for (const [method, name, sender, status] of [
      ['GET', 'code', { certificate }, 405],
      ['POST', 'code', { certificate, ...ownPage }, 403],
      ['POST', 'code', {}, 401],
      ['POST', 'code', { certificate: { ...certificate, commonName: '' } }, 401],
      ['GET', 'namespaces', {}, 401],
      ['GET', 'namespaces', { certificate }, 200],
      ['GET', 'rollback', { certificate, ...ownPage }, 405],
      ['POST', 'rollback', { certificate, ...otherPage }, 403],
      ['POST', 'rollback', ownPage, 401],
      ['POST', 'rollback', { certificate, ...ownPage }, 400],
      ['POST', 'session', otherPage, 403],
      ['DELETE', 'session', otherPage, 403],
      ['DELETE', 'session', ownPage, 204],
    ] as const)
      equal((await ask(method, name, sender)).status, status, `${method} ${name} ${JSON.stringify(sender)}`)
  })

  it('begins no session with a wrong code or token', async () => {
    for (const sent of [{}, { token: 'a;b' }]) equal((await begin(sent)).status, 400)
    for (const sent of [{ code: 'guessed' }, { token: 'a.b.c' }]) equal((await begin(sent)).status, 401)
  })

  it('ends a session when asked, and with the certificate at the latest', async () => {
    equal((await signIn({ ttlSeconds: 60 })).lifeMs, 60_000)
    equal((await signIn({ ttlSeconds: 9000 })).lifeMs, certificate.expiresMs - nowMs)
    for (const ttlSeconds of [0, 1.5]) equal((await signIn({ ttlSeconds })).lifeMs, defaultSessionSeconds * 1000)
  })

  it("exchanges a person's token for a short session, which cannot renew itself", async () => {
    const personal = await personalToken()
    equal((await begin({ token: personal })).lifeMs, defaultSessionSeconds * 1000)
    const { token, status } = await signIn({ ttlSeconds: 7000 }, bearing(personal))
    equal(status, 200)
    equal((await ask('POST', 'code', bearing(token))).status, 401)
    equal((await begin({ token })).token, token)
  })

  it('sends the signature only at sign-in, and clears only a cookie that has failed', async () => {
    const { cookie, signature = '' } = await signIn()
    const show = (half: string) =>
      ask('GET', 'session', {
        headers: { ...ownPage.headers, ...bearing(half).headers, cookie: cookie.replace(/;.*/, '') },
      })
    const shown = await show(signature)
    deepEqual([shown.status, shown.signature, shown.cookie], [200, undefined, ''])
    match((await show('wrong')).cookie, /Max-Age=0/)
    equal((await ask('GET', 'session')).cookie, '')
  })

  it('refuses a session that fits in no cookie, or that nobody can sign', async () => {
    equal((await signIn({}, { certificate: { ...certificate, organizations: ['g'.repeat(4000)] } })).status, 403)
    canSign = false
    equal((await ask('POST', 'code', { certificate })).status, 503)
    equal((await begin({ token: await personalToken() })).status, 503)
  })
})
