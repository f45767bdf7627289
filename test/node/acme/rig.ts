// What the tests of certificates stand on, in one process but for pebble: a real API, the controller as node/works
// loads it, a server that answers challenges as a proxy does, and a relay before pebble that notes each request and can
// answer in its place.
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { createServer as createTlsServer, request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { AcmeStore } from '../../../node/acme/store.ts'
import { gatewayClasses, gateways } from '../../../node/ingress/client/resource-types.ts'
import { bootstrapGatewayApi } from '../../../node/ingress/definitions/bootstrap.ts'
import { gatewayDefinitions } from '../../../node/ingress/definitions/definitions.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { WorkQueue } from '../../../node/base/work-queue.ts'
import { runCli } from '../../../node/cli/program.ts'
import { type Client, createClient } from '../../../node/client/client.ts'
import { Informers } from '../../../node/client/informers.ts'
import { ingressClasses, ingresses } from '../../../node/client/resource-types.ts'
import { untilAborted } from '../../../node/client/until-aborted.ts'
import { discoveredCatalog } from '../../../node/controllers/resource-catalog.ts'
import { objectIn, stringIn } from '../../../node/objects/access.ts'
import { challengeAnswer } from '../../../node/ingress/model/challenges.ts'
import { type HostCertificate, hostCertificates } from '../../../node/acme/model/records.ts'
import { acmeServing } from '../../../node/acme/model/serving.ts'
import { HostClaims } from '../../../node/ingress/model/hosts/claims.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { createMetrics } from '../../../node/telemetry/metrics.ts'
import { acmeLoader } from '../../../node/works/acme-loader.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'
import { HandMembership, HandTakeover } from '../../support/controllers/control-plane.ts'
import { eventually } from '../../support/eventually.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { Pebble, type PebbleOptions } from '../../support/ingress/pebble.ts'
import { reservePort } from '../../support/network/ports.ts'
import { ordinaryCluster } from '../../support/ordinary.ts'

/** A request to the authority. */
export interface Asked {
  readonly path: string
  /** By the controller's clock. */
  readonly atMs: number
  /** Of a signed request. */
  readonly payload: string
}

/** What pebble answered. */
export interface Relayed {
  readonly status: number
  readonly headers: IncomingMessage['headers']
  readonly body: string
}

/** Answers a request in the relay; `pass` asks pebble. */
export type Meddler = (asked: Asked, pass: () => Promise<Relayed>) => Promise<Relayed>

/** A problem document as an answer. */
export const refusal = (status: number, type: string, detail: string, headers: Relayed['headers'] = {}): Relayed => ({
  status,
  headers: { 'content-type': 'application/problem+json', ...headers },
  body: JSON.stringify({ type: `urn:ietf:params:acme:error:${type}`, detail }),
})

const passOn: Meddler = (_asked, pass) => pass()

/** Gives the API the kinds of Gateway API, and accepts their names as the controller of definitions does. */
async function serveGateways(api: ApiFixture): Promise<void> {
  await bootstrapGatewayApi(api.transport())
  const conditions = ['NamesAccepted', 'Established'].map((type) => ({
    type,
    status: 'True',
    reason: 'Test',
    message: '',
  }))
  for (const definition of gatewayDefinitions) {
    const path = `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${stringIn(definition, 'metadata', 'name')}/status`
    const status = { conditions, acceptedNames: objectIn(definition, 'spec', 'names') }
    await api.transport().send({ method: 'PATCH', path, contentType: 'application/merge-patch+json', body: { status } })
  }
  await bootstrapGatewayApi(api.transport())
}

export class Rig {
  readonly api: ApiFixture
  readonly pebble: Pebble
  readonly client: Client
  readonly store: AcmeStore
  readonly metrics = createMetrics()
  /** The controller's. It runs five times as fast as the real one, and a test may let it jump. */
  clock = new ManualClock(Date.now())
  asked: Asked[] = []
  /** `name reason: message`. */
  events: string[] = []
  meddler = passOn
  /** Hosts for which a firewall keeps the authority out, though the cluster reaches itself. */
  readonly firewalled = new Set<string>()
  readonly ports: { readonly http: number; readonly https: number; readonly relay: number }
  readonly #informers: Informers
  readonly #loader: ReturnType<typeof acmeLoader>
  readonly #servers: Server[] = []
  readonly #ticks = setInterval(() => this.clock.advance(50), 10)
  #endTerm = (): Promise<void> => Promise.resolve()

  private constructor(api: ApiFixture, pebble: Pebble, ports: Rig['ports']) {
    this.api = api
    this.pebble = pebble
    this.ports = ports
    this.client = createClient(api.transport())
    this.#informers = new Informers({ client: this.client, clock: systemClock(), logger: silentLogger })
    this.store = new AcmeStore({ client: this.client, informers: this.#informers })
    this.#loader = acmeLoader(this.metrics, ports)
  }

  static async start(options: PebbleOptions = {}): Promise<Rig> {
    const ports = { http: await reservePort(), https: await reservePort(), relay: await reservePort() }
    const [api, pebble] = await Promise.all([ApiFixture.start(), Pebble.start({ ...options, httpPort: ports.http })])
    await serveGateways(api)
    const rig = new Rig(api, pebble, ports)
    await rig.#listen()
    await rig.takeOver()
    return rig
  }

  get directory(): string {
    return `https://127.0.0.1:${this.ports.relay}/dir`
  }

  /** The flags of `shoal acme setup` for this authority. */
  get flags(): readonly string[] {
    return [
      '--directory',
      this.directory,
      '--ca',
      join(this.api.directory, 'relay.pem'),
      '--dns-server',
      this.pebble.dnsServer,
    ]
  }

  /** The command; answers its status and all that it printed. */
  async shoal(...args: readonly string[]): Promise<{ readonly status: number; readonly said: string }> {
    const lines: string[] = []
    const say = (line: string): void => void lines.push(line)
    // Whatever a test leaves out, the directory is never the default one.
    const environment = { KUBECONFIG: join(this.api.directory, 'config'), SHOAL_ACME_DIRECTORY: this.directory }
    const status = await runCli(args, {
      out: say,
      err: say,
      home: this.api.directory,
      node: '',
      main: '',
      environment,
      options: [],
      runDaemon: () => Promise.resolve(1),
    })
    return { status, said: lines.join('\n') }
  }

  /**
   * Ends the controller wherever it is, as the death of its peer does, and starts one that knows nothing but the
   * objects.
   */
  async takeOver(): Promise<void> {
    await this.#endTerm()
    const { clock } = this
    const abort = new AbortController()
    const transport = untilAborted(this.api.transport(), abort.signal)
    const client = createClient(transport)
    const informers = new Informers({ client, clock: systemClock(), logger: silentLogger }, { freeze: true })
    const controller = this.#loader({
      ...ordinaryCluster,
      client,
      informers,
      clock,
      agreedTimeMs: () => clock.wallMs(),
      membership: new HandMembership(clock),
      takeover: new HandTakeover(),
      catalog: discoveredCatalog(transport, clock),
      rootCa: '',
      events: () => ({
        event: ({ name }, _type, reason, message) => void this.events.push(`${name} ${reason}: ${message}`),
      }),
    })
    const failed = (key: string, error: unknown): void => void this.events.push(`${key} failed: ${String(error)}`)
    const queue = new WorkQueue(
      { clock, run: (key, signal) => controller.reconcile(key, signal), failed },
      { capacity: 100, concurrency: 8, backoffBaseMs: 5, backoffMostMs: 1_000 },
    )
    informers.start()
    await informers.whenSynced()
    const end = controller.watch(queue)
    this.#endTerm = async () => {
      abort.abort()
      end()
      await Promise.all([queue.stop(), informers.stop()])
    }
  }

  /** For the next test: nothing is wanted, nobody meddles, and the clock is right again. */
  async reset(): Promise<void> {
    await this.#endTerm()
    await this.client.resource(ingresses).deleteCollection({ namespace: 'default' })
    await this.client.resource(gateways).deleteCollection({ namespace: 'default' })
    this.clock = new ManualClock(Date.now())
    this.meddler = passOn
    this.asked = []
    this.events = []
    await this.takeOver()
  }

  /** Lets the controller's clock jump to a time. */
  jumpTo(time: string | undefined): void {
    this.clock.advance(Date.parse(time ?? '') - this.clock.wallMs())
  }

  /** The requests for new orders that were not refused for their nonce. */
  get orders(): readonly Asked[] {
    return this.asked.filter(({ path }) => path === '/order-plz')
  }

  /** Waits until a host's certificate is as `holds` wants it. */
  async host(
    host: string,
    holds: (one: HostCertificate) => boolean = ({ state }) => state === 'valid',
  ): Promise<HostCertificate> {
    const now = (): HostCertificate | undefined =>
      hostCertificates(this.store.configMaps.cache.list(), Date.now()).find((one) => one.host === host)
    return eventually(
      `the certificate of ${host}`,
      () => [now()].find((one) => one !== undefined && holds(one)),
      45_000,
    ).catch((error: unknown) => {
      throw new Error(`${JSON.stringify(now())}\n${this.events.join('\n')}\n${this.pebble.log.slice(-2_000)}`, {
        cause: error,
      })
    })
  }

  /** Answers challenges by HTTPS at this address too. */
  async secureAt(address: string): Promise<void> {
    const { certificate, privateKey } = await this.api.serving()
    const server = createTlsServer({ cert: certificate, key: privateKey }, (incoming, answer) =>
      this.#prove(incoming, answer),
    )
    this.#servers.push(server)
    await once(server.listen(this.ports.https, address), 'listening')
  }

  async stop(): Promise<void> {
    await this.#endTerm()
    clearInterval(this.#ticks)
    for (const server of this.#servers) server.close().closeAllConnections()
    await this.#informers.stop()
    await Promise.all([this.api.stop(), this.pebble.stop()])
  }

  async #listen(): Promise<void> {
    const { certificate, privateKey } = await this.api.serving()
    writeFileSync(join(this.api.directory, 'relay.pem'), this.api.authority.certificate)
    const relay = createTlsServer(
      { cert: certificate, key: privateKey },
      (incoming, answer) => void this.#relay(incoming, answer),
    )
    const proxy = createServer((incoming, answer) => this.#prove(incoming, answer))
    this.#servers.push(relay.listen(this.ports.relay, '127.0.0.1'), proxy.listen(this.ports.http, '127.0.0.1'))
    this.#world()
    this.#informers.start()
    await Promise.all([...this.#servers.map((server) => once(server, 'listening')), this.#informers.whenSynced()])
  }

  #world(): Parameters<typeof acmeServing>[0] {
    const from = this.#informers
    return {
      ingresses: from.of(ingresses).cache.list(),
      ingressClasses: from.of(ingressClasses).cache.list(),
      gateways: from.of(gateways).cache.list(),
      gatewayClasses: from.of(gatewayClasses).cache.list(),
      grants: [],
      labelsOfNamespace: () => undefined,
      secret: (key) => this.store.secrets.cache.get(key),
      claims: new HostClaims([]),
    }
  }

  #prove({ headers, url = '' }: IncomingMessage, answer: ServerResponse): void {
    const host = (headers.host ?? '').split(':')[0] ?? ''
    const isKeptOut = this.firewalled.has(host) && headers['user-agent'] !== 'shoal-name-check'
    const proof = isKeptOut ? undefined : challengeAnswer(acmeServing(this.#world()).challenges, host, url)
    answer.writeHead(proof === undefined ? 404 : 200).end(proof)
  }

  async #relay(incoming: IncomingMessage, answer: ServerResponse): Promise<void> {
    const { method, url: path = '' } = incoming
    // A controller that is ended breaks its request off.
    const body = await text(incoming).catch(() => undefined)
    if (body === undefined) return
    const { payload = '' }: { readonly payload?: string } = JSON.parse(body || '{}')
    const asked = { path, atMs: this.clock.wallMs(), payload: Buffer.from(payload, 'base64url').toString() }
    const pass = async (): Promise<Relayed> => {
      const options = { method, headers: incoming.headers, ca: readFileSync(this.pebble.caFile), agent: false }
      const [own]: IncomingMessage[] = await once(
        request(new URL(path, this.pebble.directory), options).end(body),
        'response',
      )
      const { 'content-length': _, 'transfer-encoding': __, ...headers } = own?.headers ?? {}
      return { status: own?.statusCode ?? 0, headers, body: own === undefined ? '' : await text(own) }
    }
    // Pebble may have been stopped meanwhile.
    const relayed = await this.meddler(asked, pass).catch((error: unknown) =>
      refusal(502, 'serverInternal', String(error)),
    )
    if (!relayed.body.includes('badNonce')) this.asked.push(asked)
    answer.writeHead(relayed.status, relayed.headers).end(relayed.body)
  }
}
