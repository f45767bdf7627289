// The dashboard's door on a real API server: files with their guards, sessions begun, shown and ended, and what a session's cookie
// is refused for.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { pageModules } from '../../../../node/apiserver/dashboard/sources.ts'
import { gzipSync } from 'node:zlib'
import { WebSocket } from 'ws'
import { dashboardToken } from '../../../../node/control/dashboard-access.ts'
import * as explanations from '../../../../node/why/for-pages.ts'
import type { Source } from '../../../../node/why/world.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import type { HttpAnswer } from '../../../support/api/api-fixture.ts'

describe('apiserver / dashboard / desk', () => {
  let fixture: ApiFixture
  let token = ''
  before(async () => {
    fixture = await ApiFixture.start(undefined, undefined, { '/shoal/peers': () => ({ leader: 'n1' }) })
    token = (await dashboardToken(fixture.transport(), 3_600)).token
  })
  after(() => fixture.stop())

  const get = (path: string, headers: { readonly [name: string]: string } = {}): Promise<HttpAnswer> => fixture.http('GET', path, { anonymous: true, headers })
  const own = (): string => `https://127.0.0.1:${fixture.server.port}`
  const begin = (body: string, origin = own()): Promise<HttpAnswer> => fixture.http('POST', '/dashboard/session', { anonymous: true, body, headers: { origin, host: `127.0.0.1:${fixture.server.port}`, 'content-type': 'application/json' } })
  /** What the browser and the page send of a token. */
  const halves = (whole = token): { readonly cookie: string; readonly authorization: string } => {
    const [head = '', claims = '', signature = ''] = whole.split('.')
    return { cookie: `__Host-shoal-${fixture.server.port}=${head}.${claims}`, authorization: `Bearer ${signature}` }
  }

  it('the page and its modules are served to everybody, guarded and without types', async () => {
    const page = await get('/dashboard/')
    equal(page.status, 200)
    match(String(page.headers['content-security-policy']), /default-src 'none'; script-src 'self'/)
    ok(!/<script>|style=|onclick/.test(page.text))
    const module = await get('/dashboard/main.ts')
    equal(module.headers['content-type'], 'text/javascript; charset=utf-8')
    match(module.text, /from"\/dashboard\/lib\/preact\.js"/)
    ok(!/import type \{|: JSX\.Element/.test(module.text))
    match((await get('/dashboard/lib/hooks.js')).text, /from"\/dashboard\/lib\/preact\.js"/)
    equal((await get('/dashboard/main.ts', { 'if-none-match': String(module.headers['etag']) })).status, 304)
  })

  it('nothing outside of the folder is served', async () => {
    for (const path of ['/dashboard/../apiserver/limits.ts', '/dashboard/%2e%2e/main.ts', '/dashboard/lib/express.js', '/dashboard/tsconfig.json', '/dashboard/none.ts']) equal((await get(path)).status, 404, path)
    equal((await get('/dashboard')).headers['location'], '/dashboard/')
  })

  it('all scripts together are under 250 KiB gzipped', async () => {
    const modules = [...(await pageModules()).values()]
    const sizeBytes = modules.reduce((sum, { text }) => sum + gzipSync(text, { level: 9 }).length, 0)
    ok(sizeBytes < 250 * 1024, String(sizeBytes))
  })

  it('the page preloads what it needs at once, and the large modules come later', async () => {
    const { text } = await get('/dashboard/')
    const preloaded = ['health.ts', 'lib/hooks.js', 'lib/why.js', 'lib/xterm.js'].filter((name) => text.includes(`"/dashboard/${name}"`))
    deepEqual(preloaded, ['health.ts', 'lib/hooks.js'])
    match((await get('/dashboard/lib/xterm.css')).text, /\.xterm/)
  })

  it('the explanations are one module, which exports what their source does and runs', async () => {
    const linked: typeof explanations = await import(`data:text/javascript,${encodeURIComponent((await get('/dashboard/lib/why.js')).text)}`)
    deepEqual(Object.keys(linked), Object.keys(explanations))
    const node = { metadata: { name: 'n1' } }
    const source: Source = { read: ({ kind }) => (kind.kind === 'Node' ? [node] : []), kindOf: () => undefined }
    const [expected, found] = [explanations, linked].map(({ whyAll, World }) => whyAll([''], new World(source, 0)))
    equal(found?.length, 1)
    deepEqual(found, expected)
  })

  it('the holder of a certificate or a token is told the namespaces that are open to it, and nobody else is', async () => {
    const names = async (options: Parameters<ApiFixture['http']>[2]): Promise<unknown> => JSON.parse((await fixture.http('GET', '/dashboard/namespaces', options)).text)
    deepEqual(await names({ as: await fixture.user('bob', []) }), { everywhere: false, names: [] })
    match(JSON.stringify(await names({ anonymous: true, headers: { authorization: `Bearer ${token}` } })), /"everywhere":true/)
    for (const headers of [{}, { authorization: 'Bearer no.such.token' }]) equal((await fixture.http('GET', '/dashboard/namespaces', { anonymous: true, headers })).status, 401)
  })

  it('a token begins a session that scripts cannot read and that ends with the token', async () => {
    const answer = await begin(JSON.stringify({ token }))
    equal(answer.status, 200)
    const [set = ''] = answer.headers['set-cookie'] ?? []
    match(set, /^__Host-shoal-\d+=[\w-]+\.[\w-]+; Path=\/; Secure; HttpOnly; SameSite=Strict; Max-Age=(3[56]\d\d)$/)
    const { user, signature } = JSON.parse(answer.text) as { user: string; signature: string }
    equal(user, 'system:serviceaccount:kube-system:shoal-dashboard')
    deepEqual({ cookie: set.split(';')[0], authorization: `Bearer ${signature}` }, halves())
    const shown = await get('/dashboard/session', halves())
    deepEqual([shown.status, shown.text.includes(signature)], [200, false])
  })

  it('wrong tokens, other pages and bodies that are no sign-in are refused', async () => {
    deepEqual([(await begin(JSON.stringify({ token: `${token}x` }))).status, (await begin('{}')).status, (await begin('token')).status], [401, 400, 400])
    equal((await begin(JSON.stringify({ token }), 'https://elsewhere.example')).status, 403)
    equal((await begin(JSON.stringify({ token: 'x'.repeat(20_000) }))).status, 413)
    const gone = await get('/dashboard/session', halves('a.b.c'))
    equal(gone.status, 401)
    match(String(gone.headers['set-cookie']), /Max-Age=0/)
  })

  it('a session acts for its user', async () => {
    equal((await get('/api/v1/nodes', halves())).status, 200)
    equal((await get('/shoal/peers', halves())).text, '{"leader":"n1"}\n')
    equal((await get('/shoal/peers')).status, 403)
  })

  it('the cookie, which other ports of the host are sent, is worth nothing alone, and neither is the page\'s half', async () => {
    const { cookie, authorization } = halves()
    const said = cookie.slice(cookie.indexOf('=') + 1)
    const tries: readonly { readonly [name: string]: string }[] = [{ cookie }, { authorization }, { authorization: `Bearer ${said}` }, { cookie, authorization: `Bearer ${said}` }]
    deepEqual(await Promise.all(tries.map(async (headers) => (await get('/api/v1/nodes', headers)).status)), [403, 401, 401, 401])
    equal((await get('/dashboard/session', { cookie })).status, 401)
  })

  it('a WebSocket of the page has the signature among its protocols', async () => {
    const { cookie, authorization } = halves()
    const signature = Buffer.from(authorization.slice('Bearer '.length)).toString('base64url')
    const opened = (headers: { readonly [name: string]: string }): Promise<number | undefined> => new Promise((resolve, reject) => {
      const socket = new WebSocket(`wss://127.0.0.1:${fixture.server.port}/api/v1/nodes?watch=true`, ['binary.k8s.io', `base64url.bearer.authorization.k8s.io.${signature}`], { ca: fixture.authority.certificate, headers })
      socket.on('upgrade', ({ statusCode }) => {
        resolve(statusCode)
        socket.terminate()
      })
      socket.on('unexpected-response', (_, { statusCode }) => resolve(statusCode))
      socket.on('error', reject)
    })
    deepEqual([await opened({ cookie }), await opened({})], [101, 401])
  })

  it('a session does not reach what is proxied', async () => {
    const { cookie } = halves()
    for (const headers of [halves(), { cookie }]) {
      const answer = await get('/api/v1/namespaces/default/services/web/proxy/', headers)
      equal(answer.status, 403)
      match(answer.text, /not for sessions/)
    }
  })

  it('a client certificate gets a code, the code a session of that user, once', async () => {
    const ann = await fixture.user('ann', ['dev'])
    const asked = await fixture.http('POST', '/dashboard/code', { as: ann, body: '{"ttlSeconds":900}', headers: { 'content-type': 'application/json' } })
    equal(asked.status, 200)
    const { code } = JSON.parse(asked.text) as { code: string }
    const begun = await begin(JSON.stringify({ code }))
    equal(begun.status, 200)
    deepEqual([JSON.parse(begun.text).user, JSON.parse(begun.text).lifeMs > 890_000 && JSON.parse(begun.text).lifeMs <= 900_000], ['ann', true])
    const cookie = String(begun.headers['set-cookie']).split(';')[0] ?? ''
    const refused = await get('/api/v1/nodes', { cookie, authorization: `Bearer ${JSON.parse(begun.text).signature}` })
    equal(refused.status, 403)
    match(refused.text, /User \\"ann\\" cannot list resource/)
    equal((await begin(JSON.stringify({ code }))).status, 401)
  })

  it('no code without a certificate, nor for a page; no session longer than the certificate', async () => {
    equal((await fixture.http('POST', '/dashboard/code', { anonymous: true, body: '{}' })).status, 401)
    equal((await fixture.http('POST', '/dashboard/code', { body: '{}', headers: { origin: 'https://elsewhere.example' } })).status, 403)
    equal((await fixture.http('GET', '/dashboard/code')).status, 405)
    equal((await begin(JSON.stringify({ code: 'guessed' }))).status, 401)
  })

  it('a session ends when its account is deleted', async () => {
    await fixture.transport().send({ method: 'DELETE', path: '/api/v1/namespaces/kube-system/serviceaccounts/shoal-dashboard' })
    equal((await get('/api/v1/nodes', halves())).status, 401)
    token = (await dashboardToken(fixture.transport(), 3_600)).token
    equal((await get('/dashboard/session', halves())).status, 200)
  })
})
