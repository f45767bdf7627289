// What annotations do to requests that are admitted, over real sockets: redirects, rewrites, sizes, times, CORS,
// affinity, canaries, and the defaults of a class that Shoal has taken over.
import { deepEqual, equal, match, notEqual, ok } from 'node:assert/strict'
import { createServer } from 'node:http'
import { reservePort } from '../../../../support/network/ports.ts'
import { type Answer, type Asked, classOf, ingressOf, IngressSite } from '../../../../support/ingress/ingress-site.ts'

const cookieIn = ({ headers }: Answer): string => headers['set-cookie']?.[0]?.split(';')[0] ?? ''

describe('ingress / proxy / annotated / gate', function () {
  this.timeout(20_000)
  let site: IngressSite
  const redirect = async (path: string, asked?: Asked): Promise<string> =>
    site.ask(path, asked).then(({ status, headers }) => `${status} ${headers.location ?? ''}`.trim())
  const servedBy = async (headers = {}, path = '/'): Promise<string> => (await site.echo(path, { headers })).name

  before(async () => {
    site = await IngressSite.start()
    for (const service of ['next', 'blog/web']) await site.addEcho(service)
    for (const name of ['a', 'b', 'c']) await site.addEcho('many', name)
    await site.add('silent', createServer())
  })
  after(() => site.stop())

  it('leaves an Ingress of the class shoal as it was, and gives one of nginx the defaults that it had there', async () => {
    const large = { method: 'POST', body: ['x'.repeat(2 ** 20 + 1)], headers: { connection: 'keep-alive' } }
    const ingresses = [
      ingressOf({}, { tls: 'pair' }),
      ingressOf({}, { host: 'old.test', className: 'nginx', tls: 'pair' }),
      ingressOf({}, { host: 'plain.test', className: 'nginx' }),
    ]
    site.use(ingresses)
    deepEqual([await site.status('/', large), await site.status('/', { host: 'old.test' })], [200, 404])
    site.use(ingresses, { classes: [classOf({ 'shoal.dev/also-serves': 'nginx' })] })
    deepEqual([await site.status('/', large), await site.status('/', { ...large, host: 'plain.test' })], [200, 413])
    equal(await redirect('/a?b', { host: 'old.test' }), '308 https://old.test/a?b')
  })

  it('sends HTTP to HTTPS where it is told to, but no challenge of ACME', async () => {
    const forced = [
      { 'force-ssl-redirect': 'true' },
      { 'nginx.org/redirect-to-https': 'True' },
      { 'traefik.ingress.kubernetes.io/router.entrypoints': 'websecure' },
    ]
    for (const annotations of forced) {
      site.use([ingressOf(annotations)])
      deepEqual(
        [await redirect('/a'), await redirect('/.well-known/acme-challenge/x')],
        ['308 https://web.test/a', '200'],
      )
    }
    site.use([ingressOf({ 'ssl-redirect': 'true' })])
    equal(await redirect('/'), '200')
    const acme = { secured: new Set(['web.test']), pending: new Set<string>() }
    site.use([ingressOf({}), ingressOf({ 'ssl-redirect': 'false' }, { path: '/plain' })], { acme })
    deepEqual([await redirect('/'), await redirect('/plain')], ['308 https://web.test/', '200'])
  })

  it('redirects for ever, for now, to the root of the application, and from www', async () => {
    site.use([
      ingressOf({ 'permanent-redirect': 'https://new.test$request_uri' }, { path: '/old' }),
      ingressOf({ 'temporal-redirect': 'https://new.test/ü', 'temporal-redirect-code': '307' }, { path: '/away' }),
      ingressOf({ 'app-root': '/app', 'from-to-www-redirect': 'true' }, { path: '/app' }),
    ])
    deepEqual(await Promise.all(['/old/a?b', '/away', '/', '/app'].map((path) => redirect(path))), [
      '301 https://new.test/old/a?b',
      '307 https://new.test/%C3%BC',
      '302 http://web.test/app',
      '200',
    ])
    equal(await redirect('/app?x', { host: 'www.web.test' }), '308 http://web.test/app?x')
  })

  it('rewrites paths by their groups, for WebSockets too', async () => {
    const annotations = {
      'use-regex': 'true',
      'rewrite-target': '/$2',
      'x-forwarded-prefix': '/something',
      'upstream-vhost': 'inner.test',
    }
    site.use([ingressOf(annotations, { path: '/something(/|$)(.*)', pathType: 'ImplementationSpecific' })])
    const urls = await Promise.all(
      ['/something', '/something/', '/SomeThing/new?a=1', '/something/a%20b%0d%0a%3f'].map(
        async (path) => (await site.echo(path)).url,
      ),
    )
    deepEqual(urls, ['/', '/', '/new?a=1', '/a%20b%0D%0A%3F'])
    const { url, headers } = JSON.parse((await site.socket('/something/ws')).body)
    deepEqual(
      [url, headers.host, headers['x-forwarded-prefix'], await site.status('/somethingelse')],
      ['/ws', 'inner.test', '/something', 404],
    )
  })

  it('rewrites as nginx does: not a path to itself, queries joined, never out of the folder', async () => {
    site.use([ingressOf({ 'rewrite-target': '/' }), ingressOf({ 'rewrite-target': '/' }, { path: '/flat' })])
    deepEqual([(await site.echo('/a/b')).url, (await site.echo('/flat/b?c')).url], ['/a/b', '/?c'])
    site.use([ingressOf({ 'rewrite-target': '/static/$1?own=1' }, { path: '/files(.*)' })])
    deepEqual([(await site.echo('/filesx?q')).url, await site.status('/files../secret')], ['/static/x?own=1&q', 400])
  })

  it('tries longer patterns first, and closes all that an unreadable one may mean', async () => {
    const regex = { 'use-regex': 'true' }
    site.use([
      ingressOf(regex, { path: '/.*' }),
      ingressOf(regex, { path: '/v[0-9]+/', service: 'next' }),
      ingressOf(regex, { path: '/admin/(?!open)' }),
    ])
    deepEqual(
      [await servedBy({}, '/v12/a'), await servedBy({}, '/vx/a'), await site.status('/admin/secret')],
      ['next', 'web', 503],
    )
  })

  it('lets no pattern take the paths of another namespace', async () => {
    site.use([
      ingressOf({}, { path: '/cart' }),
      ingressOf({ 'use-regex': 'true' }, { namespace: 'blog', path: '/(cart|news|anything).*' }),
    ])
    deepEqual([await servedBy({}, '/cart/pay'), await servedBy({}, '/news')], ['web', 'blog/web'])
    site.use([ingressOf({}), ingressOf({ canary: 'true', 'canary-weight': '100' }, { namespace: 'blog' })])
    equal(await servedBy(), 'web')
  })

  it('refuses a body that is too long, whether its length is told or not', async () => {
    site.use([ingressOf({ 'proxy-body-size': '1k' })])
    const post = (bytes: number, headers = {}) =>
      site.status('/', { method: 'POST', headers, body: ['x'.repeat(1_000), 'x'.repeat(bytes - 1_000)] })
    deepEqual(
      [
        await post(1_024),
        await post(1_025),
        await post(1_024, { 'content-length': '1024' }),
        await post(1_025, { 'content-length': '1025' }),
      ],
      [200, 413, 200, 413],
    )
  })

  it('gives up on a silent backend, and not at once for a time that no timer can hold', async () => {
    const post = { method: 'POST', body: ['x'] }
    site.use([ingressOf({ 'proxy-read-timeout': '1' }, { service: 'silent' })])
    deepEqual(await Promise.all([site.status(), site.status('/', post)]), [504, 504])
    site.use([
      ingressOf({
        'proxy-read-timeout': '99999999',
        'proxy-send-timeout': '99999999',
        'proxy-connect-timeout': '99999999',
      }),
    ])
    deepEqual([await site.status(), await site.status('/', post)], [200, 200])
  })

  it('gives up on a backend that takes no more of a body', async () => {
    site.use([ingressOf({ 'proxy-send-timeout': '1' }, { service: 'silent' })])
    equal(
      await site.status('/', { method: 'POST', headers: { connection: 'keep-alive' }, body: ['x'.repeat(2 ** 25)] }),
      504,
    )
  })

  it('takes no host that would change a URL, and no pattern of any length', async () => {
    site.use([
      ingressOf({ 'force-ssl-redirect': 'true' }, { host: '' }),
      ingressOf({ 'use-regex': 'true' }, { path: `/${'('.repeat(500_000)}${')'.repeat(500_000)}` }),
    ])
    deepEqual([await site.status('/', { host: 'any.test/public?' }), await site.status()], [400, 503])
  })

  it('answers preflights before the guards, and marks all answers for allowed origins', async () => {
    site.use([
      ingressOf({
        'enable-cors': 'true',
        'cors-allow-origin': 'https://*.app.test, https://one.test',
        'cors-max-age': '600',
        'denylist-source-range': '127.0.0.1',
      }),
    ])
    const from = async (origin: string, method = 'GET') =>
      site
        .ask('/', { method, headers: { origin } })
        .then(({ status, headers }) => [status, headers['access-control-allow-origin']])
    deepEqual(
      [await from('https://a.app.test', 'OPTIONS'), await from('https://one.test')],
      [
        [204, 'https://a.app.test'],
        [403, 'https://one.test'],
      ],
    )
    for (const origin of ['https://a.b.app.test', 'https://one.test.evil.test', 'http://one.test'])
      deepEqual(await from(origin, 'OPTIONS'), [403, undefined])
    site.use([ingressOf({ 'enable-cors': 'true' })])
    deepEqual(
      [await from('https://any.test'), (await site.socket()).headers['access-control-max-age']],
      [[200, '*'], '1728000'],
    )
  })

  it('keeps a client with its endpoint by a cookie', async () => {
    site.use([
      ingressOf(
        {
          affinity: 'cookie',
          'session-cookie-name': 'route',
          'session-cookie-max-age': '60',
          'session-cookie-samesite': 'lax',
        },
        { service: 'many' },
      ),
    ])
    const firsts = await Promise.all(Array.from({ length: 24 }, () => site.ask()))
    match(firsts[0]?.headers['set-cookie']?.[0] ?? '', /^route=[\w.]+; Path=\/; Max-Age=60; HttpOnly; SameSite=Lax$/)
    ok(new Set(firsts.map(({ body }) => JSON.parse(body).name)).size > 1)
    for (const first of firsts) {
      const again = await site.ask('/', { headers: { cookie: `a=b; ${cookieIn(first)}` } })
      deepEqual([JSON.parse(again.body).name, cookieIn(again)], [JSON.parse(first.body).name, ''])
    }
  })

  it('moves no persistent client to a new endpoint, and moves one whose own has failed', async () => {
    const sticky = ingressOf(
      { affinity: 'cookie', 'affinity-mode': 'persistent', 'session-cookie-change-on-failure': 'true' },
      { service: 'growing' },
    )
    const many = site.services.get('default/many') ?? []
    site.services.set('default/growing', many.slice(0, 1))
    site.use([sticky])
    const cookies = (await Promise.all(Array.from({ length: 12 }, () => site.ask()))).map(cookieIn)
    site.services.set('default/growing', many)
    site.use([sticky])
    deepEqual(new Set(await Promise.all(cookies.map((cookie) => servedBy({ cookie })))), new Set(['a']))
    site.services.set('default/growing', [await reservePort(), ...many.slice(1, 2)])
    site.use([sticky])
    const moved = cookieIn(await site.ask('/', { headers: { cookie: cookies[0] ?? '' } }))
    notEqual(moved, '')
    site.services.set('default/growing', many)
    site.use([sticky])
    equal(await servedBy({ cookie: moved }), 'b')
  })

  it('chooses a canary by header, then cookie, then weight', async () => {
    const use = (rule: { readonly [name: string]: string }, service = 'next'): void =>
      site.use([ingressOf({}), ingressOf({ canary: 'true', ...rule }, { service })])
    use({ 'canary-by-header': 'X-Try', 'canary-by-cookie': 'try' })
    const asked = [
      {},
      { 'x-try': 'always' },
      { cookie: 'try=always' },
      { 'x-try': 'never', cookie: 'try=always' },
      { 'x-try': 'other', cookie: 'try=always' },
    ]
    deepEqual(await Promise.all(asked.map((headers) => servedBy(headers))), ['web', 'next', 'next', 'web', 'next'])
    use({ 'canary-by-header': 'X-Try', 'canary-by-header-value': 'yes' })
    deepEqual([await servedBy({ 'x-try': 'yes' }), await servedBy({ 'x-try': 'always' })], ['next', 'web'])
    use({ 'canary-by-header': 'X-Try', 'canary-by-header-pattern': '^v[23]' })
    deepEqual([await servedBy({ 'x-try': 'v2.1' }), await servedBy({ 'x-try': 'v1' })], ['next', 'web'])
    use({ 'canary-weight': '500', 'canary-weight-total': '1000' })
    deepEqual(new Set(await Promise.all(Array.from({ length: 40 }, () => servedBy()))), new Set(['web', 'next']))
    use({ 'canary-weight': '100' }, 'gone')
    equal(await servedBy(), 'web')
  })

  it('keeps a client with affinity on its side of a canary', async () => {
    const main = ingressOf({ affinity: 'cookie' })
    const use = (weight: string): void =>
      site.use([main, ingressOf({ canary: 'true', 'canary-weight': weight }, { service: 'next' })])
    use('100')
    const cookie = cookieIn(await site.ask())
    use('0')
    deepEqual([await servedBy({ cookie }), await servedBy()], ['next', 'web'])
  })
})
