// `shoal why` for Ingresses, routes and URLs. A server of the test stands where the proxy would, and answers as it is
// told.
import { deepEqual, doesNotMatch, match } from 'node:assert/strict'
import { createServer } from 'node:http'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import { bootstrapGatewayApi } from '../../../../node/ingress/definitions/bootstrap.ts'
import { urlLines } from '../../../../node/cli/why/url-lines.ts'
import { explained } from '../../../../node/cli/why/reading.ts'
import { type Attempt, whyUrl } from '../../../../node/why/url.ts'
import { statusConfigMap } from '../../../../node/acme/model/account.ts'
import { recordConfigMap } from '../../../../node/acme/model/records.ts'
import type { CertificateRecord } from '../../../../node/acme/model/records.ts'
import { configMaps } from '../../../../node/client/resource-types.ts'
import { eventually } from '../../../support/eventually.ts'
import { reservePort } from '../../../support/network/ports.ts'
import { ingress, pod, saysSoon, service, SmallCluster, unready } from './small-cluster.ts'

const tls = (host: string, secret: string): string => `tls: [{hosts: [${host}], secretName: ${secret}}]`

describe('cli / why / sites', function () {
  this.timeout(120_000)
  let cluster: SmallCluster
  const servers: Server[] = []
  const ports = { plain: 0, secure: 0, closed: 0 }

  /** `/502` answers 502, and `/secure` sends on to HTTPS. */
  function answer({ url = '', headers: { host = '' } }: IncomingMessage, response: ServerResponse): void {
    if (url === '/secure') response.writeHead(308, { location: `https://${host.split(':')[0]}:${ports.secure}/` })
    else if (url === '/loop') response.writeHead(308, { location: url })
    else response.writeHead(Number(/\d{3}$/.exec(url)?.[0] ?? 200))
    response.end()
  }

  before(async () => {
    cluster = await SmallCluster.start()
    await cluster.fill('shop', pod('web') + service('web') + pod('sick', unready) + service('sick'))
    const own = await cluster.certificate('shop.example.test')
    await cluster.tlsSecret('shop', 'own', own)
    await cluster.apply(
      'shop',
      ingress('web', 'shop.example.test', 'web', { spec: tls('shop.example.test', 'own') }) +
        ingress('api', 'shop.example.test', 'sick', { path: '/api' }),
    )
    servers.push(createServer(answer), createSecureServer({ cert: own.certificate, key: own.privateKey }, answer))
    Object.assign(ports, { plain: await reservePort(), secure: await reservePort(), closed: await reservePort() })
    await Promise.all(
      servers.map(
        (server, at) =>
          new Promise<void>((resolve) => server.listen(at === 0 ? ports.plain : ports.secure, '127.0.0.1', resolve)),
      ),
    )
  })
  after(async () => {
    for (const server of servers) server.close()
    await cluster.stop()
  })

  const says = (target: string, wanted: RegExp, ...more: readonly string[]): Promise<string> =>
    cluster.says([target, '-n', 'shop', ...more], wanted)
  const visited = (url: string, wanted: RegExp, addresses = ['127.0.0.1']): Promise<string> =>
    saysSoon(() => urlLines(cluster.client, new URL(url), [''], () => Promise.resolve(addresses)), wanted)

  it('an Ingress that is well, and one whose Pods are not', async () => {
    await says('ingress/web', /^It serves https:\/\/shop\.example\.test at 192\.0\.2\.1 and 192\.0\.2\.2\.$/)
    await says(
      'ing/api',
      /^Requests for shop\.example\.test\/api go to the Service sick, port 80\n {2}Service sick:\n.*\n {6}Pod sick:\n.*Readiness probe failed/,
    )
    await says('ing/api', /Readiness probe failed/, ...(await cluster.viewerOf('shop')))
  })

  it('an Ingress whose class, Service, port, host or annotation stands in the way', async () => {
    const guarded = {
      annotations: 'nginx.ingress.kubernetes.io/auth-type: basic, nginx.ingress.kubernetes.io/auth-secret: users',
    }
    await cluster.apply(
      'shop',
      ingress('class', 'a.example.test', 'web', { spec: 'ingressClassName: nginx' }) +
        ingress('name', 'b.example.test', 'wbe'),
    )
    await cluster.apply(
      'shop',
      ingress('port', 'c.example.test', 'web', { port: 8080 }) + ingress('guard', 'd.example.test', 'web', guarded),
    )
    await says('ing/class', /^No controller serves it: there is no IngressClass nginx\n.*--also-serve nginx/)
    await says(
      'ing/name',
      /^Requests for b\.example\.test\/ go to the Service wbe, which does not exist\n {2}The namespace shop has sick and web\./,
    )
    await says('ing/port', /^.*Service web, which has no port 8080\n.*it has 80\./)
    await says('ing/guard', /^The annotation \S+auth-secret names the Secret users, which does not exist\. .*503/)
  })

  it('an Ingress to a guarded Service or to an external name, and a kind of k3s', async () => {
    const named = (name: string, to: string, annotations = ''): string =>
      `---\n{apiVersion: v1, kind: Service, metadata: {name: ${name}, annotations: {${annotations}}}, ` +
      `spec: {type: ExternalName, externalName: ${to}}}\n${ingress(name, `${name}.example.test`, name)}`
    const guard = 'traefik.ingress.kubernetes.io/service.middlewares: password@file'
    await cluster.fill('home', named('nas', 'nas.lan') + named('local', 'localhost') + named('admin', 'nas.lan', guard))
    await cluster.apply('home', named('alias', 'sick.shop.svc.cluster.local'))
    const inHome = (target: string, wanted: RegExp): Promise<string> => cluster.says([target, '-n', 'home'], wanted)
    await inHome('ing/nas', /^It serves nas\.example\.test.*\n.*ExternalName nas\.lan, port 80, which was not checked/)
    const failing = await visited(
      `http://nas.example.test:${ports.plain}/502`,
      /names the external host nas\.lan\.\nIt answers 502: the external host nas\.lan has no address/,
    )
    doesNotMatch(failing, /Pods/)
    await inHome('ing/local', /^Requests for local\.example\.test\/ are refused\. .*loopback/)
    await inHome('ing/admin', /^Requests for admin\.example\.test\/ are refused\. .*service\.middlewares/)
    await inHome('svc/admin', /service\.middlewares.*closes all Ingress and Gateway routes/)
    await inHome('ing/alias', /^Requests for alias\.example\.test\/ go to the Service sick/)
    await inHome('helmchart/grafana', /helm upgrade --install/)
    for (const name of ['nas', 'local', 'admin', 'alias'])
      await cluster.api.http('DELETE', `/apis/networking.k8s.io/v1/namespaces/home/ingresses/${name}`)
  })

  it('a certificate that is missing, has expired or is for another name', async () => {
    await cluster.tlsSecret('shop', 'old', await cluster.certificate('old.example.test', 31))
    await cluster.tlsSecret('shop', 'soon', await cluster.certificate('*.example.test', 29))
    for (const [name, secret] of [
      ['old', 'old'],
      ['soon', 'soon'],
      ['other', 'own'],
      ['none', 'none'],
    ] as const) {
      await cluster.apply(
        'shop',
        ingress(name, `${name}.example.test`, 'web', { spec: tls(`${name}.example.test`, secret) }),
      )
    }
    await says('ing/old', /^The certificate in the Secret old expired on \d{4}-\d\d-\d\d\n/)
    await says('ing/soon', /^It serves https:.*\nThe certificate in the Secret soon expires on/)
    await says(
      'ing/other',
      /^The certificate in the Secret own is for shop\.example\.test, not for other\.example\.test\n/,
    )
    await says(
      'ing/none',
      /^There is no certificate for none\.example\.test: the Secret none does not exist\n.*shoal acme setup/,
    )
  })

  it('a certificate that cannot be ordered, in the words of its record', async () => {
    const problem = {
      reason: 'NameLeadsElsewhere',
      message: 'none.example.test leads to 198.51.100.7.',
      since: '2026-01-01T00:00:00Z',
      retryAt: '2026-01-01T01:00:00Z',
    }
    const record: CertificateRecord = {
      namespace: 'shop',
      secret: 'none',
      hosts: ['none.example.test'],
      account: '',
      revision: '',
      problems: [problem],
      history: [],
      failures: {},
    }
    await cluster.client
      .resource(configMaps)
      .create(statusConfigMap({ revision: '1', directory: 'https://ca.example.test' }))
    await says('ing/none', /^The certificate for none\.example\.test has not been ordered yet$/)
    await cluster.client.resource(configMaps).create(recordConfigMap(record))
    const blocked =
      /There is no certificate for none\.example\.test\n {2}none\.example\.test leads to 198\.51\.100\.7\. The next try is at 2026/
    await says('ing/none', blocked)
    doesNotMatch(await visited(`https://none.example.test:${ports.secure}/`, blocked), /does not trust/)
  })

  it('a site in a LAN that asks for no certificate and can have none is well, unless it is visited by HTTPS', async () => {
    const problem = {
      reason: 'NameNotPublic',
      message: 'nas.test is no public name.',
      since: '2026-01-01T00:00:00Z',
      host: 'nas.test',
    }
    const record: CertificateRecord = {
      namespace: 'shop',
      secret: 'shoal-tls.nas.test',
      hosts: ['nas.test'],
      account: '',
      revision: '',
      problems: [problem],
      history: [],
      failures: {},
    }
    await cluster.client.resource(configMaps).create(recordConfigMap(record))
    await cluster.apply('shop', ingress('nas', 'nas.test', 'web'))
    await says(
      'ing/nas',
      /^It serves nas\.test at .*\nThere is no certificate for nas\.test\n {2}nas\.test is no public name\.$/,
    )
    await visited(
      `https://nas.test:${ports.secure}/`,
      /is open at 127\.0\.0\.1\.\nThere is no certificate for nas\.test\n/,
    )
  })

  it('a Gateway and its routes', async () => {
    const route = (name: string, parent: string, to: string): string => `---
{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: ${name}}, spec: {parentRefs: [{${parent}}], hostnames: [${name}.gate.test], rules: [{backendRefs: [{name: ${to}, port: 80}]}]}}\n`
    const gateway = (name: string, className: string, listener: string): string => `---
{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: ${name}}, spec: {gatewayClassName: ${className}, listeners: [{name: one, ${listener}}]}}\n`
    await eventually('the kinds of Gateway API', () => bootstrapGatewayApi(cluster.api.transport()), 30_000)
    await cluster.apply(
      'shop',
      gateway('gate', 'shoal', `protocol: HTTP, port: ${ports.plain}`) +
        gateway('alien', 'istio', 'protocol: HTTP, port: 80') +
        gateway('api', 'shoal', 'protocol: HTTP, port: 6443'),
    )
    await cluster.apply(
      'shop',
      route('good', 'name: gate', 'web') +
        route('sick', 'name: gate', 'sick') +
        route('lost', 'name: none', 'web') +
        route('deaf', 'name: gate, sectionName: two', 'web') +
        route('shut', 'name: api', 'web'),
    )
    await says('httproute/good', /^It serves good\.gate\.test through gate\.$/)
    await says('gateway/gate', /^It has 1 listener at 192\.0\.2\.1 and 192\.0\.2\.2, port \d+\.$/)
    await says('gateway/alien', /^No controller serves it: there is no GatewayClass istio/)
    await says('route/lost', /^There is no Gateway none in the namespace shop/)
    await says('route/deaf', /has no such listener/)
    await says(
      'route/shut',
      /^It is reached through the Gateway api\n {2}Gateway api:\n {4}Its listener one on port 6443: The nodes use port 6443/,
    )
    await visited(`http://sick.gate.test:${ports.plain}/`, /It leads to the HTTPRoute sick\n[^]*Readiness probe failed/)
  })

  const ofGateways = (kind: string, name: string, spec: string): string =>
    `---\n{apiVersion: gateway.networking.k8s.io/v1, kind: ${kind}, metadata: {name: ${name}}, spec: {${spec}}}\n`
  const routeTo = (kind: string, name: string, parent: string, backend: string, more = ''): string =>
    ofGateways(kind, name, `parentRefs: [{${parent}}], rules: [{backendRefs: [{${backend}}]}], ${more}`)

  it('routes of gRPC, TLS, TCP and UDP, each judged by the listeners that take it', async () => {
    const listeners = [
      '{name: http, protocol: HTTP, port: 8001}',
      '{name: tls, protocol: TLS, port: 8002, tls: {mode: Passthrough}}',
      '{name: tcp, protocol: TCP, port: 8003}',
      '{name: udp, protocol: UDP, port: 8004}',
      '{name: theirs, protocol: HTTPS, port: 8005, tls: {certificateRefs: [{name: absent}]}, allowedRoutes: {namespaces: {from: Selector, selector: {matchLabels: {a: b}}}}}',
    ]
    const both =
      '---\n{apiVersion: v1, kind: Service, metadata: {name: both}, spec: {selector: {app: web}, ports: [{name: t, port: 53, targetPort: none}, {name: u, port: 53, protocol: UDP}]}}\n'
    await cluster.apply(
      'shop',
      both + ofGateways('Gateway', 'many', `gatewayClassName: shoal, listeners: [${listeners.join()}]`),
    )
    const [web, sick] = ['name: web, port: 80', 'name: sick, port: 80']
    await cluster.apply(
      'shop',
      routeTo('GRPCRoute', 'calls', 'name: many', web, 'hostnames: [calls.test]') +
        routeTo('TLSRoute', 'sealed', 'name: many', web, 'hostnames: [sealed.test]'),
    )
    await cluster.apply(
      'shop',
      routeTo('TCPRoute', 'stream', 'name: many', sick) +
        routeTo('UDPRoute', 'names', 'name: many', 'name: both, port: 53'),
    )
    await cluster.apply('shop', routeTo('UDPRoute', 'astray', 'name: many, sectionName: http', 'name: both, port: 53'))
    await says('gateway/many', /^There is no certificate for its hosts: the Secret absent does not exist/)
    await says('grpcroute/calls', /^It serves calls\.test through many\.$/)
    await says('tlsroute/sealed', /^It serves sealed\.test through many\.$/)
    await says('udproute/names', /^It serves port 8004 through many\.$/)
    await says('tcproute/stream', /^Requests for port 8003 go to the Service sick, port 80\n[^]*Readiness probe failed/)
    await says('udproute/astray', /^No listener of the Gateway shop\/many lets UDPRoutes of the namespace shop in/)
  })

  it('a ListenerSet that its Gateway takes, one that it does not, and their routes', async () => {
    const set = (name: string, parent: string): string =>
      ofGateways(
        'ListenerSet',
        name,
        `parentRef: {name: ${parent}}, listeners: [{name: one, protocol: HTTP, port: 8011}]`,
      )
    const open = ofGateways(
      'Gateway',
      'open',
      'gatewayClassName: shoal, allowedListeners: {namespaces: {from: Same}}, listeners: [{name: one, protocol: HTTP, port: 8010}]',
    )
    const through = (name: string): string =>
      routeTo('HTTPRoute', name, `kind: ListenerSet, name: ${name}`, 'name: web, port: 80', `hostnames: [${name}.test]`)
    await cluster.apply(
      'shop',
      open +
        set('taken', 'open') +
        set('unwanted', 'gate') +
        set('orphan', 'none') +
        through('taken') +
        through('unwanted'),
    )
    await says('listenerset/taken', /^It has 1 listener at the Gateway open, port 8011\.$/)
    await says('httproute/taken', /^It serves taken\.test through taken\.$/)
    await says('listenerset/unwanted', /allowedListeners/)
    await says('httproute/unwanted', /^It is reached through the ListenerSet unwanted\n.*\n.*allowedListeners/)
    await says('listenerset/orphan', /^There is no Gateway none in the namespace shop\n/)
  })

  it('a URL that works without a quorum: the site answers, but not all is well', async () => {
    const url = new URL(`http://shop.example.test:${ports.plain}/apiary`)
    const ask = () =>
      urlLines(
        cluster.client,
        url,
        [''],
        () => Promise.resolve(['127.0.0.1']),
        () => true,
      )
    await saysSoon(ask, /^The site answers, also without a quorum\.$/m)
  })

  it('a URL that works: every link, and that all is well', async () => {
    deepEqual((await visited(`http://shop.example.test:${ports.plain}/apiary`, /All is well/)).split('\n'), [
      'ok  shop.example.test leads to 127.0.0.1.',
      `ok  Port ${ports.plain} is open at 127.0.0.1.`,
      'ok  The Ingress shop/web has the rule / to the Service web, which is healthy.',
      'ok  It answers 200.',
      'All is well.',
    ])
  })

  it('a URL whose name, address, route, Pods or answer is the first broken link', async () => {
    const unknown = (): Promise<never> =>
      Promise.reject(Object.assign(new Error('no such name'), { code: 'ENOTFOUND' }))
    match(
      (await urlLines(cluster.client, new URL('https://shop.example.test'), [''], unknown)).join('\n'),
      /^The name shop\.example\.test has no address in DNS\n.*lead to 192\.0\.2\.1 and 192\.0\.2\.2\./,
    )
    await visited(`http://shop.example.test:${ports.closed}/`, /\n127\.0\.0\.1 refuses connections on port \d+\n/)
    await visited(`http://shop.example.test:${ports.plain}/`, /\n127\.0\.0\.2 refuses connections/, [
      '127.0.0.1',
      '127.0.0.2',
    ])
    await visited(
      `http://shpo.example.test:${ports.plain}/`,
      /\nNo Ingress and no route is for shpo\.example\.test\n {2}There are some for /,
    )
    await visited(
      `http://shop.example.test:${ports.plain}/x/../api/503`,
      /\nIt leads to the Ingress api\n[^]*Readiness probe failed/,
    )
    await visited(`http://shop.example.test:${ports.plain}/502`, /which is healthy\.\nIt answers 502.*\n.*0\.0\.0\.0/)
    await visited(`https://b.example.test:${ports.closed}/`, /\nThere is no certificate for b\.example\.test\n/)
    await visited(`https://shop.example.test:${ports.plain}/`, /\n127\.0\.0\.1 fails the TLS handshake/)
  })

  it('a URL that redirects to itself', async () => {
    await visited(`http://shop.example.test:${ports.plain}/loop`, /\nIt redirects in a loop\n.*Cloudflare.*Flexible/)
  })

  it('does not blame the site for what this machine cannot see', async () => {
    const request = { isSecure: false, host: 'shop.example.test', port: 80, path: '/', matches: () => false }
    const told = async (...attempts: readonly Attempt[]): Promise<string> => {
      const { causes } = await explained(cluster.client, (world) =>
        whyUrl({ request, attempts }, world.surveying([''])),
      )
      return JSON.stringify(causes)
    }
    const noIPv6: Attempt = { address: '2001:db8::7', failure: { at: 'connection', code: 'EHOSTUNREACH' } }
    match(await told(noIPv6), /was not tried.*may work for others/)
    doesNotMatch(await told(noIPv6, { address: '192.0.2.1', status: 200 }), /does not answer|may work for others/)
    match(await told({ address: '127.0.1.1', status: 200 }), /public DNS record was not checked/)
    match(await told({ address: '203.0.113.7', failure: { at: 'connection', code: 'ETIMEDOUT' } }), /outside clients/)
  })

  it('a URL is followed to HTTPS, and a certificate that only this machine does not trust is told last', async () => {
    await visited(
      `http://shop.example.test:${ports.plain}/secure`,
      /^ok {2}It redirects to https:[^]*It answers 200\.\nThis machine does not trust the certificate that 127\.0\.0\.1 shows/,
    )
  })

  it('paths that are patterns, and paths without a rule', async () => {
    await cluster.apply(
      'shop',
      ingress('pattern', 'e.example.test', 'web', {
        path: '/v[0-9]+/',
        annotations: 'nginx.ingress.kubernetes.io/use-regex: "true"',
      }),
    )
    await visited(`http://e.example.test:${ports.plain}/V2/x`, /All is well/)
    await visited(
      `http://e.example.test:${ports.plain}/vx`,
      /\nNo rule for e\.example\.test matches the path \/vx\n {2}There are rules for \/v\[0-9\]\+\/\./,
    )
  })

  it('a path of a class that was taken over is for all that begins with it', async () => {
    const heir = `---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: heir, annotations: {shoal.dev/also-serves: retired}}
spec: {controller: shoal.dev/ingress}
`
    await cluster.apply(
      'shop',
      heir + ingress('text', 'text.example.test', 'web', { path: '/admin', spec: 'ingressClassName: retired' }),
    )
    await visited(`http://text.example.test:${ports.plain}/admin.php`, /All is well/)
  })

  it('the URL of a Service, by the command itself', async () => {
    await cluster.says(['http://sick.shop.svc.cluster.local/'], /^Its only Pod is unhealthy/)
    await cluster.says(
      [`http://127.0.0.1:${ports.plain}/`, ...(await cluster.viewerOf('shop'))],
      /^ok {2}Port \d+ is open at 127\.0\.0\.1\.\nNo Ingress and no route is for 127\.0\.0\.1/,
    )
  })

  it('a host that another namespace had first, and a policy that keeps the proxy out', async () => {
    const policy =
      '---\n{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: inner}, spec: {podSelector: {}, ingress: [{from: [{podSelector: {}}]}]}}'
    await cluster.fill('tenant', pod('web') + service('web') + ingress('late', 'shop.example.test', 'web') + policy)
    const told = await cluster.says(
      ['ing/late', '-n', 'tenant'],
      /^The namespace shop has had the host shop\.example\.test since/,
    )
    match(told, /Port 80 of its Pods is closed to the proxies of other nodes by the NetworkPolicy inner/)
    await visited(`http://shop.example.test:${ports.plain}/`, /Ingress shop\/web has the rule[^]*All is well/)
  })
})
