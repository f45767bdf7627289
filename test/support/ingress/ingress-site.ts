// The proxy of one peer in this process, with the table that the model makes of Ingresses as people write them, before
// Services whose endpoints are servers on loopback.
import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, type IncomingMessage, request, type RequestListener } from 'node:http'
import type { Server } from 'node:net'
import { text } from 'node:stream/consumers'
import { WebSocket, WebSocketServer } from 'ws'
import { type IngressInput, routeTable } from '../../../node/ingress/proxy/model.ts'
import { IngressServer } from '../../../node/ingress/proxy/server.ts'
import type { Secret } from '../../../node/objects/generated/core-v1.ts'
import type { Ingress, IngressClass } from '../../../node/objects/generated/networking-v1.ts'
import type { AccessEntry } from '../../../node/ingress/model/traffic/types.ts'
import { TrafficRecorder } from '../../../node/ingress/proxy/traffic/recorder.ts'
import { ThreadPool } from '../../../node/ingress/proxy/threads/pool.ts'
import { silentLogger } from '../../../node/base/logger.ts'

type Texts = { readonly [name: string]: string }

/** Names without a domain are those of ingress-nginx. */
export const annotationsOf = (short: Texts): Texts =>
  Object.fromEntries(
    Object.entries(short).map(([name, value]) => [
      name.includes('/') ? name : `nginx.ingress.kubernetes.io/${name}`,
      value,
    ]),
  )

/** What an Ingress of a test has besides its annotations. */
export interface Rule {
  readonly host?: string
  readonly path?: string
  readonly pathType?: string
  readonly service?: string
  readonly namespace?: string
  readonly className?: string
  /** The Secret with its certificate. */
  readonly tls?: string
}

let made = 0

/** An Ingress with one path, younger than all before it. */
export function ingressOf(annotations: Texts, rule: Rule = {}): Ingress {
  const {
    host = 'web.test',
    path = '/',
    pathType = 'Prefix',
    service = 'web',
    namespace = 'default',
    className = 'shoal',
    tls,
  } = rule
  return {
    metadata: {
      name: `i${++made}`,
      namespace,
      creationTimestamp: new Date(made * 1_000).toISOString(),
      annotations: annotationsOf(annotations),
    },
    spec: {
      ingressClassName: className,
      rules: [
        { host, http: { paths: [{ path, pathType, backend: { service: { name: service, port: { number: 80 } } } }] } },
      ],
      ...(tls === undefined ? {} : { tls: [{ hosts: [host], secretName: tls }] }),
    },
  }
}

/** The cluster's own class. */
export const classOf = (annotations: Texts = {}): IngressClass => ({
  metadata: { name: 'shoal', annotations: annotationsOf(annotations) },
  spec: { controller: 'shoal.dev/ingress' },
})

/** A Secret with these texts. */
export const secretOf = (texts: { readonly [key: string]: string | Buffer }): Secret => ({
  metadata: {},
  data: Object.fromEntries(Object.entries(texts).map(([key, value]) => [key, Buffer.from(value).toString('base64')])),
})

/** The header of basic authentication. */
export const basic = (user: string, password: string): Texts => ({
  authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`,
})

/** What an echoing backend was asked. */
export interface Echo {
  readonly name: string
  readonly url: string
  readonly headers: IncomingHttpHeaders
  readonly body: string
}

/** Answers with an `Echo`. */
export const echoing =
  (name: string): RequestListener =>
  (incoming, outgoing) => {
    text(incoming).then(
      (body) => outgoing.end(JSON.stringify({ name, url: incoming.url, headers: incoming.headers, body })),
      () => outgoing.destroy(),
    )
  }

/** A request of a test. */
export interface Asked {
  readonly host?: string
  readonly method?: string
  readonly headers?: Texts
  /** In chunks, unless the headers name a length. */
  readonly body?: readonly string[]
  /** The client's address, on loopback. */
  readonly from?: string
}

/** What came back. */
export interface Answer {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly body: string
}

export class IngressSite {
  readonly accessLog: AccessEntry[] = []
  readonly traffic = new TrafficRecorder((entry) => this.accessLog.push(entry))
  readonly threads = new ThreadPool(
    (parts) => new IngressServer(() => undefined, undefined, undefined, undefined, parts),
    this.traffic,
    silentLogger,
  )
  readonly proxy = this.threads.server
  /** By `namespace/name`: the ports of each Service's endpoints, and Secrets. */
  readonly services = new Map<string, readonly number[]>()
  readonly secrets = new Map<string, Secret>()
  readonly #servers: Server[] = []

  /** With the Service `web`, which echoes. */
  static async start(): Promise<IngressSite> {
    const site = new IngressSite()
    await site.proxy.start({ http: 0, https: 0 })
    await site.addEcho('web')
    return site
  }

  async stop(): Promise<void> {
    await this.threads.stop()
    for (const server of this.#servers) server.close()
  }

  /** Makes the server one more endpoint of a Service; answers its port. */
  async add(service: string, server: Server): Promise<number> {
    this.#servers.push(server.listen(0, '127.0.0.1'))
    await once(server, 'listening')
    const address = server.address()
    const port = typeof address === 'object' ? (address?.port ?? 0) : 0
    const key = service.includes('/') ? service : `default/${service}`
    this.services.set(key, [...(this.services.get(key) ?? []), port])
    return port
  }

  /** An endpoint that echoes requests, and greets WebSockets with their `Echo`. */
  addEcho(service: string, name = service): Promise<number> {
    const server = createServer(echoing(name))
    new WebSocketServer({ server }).on('connection', (socket, { url, headers }) =>
      socket.send(JSON.stringify({ name, url, headers, body: '' })),
    )
    return this.add(service, server)
  }

  /** Puts these Ingresses into force. */
  use(ingresses: readonly Ingress[], more: Partial<IngressInput> = {}): void {
    const serviceOf = (key: string) => ({
      metadata: { namespace: key.split('/')[0] ?? '', name: key.split('/')[1] ?? '' },
      spec: { ports: [{ port: 80 }] },
    })
    this.threads.use(
      routeTable({
        ingresses,
        classes: [classOf()],
        members: [],
        self: 'a',
        nodeByAddress: new Map(),
        service: (key) => (this.services.has(key) ? serviceOf(key) : undefined),
        secret: (key) => this.secrets.get(key),
        slicesOf: (key) =>
          (this.services.get(key) ?? []).map((port) => ({
            metadata: {},
            addressType: 'IPv4',
            ports: [{ name: '', port }],
            endpoints: [{ addresses: ['127.0.0.1'], conditions: { ready: true } }],
          })),
        ...more,
      }),
    )
  }

  /** One request on a connection of its own; the path is sent as it is. */
  async ask(
    path = '/',
    { host = 'web.test', method = 'GET', headers = {}, body = [], from = '127.0.0.1' }: Asked = {},
  ): Promise<Answer> {
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      const sent = request(
        {
          host: '127.0.0.1',
          port: this.proxy.ports().http,
          localAddress: from,
          method,
          path,
          headers: { host, ...headers },
          agent: false,
        },
        resolve,
      )
      sent.on('error', reject)
      for (const part of body) sent.write(part)
      sent.end()
    })
    return { status: answer.statusCode ?? 0, headers: answer.headers, body: await text(answer) }
  }

  async status(path = '/', asked: Asked = {}): Promise<number> {
    return (await this.ask(path, asked)).status
  }

  /** What the backend was asked; throws if none answered. */
  async echo(path = '/', asked: Asked = {}): Promise<Echo> {
    const { status, body } = await this.ask(path, asked)
    if (status !== 200) throw new Error(`${path} was answered ${status}: ${body}`)
    return JSON.parse(body)
  }

  /** Opens a WebSocket: 101 with the backend's greeting, or the refusal. */
  socket(path = '/', { host = 'web.test', headers = {} }: Asked = {}): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const socket = new WebSocket(`ws://127.0.0.1:${this.proxy.ports().http}${path}`, {
        headers: { host, ...headers },
      })
      socket.on('error', reject)
      socket.once('unexpected-response', (_, answer) =>
        resolve({ status: answer.resume().statusCode ?? 0, headers: answer.headers, body: '' }),
      )
      socket.once('upgrade', (answer) =>
        socket.once('message', (data: Buffer) => {
          socket.close()
          resolve({ status: 101, headers: answer.headers, body: data.toString() })
        }),
      )
    })
  }
}
