// The Ingress of one peer on the fake API, with a proxy in the same thread: what it serves is held by the other tests of this folder;
// here are its beginning and what it tells people.
import { deepEqual, equal, match } from 'node:assert/strict'
import { once } from 'node:events'
import { createServer as createWebServer, type Server } from 'node:http'
import { type AddressInfo, createServer } from 'node:net'
import { acmeServing } from '../../../../node/acme/model/serving.ts'
import { silentLogger } from '../../../../node/base/logger.ts'
import type { MemberView, MembershipView } from '../../../../node/base/views.ts'
import { createClient } from '../../../../node/client/client.ts'
import { Informers } from '../../../../node/client/informers.ts'
import { ingresses } from '../../../../node/client/resource-types.ts'
import type { IngressOrder, IngressProxy } from '../../../../node/ingress/proxy/host.ts'
import { Ingress } from '../../../../node/ingress/proxy/ingress.ts'
import { ranked } from '../../../../node/objects/services/announcer.ts'
import { eventually } from '../../../support/eventually.ts'
import { FakeApi, settle } from '../../../support/api/fake-api.ts'
import { reservePort } from '../../../support/network/ports.ts'

const pem = (what: string): string => Buffer.from(`-----BEGIN ${what}-----\nAAAA\n-----END ${what}-----\n`).toString('base64')
const members = ['a', 'b'].map((name): MemberView => ({ name, peerId: name, state: 'alive', sinceMs: 0 }))
/** Each new table asks for all Ingresses. */
let asked = 0
const membership: MembershipView = { members: () => members, onChange: () => () => undefined }

/** A backend, a free port for the proxy, and how to wait for its answer. */
async function site() {
  const web = createWebServer((_request, answer) => answer.end()).listen(0, '127.0.0.1')
  await once(web, 'listening')
  const port = await reservePort()
  const answers = (status: number, path = '/'): Promise<boolean> =>
    eventually(`answer ${status}`, async () => (await fetch(`http://127.0.0.1:${port}${path}`, { method: 'HEAD' })).status === status)
  return { web, port, answers }
}

describe('ingress / proxy', () => {
  let api: FakeApi
  let informers: Informers
  let told: string[]
  let begun: Ingress[]

  const begin = async (self: string, http = 0): Promise<readonly string[]> => {
    const warned: string[] = []
    const logger = { ...silentLogger, warn: (message: string) => warned.push(message), error: (message: string) => warned.push(message) }
    const ingress = new Ingress({ acme: acmeServing, informers, membership, clock: api.clock, logger, events: { event: (object, type, reason, message) => told.push(`${self} ${type} ${reason} ${object.kind} ${object.name} ${message}`) } }, self, { http, https: 0 })
    begun.push(ingress)
    await ingress.start()
    await eventually(`${self} has something to say`, () => warned.length > 0)
    return warned
  }

  const serve = async (web: Server, name: string): Promise<void> => {
    api.put('/api/v1/namespaces/default/services', { metadata: { name }, spec: { clusterIP: '10.96.0.9', ports: [{ port: 80, protocol: 'TCP' }] } } as never)
    await settle(12)
    api.put('/apis/discovery.k8s.io/v1/namespaces/default/endpointslices', {
      metadata: { name, labels: { 'kubernetes.io/service-name': name } }, addressType: 'IPv4', ports: [{ name: '', port: (web.address() as AddressInfo).port, protocol: 'TCP' }],
      endpoints: [{ addresses: ['127.0.0.1'], conditions: { ready: true } }],
    } as never)
    await settle(12)
  }

  beforeEach(() => {
    api = new FakeApi()
    informers = new Informers({ client: createClient(api), clock: api.clock, logger: silentLogger })
    const { cache } = informers.of(ingresses)
    const list = cache.list.bind(cache)
    cache.list = () => (asked++, list())
    told = []
    begun = []
    api.put('/apis/networking.k8s.io/v1/ingressclasses', { metadata: { name: 'shoal' }, spec: { controller: 'shoal.dev/ingress' } } as never)
    api.put('/api/v1/namespaces/default/secrets', { metadata: { name: 'pair' }, type: 'kubernetes.io/tls', data: { 'tls.crt': pem('CERTIFICATE'), 'tls.key': pem('PRIVATE KEY') } } as never)
    const backend = { service: { name: 'web', port: { number: 80 } } }
    api.put('/apis/networking.k8s.io/v1/namespaces/default/ingresses', { metadata: { name: 'web' }, spec: { ingressClassName: 'shoal', tls: [{ hosts: ['web.test'], secretName: 'pair' }], defaultBackend: backend } } as never)
    informers.start()
  })
  afterEach(async () => {
    for (const ingress of begun) await ingress.stop()
    await informers.stop()
  })

  it('of a certificate that cannot be used one peer tells, with the cause and what to do', async () => {
    const [first = '', second = ''] = ranked('default/web', ['a', 'b'])
    deepEqual(await begin(second), ['a certificate of an Ingress cannot be used'])
    equal(told.length, 0)
    await begin(first)
    equal(told.length, 1)
    api.put('/apis/networking.k8s.io/v1/namespaces/default/ingresses', { metadata: { name: 'more' }, spec: { ingressClassName: 'shoal', defaultBackend: { service: { name: 'more', port: { number: 80 } } } } } as never)
    api.change('/api/v1/namespaces/default/secrets/pair', (old: object) => ({ ...old, data: { 'tls.crt': pem('CERTIFICATE'), 'tls.key': pem('EC PRIVATE KEY') } }))
    await eventually('the changed Secret is told of', () => told.length > 1)
    equal(told.length, 2, 'once a version of the Secret')
    match(told[0] ?? '', new RegExp(`^${first} Warning CertificateBroken Ingress web The certificate and key of the Secret pair cannot be used \\(.+\\): .*kubectl create secret tls\\.$`))
  })
  it('a peer whose ports somebody else has says so at its Ingresses', async () => {
    const taken = createServer().listen(0, '0.0.0.0')
    await once(taken, 'listening')
    const { port } = taken.address() as AddressInfo
    api.remove('/api/v1/namespaces/default/secrets/pair')
    await begin('a', port)
    match(told[0] ?? '', new RegExp(`^a Warning PeerNotServing Ingress web The node a does not serve it \\(.*EADDRINUSE.*\\)\\. Stop what else uses its ports ${port} and 0\\.$`))
    taken.close()
  })

  it('follows a Service and endpoints that come later, and makes no table for those of others', async () => {
    const { web, port, answers } = await site()
    try {
      await begin('a', port)
      await answers(503)
      const before = asked
      await serve(web, 'other')
      api.change('/apis/networking.k8s.io/v1/namespaces/default/ingresses/web', (old: object) => ({ ...old, status: { loadBalancer: { ingress: [{ ip: '10.0.0.1' }] } } }))
      await settle(12)
      equal(asked, before)
      await serve(web, 'web')
      await answers(200)
      api.remove('/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/web')
      await answers(503)
    } finally {
      web.close()
    }
  })

  it('follows only the Secrets that are named, and none by what is no name', async () => {
    const { web, port, answers } = await site()
    const followed: string[] = []
    const apart = informers.apart.bind(informers)
    informers.apart = (type, narrow) => (followed.push(`${narrow.namespace} ${narrow.fieldSelector}`), apart(type, narrow))
    const spec = { ingressClassName: 'shoal', tls: [{ hosts: ['odd.test'], secretName: 'a,b' }] }
    api.put('/apis/networking.k8s.io/v1/namespaces/default/ingresses', { metadata: { name: 'odd' }, spec } as never)
    try {
      await begin('a', port)
      await answers(503)
      deepEqual(followed.filter((one) => one.startsWith('default')), ['default metadata.name=pair,type!=helm.sh/release.v1'])
    } finally {
      web.close()
    }
  })

  it('the first table for a proxy that already serves has its Gateways and Secrets, however long they take', async () => {
    const gatewayApi = '/apis/gateway.networking.k8s.io/v1'
    const own = { metadata: { name: 'shoal' }, spec: { controllerName: 'shoal.dev/gateway' } }
    const listeners = [{ name: 'http', port: 8080, protocol: 'HTTP' }]
    const gateway = { metadata: { name: 'web' }, spec: { gatewayClassName: 'shoal', listeners } }
    api.put(`${gatewayApi}/gatewayclasses`, own)
    api.put(`${gatewayApi}/namespaces/default/gateways`, gateway)
    const heldBack: (() => void)[] = []
    const apart = informers.apart.bind(informers)
    informers.apart = (type, narrow) => {
      const informer = apart(type, narrow)
      heldBack.push(informer.start.bind(informer))
      return Object.assign(informer, { start: () => undefined })
    }
    const orders: IngressOrder[] = []
    const proxy: IngressProxy = { hasEarlierTable: () => true, tell: (one) => orders.push(one), follow: () => () => undefined }
    const events = { event: () => undefined }
    const ingress = new Ingress({ acme: acmeServing, informers, membership, clock: api.clock, logger: silentLogger, events, proxy }, 'a')
    begun.push(ingress)
    await ingress.start()
    await eventually('the watch of the Secret', () => heldBack.length > 0)
    api.clock.advance(60_000)
    await settle(12)
    deepEqual(orders.filter(({ kind }) => kind !== 'endpoints'), [])
    for (const start of heldBack) start()
    const first = await eventually('a table', () => orders.find(({ kind }) => kind !== 'endpoints'))
    const table = first.kind === 'table' ? first.table : undefined
    deepEqual([table?.routes.length, table?.certificates?.length, table?.gateways?.listeners.length], [1, 1, 1])
  })

  it('while a Secret does not come, an adopted proxy gets endpoints and a restarted one a table', async () => {
    const apart = informers.apart.bind(informers)
    informers.apart = (type, narrow) => Object.assign(apart(type, narrow), { start: () => undefined })
    const kinds: string[] = []
    const connections: (() => void)[] = []
    let isAdopted = true
    const proxy: IngressProxy = {
      hasEarlierTable: () => isAdopted,
      tell: ({ kind }) => kinds.push(kind),
      follow: (_, connected) => {
        connections.push(connected)
        return () => undefined
      },
    }
    const events = { event: () => undefined }
    const ingress = new Ingress({ acme: acmeServing, informers, membership, clock: api.clock, logger: silentLogger, events, proxy }, 'a')
    begun.push(ingress)
    await ingress.start()
    await settle(12)
    deepEqual(new Set(kinds.splice(0)), new Set(['endpoints']))
    const slice = { metadata: { name: 'web', labels: { 'kubernetes.io/service-name': 'web' } }, addressType: 'IPv4' }
    api.put('/apis/discovery.k8s.io/v1/namespaces/default/endpointslices', slice)
    equal(await eventually('the change', () => kinds[0]), 'endpoints')
    isAdopted = false
    for (const connected of connections) connected()
    await eventually('a table', () => kinds.includes('table'))
  })

  it('a Secret that is slow to come holds back the end of another Ingress only for a moment', async () => {
    const { web, port, answers } = await site()
    try {
      await begin('a', port)
      await serve(web, 'web')
      await answers(200)
      const apart = informers.apart.bind(informers)
      informers.apart = (type, narrow) => Object.assign(apart(type, narrow), { start: () => undefined })
      const rules = [{ host: 'slow.test', http: { paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }] } }]
      const spec = { ingressClassName: 'shoal', tls: [{ hosts: ['slow.test'], secretName: 'slow' }], rules }
      api.put('/apis/networking.k8s.io/v1/namespaces/default/ingresses', { metadata: { name: 'slow' }, spec } as never)
      await settle(12)
      api.remove('/apis/networking.k8s.io/v1/namespaces/default/ingresses/web')
      await settle(12)
      api.clock.advance(3_000)
      await answers(404)
    } finally {
      web.close()
    }
  })

  it('of many Ingresses it makes one table after a wait, and endpoints do not wait for it', async () => {
    const { web, port, answers } = await site()
    const more = (number: number): void => void api.put('/apis/networking.k8s.io/v1/namespaces/default/ingresses', {
      metadata: { name: `more-${number}` },
      spec: { ingressClassName: 'shoal', rules: [{ http: { paths: [{ path: `/${number}`, pathType: 'Exact', backend: { service: { name: 'none', port: { number: 80 } } } }] } }] },
    } as never)
    try {
      for (let number = 0; number < 40; number++) more(number)
      await serve(web, 'web')
      await begin('a', port)
      await answers(200)
      const before = asked
      for (let number = 40; number < 50; number++) {
        more(number)
        await settle(12)
      }
      equal(asked, before)
      api.change('/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/web', (old: object) => ({ ...old, endpoints: [] }))
      await answers(503)
      api.change('/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/web', (old: object) => ({ ...old, endpoints: [{ addresses: ['127.0.0.1'] }] }))
      await answers(200, '/49')
      api.clock.advance(1_000)
      await answers(503, '/49')
      await answers(200)
    } finally {
      web.close()
    }
  })
})
