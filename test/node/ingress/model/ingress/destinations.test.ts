// Where backends lead: a guard on a Service, external names, and what the proxy then answers.
import { deepEqual, equal, match } from 'node:assert/strict'
import { closedBackends } from '../../../../../node/ingress/model/ingress/faults.ts'
import { isForNodeAlone } from '../../../../../node/ingress/model/ingress/destinations.ts'
import { endpointNews } from '../../../../../node/ingress/proxy/endpoints.ts'
import { type IngressInput, routeTable } from '../../../../../node/ingress/proxy/model.ts'
import type { Route } from '../../../../../node/ingress/proxy/routing.ts'
import type { Service, ServicePort } from '../../../../../node/objects/generated/core-v1.ts'
import type { Ingress } from '../../../../../node/objects/generated/networking-v1.ts'
import { classOf, ingressOf, IngressSite } from '../../../../support/ingress/ingress-site.ts'

const guard = { 'traefik.ingress.kubernetes.io/service.middlewares': 'password@file' }
const scheme = 'traefik.ingress.kubernetes.io/service.serversscheme'

const inner = (name: string, annotations = {}, namespace = 'default'): Service => ({
  metadata: { name, namespace, annotations },
  spec: { ports: [{ port: 80 }] },
})
const external = (externalName: string, ports: readonly ServicePort[] = [], annotations = {}): Service => ({
  metadata: { name: 'web', namespace: 'default', annotations },
  spec: { type: 'ExternalName', externalName, ports },
})

function inputOf(services: readonly Service[], ingress: Ingress, grants?: string, port = 8080): IngressInput {
  return {
    ingresses: [ingress],
    classes: [classOf({ 'shoal.dev/also-serves': 'traefik' })],
    members: [],
    self: 'a',
    nodeByAddress: new Map(),
    service: (key) => services.find(({ metadata }) => `${metadata.namespace}/${metadata.name}` === key),
    secret: () => undefined,
    namespace: (name) => ({
      metadata: { name, annotations: grants === undefined ? {} : { 'shoal.dev/grants': grants } },
    }),
    slicesOf: () => [
      { metadata: {}, addressType: 'IPv4', ports: [{ name: '', port }], endpoints: [{ addresses: ['127.0.0.1'] }] },
    ],
  }
}

const routeOf = (services: readonly Service[], ingress = ingressOf({})): Route | undefined =>
  routeTable(inputOf(services, ingress)).routes[0]

function closed(services: readonly Service[], grants?: string, ingress = ingressOf({})): string {
  const input = inputOf(services, ingress, grants)
  const faults = closedBackends(ingress, input)
  equal(routeTable(input).routes[0]?.isClosed === true, faults.length > 0, 'the proxy does what people are told')
  return faults.map(({ message }) => message).join()
}

describe('ingress / model / ingress / destinations', () => {
  it('leads to an external name or address, also on a port that is not listed', () => {
    for (const address of ['nas.example.test', '192.0.2.7'])
      deepEqual(routeOf([external(address)])?.backends, [{ address, port: 80 }])
  })

  it('takes the port that the proxy of its class would', () => {
    const services = [external('nas.example.test', [{ port: 80, targetPort: 5000 }])]
    const ports = ['shoal', 'traefik'].map(
      (className) => routeOf(services, ingressOf({}, { className }))?.backends[0]?.port,
    )
    deepEqual(ports, [5000, 80])
  })

  it('speaks TLS where the Ingress, the Service or the port says so', () => {
    const [host, tls] = ['nas.example.test', { serverName: 'nas.example.test' }]
    const named = [external(host, [{ port: 80, name: 'https' }])]
    deepEqual(routeOf([external(host)], ingressOf({ 'backend-protocol': 'HTTPS' }))?.tls, tls)
    deepEqual([routeOf([external(host, [], { [scheme]: 'https' })])?.tls, routeOf(named)?.tls], [tls, tls])
    equal(routeOf(named, ingressOf({ 'backend-protocol': 'HTTP' }))?.tls, undefined)
    equal(routeOf([inner('web', { [scheme]: 'h2c' })])?.isHttp2, true)
  })

  it("sets no limit on the uploads of Traefik's class", () =>
    equal(routeOf([inner('web')], ingressOf({}, { className: 'traefik' }))?.policy?.bodyBytes, undefined))

  it('follows the name of another Service, and its guard', () => {
    const alias = external('box.far.svc.cluster.local')
    equal(routeOf([alias, inner('box', {}, 'far')])?.service, 'far/box')
    match(closed([alias, inner('box', guard, 'far')]), /^Service far\/box: .*service\.middlewares/)
    match(closed([alias]), /far\/box, which does not exist/)
    match(closed([external('web.default.svc')]), /an ExternalName too/)
  })

  it('publishes nothing that only a node can reach', () => {
    for (const host of ['localhost.', '127.0.0.2', '0.0.0.0', '169.254.0.1'])
      match(closed([external(host)]), /loopback/)
    deepEqual(['::ffff:127.0.0.1', 'fe80::1%eth0', 'fd00::1', '10.0.0.1'].map(isForNodeAlone), [
      true,
      true,
      false,
      false,
    ])
  })

  it('lets a confined project out of its namespace only by a grant', () => {
    const services = [external('nas.example.test')]
    match(closed(services, ''), /shoal grant default \S*external-name=nas\.example\.test/)
    equal(closed(services, 'external-name=nas.example.test'), '')
    match(closed([external('box.far.svc'), inner('box', {}, 'far')], ''), /confined/)
    equal(closed([external('box.default.svc'), inner('box')], ''), '')
  })

  it('passes no TLS through to an external host', () =>
    match(
      closed([external('nas.example.test')], undefined, ingressOf({ 'ssl-passthrough': 'true' })),
      /passed through/,
    ))

  describe('at the proxy', () => {
    let site: IngressSite
    let port: number
    before(async () => {
      site = await IngressSite.start()
      port = site.services.get('default/web')?.[0] ?? 0
    })
    after(() => site.stop())

    /** The table refuses loopback, so the address of a server of the test is put in afterwards. */
    function useHost(address: string, at: number): void {
      const table = routeTable(inputOf([external('nas.example.test')], ingressOf({})))
      site.threads.use({ ...table, routes: table.routes.map((one) => ({ ...one, backends: [{ address, port: at }] })) })
    }

    it('a guard on the Service closes the route, also when its endpoints change', async () => {
      site.threads.use(routeTable(inputOf([inner('web')], ingressOf({}), undefined, port)))
      equal(await site.status(), 200)
      const input = inputOf([inner('web', guard)], ingressOf({}), undefined, port)
      site.threads.use(routeTable(input))
      site.proxy.useEndpoints(endpointNews(['default/web'], input.service, input))
      const { status, body } = await site.ask()
      match(`${status} ${body}`, /^503 This route is closed/)
    })

    it('an external host answers, unless its name resolves to loopback', async () => {
      useHost('127.0.0.1', port)
      equal((await site.echo()).headers.host, 'web.test')
      useHost('localhost', port)
      equal(await site.status(), 502)
    })

    it('an external host that is the proxy itself ends in 508', async () => {
      useHost('127.0.0.1', site.proxy.ports().http)
      equal(await site.status(), 508)
    })
  })
})
