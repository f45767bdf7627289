// One peer's proxy on the fake API, for tests that write objects of Gateway API and then knock at real sockets of this
// machine.
import { once } from 'node:events'
import type { Server } from 'node:net'
import { acmeServing } from '../../../node/acme/model/serving.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { createClient } from '../../../node/client/client.ts'
import { Informers } from '../../../node/client/informers.ts'
import { createAuthority, createPrivateKeyPem, type KeyedCertificate } from '../../../node/identity/ca.ts'
import { createCsr, issueCertificate } from '../../../node/identity/certificates.ts'
import { serviceKeyOf } from '../../../node/ingress/model/gateway/dedicated.ts'
import type { Gateway } from '../../../node/ingress/model/gateway/types.ts'
import { Ingress } from '../../../node/ingress/proxy/ingress.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { required } from '../../../protocol/base/assert.ts'
import { FakeApi } from '../api/fake-api.ts'
import { reservePort } from '../network/ports.ts'

/** A certificate with its key, as node:tls takes them. */
export interface Pair {
  readonly cert: string
  readonly key: string
}

/** A new certificate authority. */
export const newAuthority = (name: string): Promise<KeyedCertificate> => createAuthority(name, Date.now())

/** A certificate for servers and clients with these names; the first is its common name. */
export async function issue(authority: KeyedCertificate, ...hosts: readonly string[]): Promise<Pair> {
  const key = createPrivateKeyPem()
  const names = hosts.map((value) => ({ type: value.includes('://') ? 'url' : 'dns', value }) as const)
  const request = {
    commonName: hosts[0] ?? '',
    organizations: [],
    names,
    days: 1,
    usage: 'both',
    csr: await createCsr(key),
  } as const
  return { cert: await issueCertificate(authority, request, Date.now()), key }
}

const base64 = (text: string): string => Buffer.from(text).toString('base64')

/** See the head of this file. Names are `name` in the namespace `default`, or `namespace/name`. */
export class GatewaySite {
  readonly api = new FakeApi()
  /** Reasons and messages of the events so far. */
  readonly events: string[] = []
  readonly #informers = new Informers({ client: createClient(this.api), clock: systemClock(), logger: silentLogger })
  readonly #servers: Server[] = []
  readonly #listens = Promise.withResolvers<void>()
  readonly #proxy = new Ingress(
    {
      acme: acmeServing,
      informers: this.#informers,
      clock: systemClock(),
      logger: { ...silentLogger, info: () => this.#listens.resolve() },
      membership: { members: () => [], onChange: () => () => undefined },
      events: { event: (_object, _type, reason, message) => this.events.push(`${reason} ${message}`) },
    },
    'a',
    { http: 0, https: 0 },
  )

  async start(): Promise<void> {
    const own = { metadata: { name: 'shoal' }, spec: { controllerName: 'shoal.dev/gateway' } }
    this.api.put('/apis/gateway.networking.k8s.io/v1/gatewayclasses', own)
    const started = this.#proxy.start()
    this.#informers.start()
    await started
    // The proxy's thread begins with the first Gateway; no test should have to wait for that.
    this.gateway('first-of-all', [{ name: 'http', port: await reservePort(), protocol: 'HTTP' }])
    await this.#listens.promise
  }

  async stop(): Promise<void> {
    await this.#proxy.stop()
    await this.#informers.stop()
    for (const server of this.#servers) server.close()
  }

  /** Creates an object of Gateway API. Later ones are younger. */
  put(kind: string, name: string, spec: object): void {
    const plural = `${kind.toLowerCase().replace(/policy$/, 'policie')}s`
    this.#put('/apis/gateway.networking.k8s.io/v1', plural, name, { kind, spec })
  }

  gateway(name: string, listeners: readonly object[], more: object = {}): void {
    this.put('Gateway', name, { gatewayClassName: 'shoal', listeners, ...more })
  }

  /** A Gateway with its own address, and the Service that the controllers would give it. */
  dedicatedGateway(name: string, ip: string, listeners: readonly object[]): void {
    const root = '/apis/gateway.networking.k8s.io/v1'
    const own = { metadata: { name }, spec: { controllerName: 'shoal.dev/dedicated-gateway' } }
    this.api.put(`${root}/gatewayclasses`, own)
    this.gateway(name, listeners, { gatewayClassName: name })
    const gateway = required(this.api.get<Gateway>(`${root}/namespaces/default/gateways/${name}`), name)
    const metadata = {
      name: serviceKeyOf(gateway).replace('default/', ''),
      ownerReferences: [{ uid: gateway.metadata.uid }],
    }
    this.#put('/api/v1', 'services', name, { metadata, status: { loadBalancer: { ingress: [{ ip }] } } })
  }

  secret(name: string, { cert, key }: Pair): void {
    this.#put('/api/v1', 'secrets', name, {
      type: 'kubernetes.io/tls',
      data: { 'tls.crt': base64(cert), 'tls.key': base64(key) },
    })
  }

  authority(name: string, pem: string): void {
    this.#put('/api/v1', 'configmaps', name, { data: { 'ca.crt': pem } })
  }

  /** A Service with the port 80 that leads to this port of this machine; answers how a route names it. */
  service(name: string, port: number, protocol = 'TCP'): { readonly name: string; readonly port: number } {
    this.#put('/api/v1', 'services', name, { spec: { ports: [{ name: 'main', port: 80, protocol }] } })
    const slice = {
      addressType: 'IPv4',
      ports: [{ name: 'main', port, protocol }],
      endpoints: [{ addresses: ['127.0.0.1'], conditions: { ready: true } }],
    }
    this.#put('/apis/discovery.k8s.io/v1', 'endpointslices', name, slice, { 'kubernetes.io/service-name': name })
    return { name, port: 80 }
  }

  /** The same for a server, which listens until the site stops. */
  async backend(name: string, server: Server): Promise<{ readonly name: string; readonly port: number }> {
    this.#servers.push(server)
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const address = server.address()
    return this.service(name, typeof address === 'object' && address !== null ? address.port : 0)
  }

  #put(root: string, plural: string, key: string, fields: object, labels = {}): void {
    const [name = '', namespace = 'default'] = key.split('/').reverse()
    this.api.clock.advance(1_000)
    this.api.put(`${root}/namespaces/${namespace}/${plural}`, { metadata: { name, labels }, ...fields })
  }
}
