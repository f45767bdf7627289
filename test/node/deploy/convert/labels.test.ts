// Labels for a proxy, from the Compose file to the answers of the Ingress. test/e2e/kubernetes/conda-labels.test.ts
// compares the same requests with real Traefik.
import { deepEqual, equal, match, throws } from 'node:assert/strict'
import { createServer } from 'node:http'
import type { ConvertOptions } from '../../../../node/deploy/convert/types.ts'
import { needsOf } from '../../../../node/deploy/history/revisions.ts'
import { closedAnnotation, middlewaresAnnotation } from '../../../../node/ingress/model/ingress/middlewares.ts'
import { objectionTo } from '../../../../node/ingress/model/ingress/unhonoured.ts'
import { secretHash } from '../../../support/docker/label-cases.ts'
import { basic, ingressOf, IngressSite } from '../../../support/ingress/ingress-site.ts'
import { type Converted, converted } from '../../../support/projects/folders.ts'

const user = `ada:${secretHash}`
const host = 'routers.a.rule=Host(`web.test`)'
const nginx = 'nginx.ingress.kubernetes.io/'

const project = (services: object, top: object = {}, options?: ConvertOptions): Converted =>
  converted(JSON.stringify({ services, ...top }), options)
const labelled = (...labels: readonly string[]): object => ({
  image: 'a',
  expose: [80],
  labels: labels.map((label) => `traefik.http.${label}`),
})
const web = (...labels: readonly string[]): Converted => project({ web: labelled(...labels) })
const annotationOf = (result: Converted, key: string): string | undefined =>
  result.all('Ingress')[0]?.metadata.annotations?.[key]

describe('deploy / convert / labels', () => {
  let site: IngressSite
  before(async () => {
    site = await IngressSite.start()
    for (const name of ['web', 'api']) await site.addEcho(`shop/${name}-http`, name)
  })
  after(() => site.stop())

  function serve(result: Converted): void {
    for (const secret of result.all('Secret')) site.secrets.set(`shop/${secret.metadata.name}`, secret)
    const byNumber = JSON.stringify(result.all('Ingress')).replaceAll('{"name":"http"}', '{"number":80}')
    const classes = [
      {
        metadata: { name: 'shoal', annotations: { 'ingressclass.kubernetes.io/is-default-class': 'true' } },
        spec: { controller: 'shoal.dev/ingress' },
      },
    ]
    site.use(JSON.parse(byNumber), { classes })
  }
  const statuses = (...paths: readonly string[]): Promise<number[]> =>
    Promise.all(paths.map((path) => site.status(path)))

  it('gives each path to the router with the highest priority, as a prefix of text', async () => {
    const password = [`middlewares.p.basicauth.users=${user}`, 'routers.b.middlewares=p']
    const result = web(host, 'routers.b.rule=Host(`web.test`) && (PathPrefix(`/admin`) || Path(`/x`))', ...password)
    deepEqual(result.warnings, [])
    serve(result)
    deepEqual(await statuses('/', '/admin', '/admin.php', '/x', '/x/y'), [200, 401, 401, 401, 200])
    equal(result.all('Ingress').at(-1)?.spec?.rules?.[0]?.http?.paths[0]?.path, '/')
    deepEqual(needsOf(result.conversion.objects), [`secret/${result.names('Secret')[0]}`])
    const open = 'routers.a.rule=Host(`web.test`) && PathPrefix(`/open`)'
    serve(web(open, 'routers.b.rule=Host(`web.test`)', 'routers.b.priority=99', ...password))
    deepEqual(await statuses('/', '/open'), [401, 401])
    serve(web('routers.a.rule=Host(`web.test`) && !PathPrefix(`/metrics`)'))
    deepEqual(await statuses('/', '/metrics'), [200, 404])
  })

  it('takes the guards of the router for HTTPS, whatever the one for HTTP lacks', () => {
    const secure = ['routers.s.rule=Host(`web.test`)', 'routers.s.tls=true', 'routers.s.middlewares=p']
    const definitions = [`middlewares.p.basicauth.users=${user}`, 'middlewares.r.redirectscheme.scheme=https']
    for (const plain of [
      ['routers.a.entrypoints=web', 'routers.a.tls=true'],
      ['routers.a.entrypoints=web'],
      ['routers.a.priority=999'],
      [],
    ]) {
      const result = web(host, 'routers.a.middlewares=r', ...plain, ...secure, ...definitions)
      deepEqual(result.warnings, [])
      equal(annotationOf(result, `${nginx}auth-type`), 'basic')
      equal(annotationOf(result, `${nginx}force-ssl-redirect`), 'true')
    }
    // Under Traefik, this one may have had TLS from its entry point, or not.
    const uncertain = web(host, 'routers.a.priority=999', ...secure, ...definitions)
    equal(annotationOf(uncertain, `${nginx}auth-type`), 'basic')
    const alone = web('routers.a.rule=Host(`b.test`)', 'routers.a.middlewares=r', ...secure, ...definitions)
    equal(alone.all('Ingress').length, 2)
    match(web(host, 'routers.a.middlewares=r', 'routers.a.entrypoints=web', ...definitions).warnings.join(), /left out/)
    const inLan = web(host, 'routers.a.tls=true', 'routers.a.entrypoints=lan', ...secure, ...definitions)
    equal(annotationOf(inLan, `${nginx}auth-type`), 'basic')
    equal(annotationOf(web(host, 'routers.a.entrypoints=web'), 'shoal.dev/acme'), 'false')
  })

  const using = (...options: readonly string[]): readonly string[] => [
    'routers.a.middlewares=m',
    ...options.map((option) => `middlewares.m.${option}`),
  ]
  const closing: readonly (readonly [RegExp, readonly string[]])[] = [
    [/auth@file is not defined.*x-shoal\.traefik_files/, ['routers.a.middlewares=auth@file']],
    [/m is not defined. Deploy the project/, using()],
    [/kind that is not supported \(plugin\)/, using('plugin.crowdsec.enabled=true')],
    [/option ipstrategy\.depth/, using('ipallowlist.sourcerange=0.0.0.0/0', 'ipallowlist.ipstrategy.depth=1')],
    [/has no sourcerange/, using('ipallowlist.sourcerange=')],
    [/write every \$ as \$\$/, using('basicauth.users=ada:mangled')],
    [/option usersFile/, using('basicauth.usersFile=/users')],
    [/SERVICE\.PROJECT/, using('forwardauth.address=http://authelia:9091/verify')],
    [/chain without end/, using('chain.middlewares=m')],
    [/option allowedHosts/, using('headers.allowedHosts=a.test')],
    [/tls\.options/, ['routers.a.tls.options=clients@file']],
    [/option middleware,.*did you mean middlewares\?.*remove it.*protection/, ['routers.a.middleware=m']],
    [/option colour, which is not supported\. Correct that label/, ['routers.a.colour=red']],
    [/option sourceRanges,.*did you mean sourcerange\?/, using('ipallowlist.sourceRanges=10.0.0.0/8')],
    [/\(ipalowlist\).*did you mean ipallowlist\?/, using('ipalowlist.sourcerange=10.0.0.0/8')],
    [/service nas@file/, ['routers.a.service=nas@file']],
    [/because of Method/, ['routers.b.rule=Host(`web.test`) && Method(`POST`)', 'routers.b.middlewares=x']],
    [/because of its syntax/, ['routers.b.rule=Host(`web.test`) && PathPrefix(`/a`', 'routers.b.middlewares=x']],
    [
      /List f first/,
      [
        'routers.a.middlewares=s,f',
        'middlewares.s.stripprefix.prefixes=/a',
        'middlewares.f.forwardauth.address=http://web/verify',
      ],
    ],
  ]
  for (const [message, labels] of closing) {
    it(`closes the route: ${message.source}`, async () => {
      const result = web(host, ...labels)
      match(result.warnings.find((warning) => warning.includes('web.test is closed')) ?? '', message)
      serve(result)
      equal(await site.status(), 503)
    })
  }

  it('closes routes on a node that does not know its annotations', async () => {
    // Such a node judges them by their names alone.
    for (const key of [middlewaresAnnotation, closedAnnotation]) equal(objectionTo(`${key}2`, '{}')?.closes, 'paths')
    equal(objectionTo(closedAnnotation, 'a label is unknown')?.why, 'says that a label is unknown')
    for (const value of [
      '[]',
      '{"newer":true}',
      '{"allowlists":["x"]}',
      '{"paths":[{"regex":"(","replacement":""}]}',
    ]) {
      site.use([ingressOf({ [middlewaresAnnotation]: value })])
      equal(await site.status(), 503, value)
    }
  })

  it("finds middlewares in x-shoal, in Traefik's file, and in another project", async () => {
    const services = { web: labelled(host, 'routers.a.middlewares=all@file,none@file') }
    const own = { traefik_files: 'dynamic.yml', middlewares: { 'none@file': {} } }
    const middlewares = {
      all: { chain: { middlewares: ['login', 'headers'] } },
      login: { basicAuth: { users: [user], removeHeader: true, headerField: 'X-User' } },
      headers: { headers: { customResponseHeaders: { 'X-Price': '$5' } } },
    }
    const files = { 'dynamic.yml': JSON.stringify({ http: { middlewares } }) }
    serve(converted({ ...files, 'compose.yaml': JSON.stringify({ services, 'x-shoal': own }) }))
    equal(await site.status(), 401)
    const asked = { headers: { ...basic('ada', 'secret'), 'x-user': 'root' } }
    const { headers } = await site.echo('/', asked)
    deepEqual([headers['x-user'], headers.authorization], ['ada', undefined])
    equal((await site.ask('/', asked)).headers['x-price'], '$5')

    const defining = (name: string): Converted =>
      project({ sso: labelled('middlewares.m.forwardauth.address=http://sso:9091/verify') }, { name })
    const among = (...names: readonly string[]): Converted => {
      const otherServices = names.flatMap((name) => defining(name).all('Service'))
      return project({ web: labelled(host, 'routers.a.middlewares=m@docker') }, {}, { otherServices })
    }
    equal(annotationOf(among('login'), `${nginx}auth-url`), 'http://sso-ip.login.svc:9091/verify')
    match(among('login', 'other').warnings.join(), /has several definitions/)
  })

  it('relays the refusal of a server for forward authentication, up to a limit', async () => {
    const server = createServer((asked, answer) => {
      const size = Number(asked.headers['x-size'])
      answer.writeHead(302, { location: `https://login.test/?rd=${asked.headers['x-forwarded-uri']}` })
      answer.end('x'.repeat(size))
    })
    await site.add('login/sso', server)
    serve(web(host, ...using('forwardauth.address=http://sso.login.svc/verify')))
    const { status, headers, body } = await site.ask('/a', { headers: { 'x-size': '100000' } })
    deepEqual([status, headers.location, body.length], [302, 'https://login.test/?rd=/a', 100_000])
    equal(await site.status('/a', { headers: { 'x-size': '300000' } }), 500)
  })

  // Traefik 3.7.1 serves the second request, and later versions refuse it.
  it('strips a prefix, but makes no dot segment by that', async () => {
    serve(web(host, ...using('stripprefix.prefixes=/api')))
    const { url, headers } = await site.echo('/api/a?b', { headers: { 'x-forwarded-prefix': '/own' } })
    deepEqual([url, headers['x-forwarded-prefix']], ['/a?b', '/api'])
    equal(await site.status('/api../admin'), 400)
  })

  it('admits only those whom the labels and the owner both admit', async () => {
    const services = { web: labelled(host, ...using('ipwhitelist.sourcerange=127.0.0.2, 127.0.0.3')) }
    const routes = new Map([['web.test', { site: false, ranges: ['127.0.0.3/32', '127.0.0.4/32'] }]])
    serve(project(services, {}, { routes }))
    const asked = [2, 3, 4].map((last) => site.status('/', { from: `127.0.0.${last}` }))
    deepEqual(await Promise.all(asked), [403, 200, 403])
    deepEqual(project(services, {}, { routes: new Map() }).all('Ingress'), [])
  })

  it('opens each port that a router leads to, and none of a disabled service', () => {
    const result = web(
      ...[host, 'routers.a.service=a', 'services.a.loadbalancer.server.port=9000'],
      ...['routers.b.rule=Host(`b.test`)', 'routers.b.service=b', 'services.b.loadbalancer.server.port=9001'],
    )
    const ports = result.one('NetworkPolicy', 'web').spec?.ingress?.flatMap((rule) => rule.ports ?? [])
    deepEqual(
      ports?.map(({ port }) => port),
      ['http', 9000, 9001],
    )
    deepEqual(
      project({ web: { image: 'a', labels: ['traefik.enable=false', `traefik.http.${host}`] } }).all('Ingress'),
      [],
    )
  })

  it("serves Caddy's labels, and closes a host with another directive", async () => {
    const api = { image: 'a', labels: { caddy: 'http://web.test', 'caddy.reverse_proxy': '/api/* {{upstreams 80}}' } }
    const withRoot = (more: object): Converted => {
      const labels = { caddy: 'http://web.test', 'caddy.reverse_proxy': '{{upstreams}}', ...more }
      return project({ api, web: { image: 'a', labels } })
    }
    serve(withRoot({}))
    deepEqual([(await site.echo('/api/a')).name, (await site.echo('/api')).name], ['api', 'web'])
    serve(withRoot({ 'caddy.basic_auth.ada': secretHash }))
    deepEqual(await statuses('/', '/api/a'), [401, 401])
    serve(withRoot({ 'caddy.import': 'auth' }))
    deepEqual(await statuses('/', '/api/a'), [503, 503])
  })

  it('serves VIRTUAL_HOST, and says that the proxy is not needed', async () => {
    const environment = { VIRTUAL_HOST: 'web.test,b.test', VIRTUAL_PORT: 80, VIRTUAL_PATH: '/app/', VIRTUAL_DEST: '/' }
    const result = project({ web: { image: 'a', environment }, proxy: { image: 'nginxproxy/nginx-proxy:1.6' } })
    match(result.warnings.join(), /services\.proxy.*is no longer needed/)
    serve(result)
    equal((await site.echo('/app/a?b', { host: 'b.test' })).url, '/a?b')
    equal(await site.status('/'), 404)
  })

  it('puts a password before a host, and redirects www to it', async () => {
    const withUsers = (users: unknown): Converted =>
      project({ web: { image: 'a', 'x-shoal': { host: 'web.test', port: 80, basic_auth: users, redirect_www: true } } })
    serve(withUsers([user, 'bob:{PLAIN}two words']))
    equal(await site.status(), 401)
    equal(await site.status('/', { headers: basic('bob', 'two words') }), 200)
    const { status, headers } = await site.ask('/a?b', { host: 'www.web.test' })
    deepEqual([status, headers.location], [308, 'http://web.test/a?b'])
    for (const users of ['', null, [], 'ada:secret', 'ada:{PLAIN}', 'ada:{PLAIN}a:b'])
      throws(() => withUsers(users), /basic_auth.*must be USER:HASH/)
  })
})
