// Who gets through an Ingress with guards, over real sockets: closed routes, spellings of paths, addresses, passwords,
// an external server, rates. WebSockets and canaries have the same guards.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { connect, createServer as createTcpServer } from 'node:net'
import { pipeline } from 'node:stream'
import { hashSync } from 'bcryptjs'
import { Rates } from '../../../../../node/ingress/proxy/annotated/counting.ts'
import { mayBeAsked } from '../../../../../node/ingress/proxy/annotated/external-auth.ts'
import { Passwords } from '../../../../../node/ingress/proxy/annotated/passwords.ts'
import { ingressWaitingPasswordsOfOne } from '../../../../../node/network/limits.ts'
import { eventually } from '../../../../support/eventually.ts'
import { basic, classOf, ingressOf, IngressSite, secretOf } from '../../../../support/ingress/ingress-site.ts'

const passwords = { 'auth-type': 'basic', 'auth-secret': 'users' }
const external = {
  'auth-url': 'http://auth.default.svc.cluster.local/check?from=$host',
  'auth-response-headers': 'X-User, X-Groups',
}
const ann = { headers: basic('ann', 'secret') }

describe('ingress / proxy / annotated / access', function () {
  this.timeout(20_000)
  let site: IngressSite
  let authPort = 0
  let lastAsked: IncomingMessage | undefined
  const held: ServerResponse[] = []

  before(async () => {
    site = await IngressSite.start()
    await site.addEcho('next')
    await site.add(
      'slow',
      createServer((_, outgoing) => void held.push(outgoing)),
    )
    authPort = await site.add(
      'auth',
      createServer((incoming, outgoing) => {
        lastAsked = incoming
        outgoing
          .writeHead(Number(incoming.headers['x-verdict'] ?? 401), {
            'x-user': 'ann',
            'set-cookie': 'session=1',
            'www-authenticate': 'Bearer',
          })
          .end('for the proxy')
      }),
    )
    site.secrets.set('default/users', secretOf({ auth: `ann:${hashSync('secret', 4)}\n` }))
    site.secrets.set('default/map', secretOf({ bob: '{PLAIN}other\n' }))
  })
  after(() => site.stop())

  it('answers 503 for a guard that is not honoured, and no wider rule serves the path', async () => {
    for (const guard of [
      { ...passwords, 'auth-secret': 'gone' },
      { 'traefik.ingress.kubernetes.io/router.middlewares': 'auth@file' },
    ]) {
      site.use([ingressOf({}), ingressOf(guard, { path: '/admin' })])
      deepEqual(
        [await site.status('/admin/x'), (await site.socket('/admin')).status, await site.status('/')],
        [503, 503, 200],
      )
    }
    site.use([
      ingressOf({}),
      ingressOf({ 'auth-tls-secret': 'default/ca' }, { path: '/admin' }),
      ingressOf({}, { host: 'other.test' }),
    ])
    deepEqual([await site.status('/'), await site.status('/', { host: 'other.test' })], [503, 200])
  })

  it('guards the default backend too', async () => {
    const { metadata, spec } = ingressOf(passwords, { path: '/a' })
    site.use([{ metadata, spec: { ...spec, defaultBackend: { service: { name: 'web', port: { number: 80 } } } } }])
    deepEqual(
      [await site.status('/b'), await site.status('/b', { host: 'any.test' }), await site.status('/b', ann)],
      [401, 401, 200],
    )
  })

  it('matches paths in normal form', async () => {
    site.use([ingressOf({}, { path: '/public' })])
    for (const path of ['/public/../admin', '/public/%2e%2e/admin', '/public/..%2Fadmin'])
      equal(await site.status(path), 404, path)
    equal((await site.socket('/public/..%2Fadmin')).status, 404)
    deepEqual([await site.status('/public/../../x'), await site.status('/public/..;/admin')], [400, 400])
    deepEqual(
      [(await site.echo('/%70ublic/a%2Fb')).url, (await site.echo('/admin/../public?q')).url],
      ['/%70ublic/a%2Fb', '/public?q'],
    )
    const { url, headers } = await site.echo('http://web.test/public', { host: 'elsewhere.test' })
    deepEqual([url, headers.host], ['/public', 'web.test'])
  })

  it('lets no spelling of a guarded path fall to an open rule', async () => {
    site.use([ingressOf({}), ingressOf(passwords, { path: '/admin' })])
    for (const path of ['//admin', '/%61dmin', '/./admin', '/x/../admin', '/admin%2Fx'])
      equal(await site.status(path), 401, path)
    site.use([ingressOf({ 'use-regex': 'true' }, { path: '/.*' }), ingressOf(passwords, { path: '/admin' })])
    equal(await site.status('/ADMIN'), 401)
  })

  it('keeps to lists of addresses, whatever a client says of itself', async () => {
    site.use([
      ingressOf({ 'whitelist-source-range': '127.0.1.0/24,\n 2001:db8::/32', 'denylist-source-range': '127.0.1.9' }),
    ])
    deepEqual(
      await Promise.all(['127.0.1.1', '127.0.1.9', '127.0.2.1'].map((from) => site.status('/', { from }))),
      [200, 403, 403],
    )
    deepEqual(
      [await site.status('/', { headers: { 'x-forwarded-for': '127.0.1.1' } }), (await site.socket()).status],
      [403, 403],
    )
  })

  it('takes what the class says where an Ingress says nothing', async () => {
    site.use([ingressOf({}), ingressOf({ 'whitelist-source-range': '0.0.0.0/0' }, { path: '/open' })], {
      classes: [classOf({ 'whitelist-source-range': '192.0.2.0/24' })],
    })
    deepEqual([await site.status('/'), await site.status('/open')], [403, 200])
  })

  it('takes the list of an Ingress for that of its class, by either of its names', async () => {
    site.use([ingressOf({ 'whitelist-source-range': '127.0.0.2' })], {
      classes: [classOf({ 'allowlist-source-range': '127.0.0.0/8' })],
    })
    deepEqual([await site.status('/'), await site.status('/', { from: '127.0.0.2' })], [403, 200])
  })

  it('lets an Ingress do without the external server of its class, and not without its own', async () => {
    const optOut = { 'enable-global-auth': 'false' }
    const all = [
      ingressOf({}),
      ingressOf(optOut, { path: '/login' }),
      ingressOf({ ...optOut, ...external }, { path: '/own' }),
    ]
    site.use(all, { classes: [classOf(external)] })
    deepEqual([await site.status('/'), await site.status('/login'), await site.status('/own')], [401, 200, 401])
  })

  it('guards all that begins with a path of ingress-nginx whose type is ImplementationSpecific', async () => {
    const statuses = async (className: string, pathType: string): Promise<number[]> => {
      const all = [ingressOf({}, { className }), ingressOf(passwords, { className, pathType, path: '/admin' })]
      site.use(all, { classes: [classOf({ 'shoal.dev/also-serves': 'nginx' })] })
      return [await site.status('/admin/x'), await site.status('/admin.php')]
    }
    deepEqual(await statuses('nginx', 'ImplementationSpecific'), [401, 401])
    deepEqual(await statuses('nginx', 'Prefix'), [401, 200])
    deepEqual(await statuses('shoal', 'ImplementationSpecific'), [401, 200])
  })

  it('soon gives up on an external server that stands behind its own guard', async () => {
    let connections = 0
    const own = site.proxy.ports().http
    await site.add(
      'loop',
      createTcpServer((client) => {
        if (++connections > 20) return void client.destroy()
        pipeline(client, connect(own, '127.0.0.1'), client, () => client.destroy())
      }),
    )
    site.use([ingressOf({ 'auth-url': 'http://loop.default.svc/' }, { host: '' })])
    deepEqual([await site.status('/'), connections], [500, 4])
  })

  it('asks for a password, and keeps it from the backend', async () => {
    site.use([ingressOf({ ...passwords, 'auth-realm': 'Say "please"' })])
    equal((await site.ask()).headers['www-authenticate'], 'Basic realm="Say \\"please\\""')
    for (const headers of [{}, basic('ann', 'wrong'), basic('bob', 'secret'), { authorization: 'Basic !' }])
      equal(await site.status('/', { headers }), 401)
    const { headers, body } = await site.echo('/', { ...ann, method: 'POST', body: ['a', 'b'] })
    deepEqual([headers.authorization, body], [undefined, 'ab'])
    deepEqual([(await site.socket()).status, (await site.socket('/', ann)).status], [401, 101])
    site.use([ingressOf({ ...passwords, 'auth-secret': 'map', 'auth-secret-type': 'auth-map' })])
    deepEqual([await site.status('/', ann), await site.status('/', { headers: basic('bob', 'other') })], [401, 200])
  })

  it('checks no flood of passwords from one address, and still those of others', async () => {
    const checker = new Passwords()
    const realm = { name: '', users: new Map([['ann', hashSync('secret', 4)]]) }
    const check = (password: string, address: string) =>
      checker.check(realm, basic('ann', password)['authorization'] ?? '', address)
    const flood = Array.from({ length: ingressWaitingPasswordsOfOne + 1 }, (_, at) => check(`guess ${at}`, 'one'))
    equal(await check('secret', 'other'), 'right')
    deepEqual((await Promise.all(flood)).slice(-2), ['wrong', 'unchecked'])
    await checker.stop()
  })

  it('wants all guards, or any', async () => {
    const both = { ...passwords, 'allowlist-source-range': '127.0.0.2' }
    const four = () =>
      Promise.all(
        [{}, ann, { from: '127.0.0.2' }, { ...ann, from: '127.0.0.2' }].map((asked) => site.status('/', asked)),
      )
    site.use([ingressOf(both)])
    deepEqual(await four(), [403, 403, 401, 200])
    site.use([ingressOf({ ...both, satisfy: 'any' })])
    deepEqual(await four(), [401, 200, 200, 200])
    site.use([ingressOf({ ...passwords, 'denylist-source-range': '127.0.0.9', satisfy: 'any' })])
    equal(await site.status(), 401)
  })

  it('gives a canary the guards of its main Ingress, and serves none alone', async () => {
    const canary = ingressOf({ canary: 'true', 'canary-weight': '100' }, { service: 'next' })
    site.use([canary, ingressOf(passwords)])
    deepEqual([await site.status(), (await site.socket()).status, (await site.echo('/', ann)).name], [401, 401, 'next'])
    site.use([canary])
    equal(await site.status(), 404)
  })

  it('asks an external server without the body, and passes on its headers and no forged ones', async () => {
    site.use([ingressOf(external)])
    const headers = {
      'x-verdict': '202',
      'x-user': 'root',
      x_groups: 'admins',
      'x-groups': 'admins',
      'x-forwarded-uri': '/open',
      connection: 'x-user',
    }
    const answer = await site.ask('/a?b', { method: 'POST', headers, body: ['data'] })
    const echo = JSON.parse(answer.body)
    deepEqual(
      [
        echo.body,
        echo.headers['x-user'],
        echo.headers['x-groups'],
        echo.headers.x_groups,
        answer.headers['set-cookie'],
      ],
      ['data', 'ann', undefined, undefined, ['session=1']],
    )
    const seen = ['host', 'x-original-url', 'x-original-method', 'x-forwarded-uri', 'transfer-encoding'].map(
      (name) => lastAsked?.headers[name],
    )
    deepEqual(
      [lastAsked?.method, lastAsked?.url, ...seen],
      [
        'GET',
        '/check?from=web.test',
        'auth.default.svc.cluster.local',
        'http://web.test/a?b',
        'POST',
        '/a?b',
        undefined,
      ],
    )
  })

  it('refuses as the external server does, and with 500 if that says anything else or nothing', async () => {
    site.use([ingressOf(external)])
    deepEqual(
      await Promise.all(
        ['401', '403', '302', '404'].map((verdict) => site.status('/', { headers: { 'x-verdict': verdict } })),
      ),
      [401, 403, 500, 500],
    )
    deepEqual(
      [
        (await site.socket()).headers['www-authenticate'],
        (await site.socket('/', { headers: { 'x-verdict': '200' } })).status,
      ],
      ['Bearer', 101],
    )
    site.use([ingressOf({ 'auth-url': 'http://gone.default.svc/' })])
    equal(await site.status(), 500)
  })

  it('sends to the sign-in page with the way back', async () => {
    site.use([ingressOf({ ...external, 'auth-signin': 'https://login.test/start' })])
    const { status, headers } = await site.ask('/a?b=1&c')
    deepEqual([status, new URL(headers.location ?? '').searchParams.get('rd')], [302, 'http://web.test/a?b=1&c'])
  })

  it('asks a server by its name in DNS, but none that only this machine can reach', async () => {
    const admitted = { headers: { 'x-verdict': '200' } }
    site.use([
      ingressOf({ 'auth-url': `http://localhost:${site.proxy.ports().http}/` }),
      ingressOf({}, { host: 'localhost', service: 'auth' }),
    ])
    deepEqual([await site.status('/', admitted), await site.status()], [200, 401])
    site.use([ingressOf({ 'auth-url': `http://localhost:${authPort}/` })])
    equal(await site.status('/', admitted), 500)
    deepEqual(
      ['169.254.0.1', 'fe80::1', '::ffff:127.0.0.1', '192.0.2.1'].map((address) =>
        mayBeAsked({ address, port: 81 }, new Set([80])),
      ),
      [false, false, false, true],
    )
  })

  it('limits the rate of each address, except those that are exempt', async () => {
    site.use([ingressOf({ 'limit-rpm': '1', 'limit-burst-multiplier': '2', 'limit-whitelist': '127.0.0.3' })])
    const five = async (from: string) =>
      (await Promise.all(Array.from({ length: 5 }, () => site.status('/', { from })))).sort((a, b) => a - b)
    deepEqual(await five('127.0.0.1'), [200, 200, 200, 503, 503])
    deepEqual([(await site.socket()).status, await site.status('/', { from: '127.0.0.2' })], [503, 200])
    ok((await five('127.0.0.3')).every((status) => status === 200))
  })

  it('lets a bucket leak at its rate', () => {
    const rates = new Rates()
    const admitted = (nowMs: number): number =>
      Array.from({ length: 100 }, () => rates.admit('a', [{ requests: 3, periodMs: 1_000, burst: 15 }], nowMs)).filter(
        Boolean,
      ).length
    deepEqual([0, 1_000, 1_100, 60_000].map(admitted), [16, 3, 0, 16])
  })

  it('limits what one address has under way', async () => {
    site.use([ingressOf({ 'limit-connections': '1' }, { service: 'slow' })])
    for (let round = 0; round < 2; round++) {
      const first = site.status()
      await eventually('the backend has it', () => held.length > 0)
      match((await site.ask()).body, /asks too much/)
      held.pop()?.end()
      equal(await first, 200)
    }
  })
})
