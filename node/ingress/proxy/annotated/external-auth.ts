// External authentication: asks a server about a request, with its headers and without its body. Sources: nginx
// documentation, ngx_http_auth_request_module; ingress-nginx documentation, "External Authentication".
import { PassThrough, Writable } from 'node:stream'
import { unroutedRanges } from '../../../../protocol/base/address-ranges.ts'
import { addressRange } from '../../../objects/address-ranges.ts'
import { expanded, type RequestFacts } from '../../model/ingress/variables.ts'
import { ingressAuthAnswerMs } from '../../../network/limits.ts'
import type { Backend } from '../../../network/proxy/model.ts'
import type { Ask } from '../copying.ts'
import { isAmong } from '../doors/clients.ts'
import type { Exchange, Sent } from '../exchange.ts'
import { valuesOf, without } from '../forwarding.ts'
import { addressesOf } from '../resolving.ts'
import { inTurn } from '../traffic/round-robin.ts'
import type { BackendAnswer, BackendFailure, BackendTls, Manner, Target } from '../types.ts'
import type { AuthServer } from './policy.ts'

/** What the server said. */
export interface AuthAnswer extends Pick<BackendAnswer, 'status' | 'headers'> {
  /** Of a refusal that is relayed: a character for each byte. */
  readonly body?: string
}

/** A longer refusal counts as no answer, since it is held in memory. */
const maxRefusalBytes = 256 * 1_024

function readRefusal(answer: BackendAnswer, resolve: (result: AuthAnswer | BackendFailure) => void): void {
  const { status, headers } = answer
  let body = ''
  const write = (chunk: Buffer, _: string, taken: () => void): void => {
    if (body.length + chunk.length > maxRefusalBytes) return resolve('broken')
    body += chunk.toString('latin1')
    taken()
  }
  const sink = new Writable({ write }).once('finish', () => resolve({ status, headers, body }))
  answer.passTo(sink, () => sink.end())
}

const rangesOf = (...texts: readonly string[]) => texts.flatMap((text) => addressRange(text) ?? [])
const ofMachine = rangesOf(...unroutedRanges('loopback'), ...unroutedRanges('unspecified'))
const ofLink = rangesOf(...unroutedRanges('link-local'))

/** Whoever may write an Ingress may not ask what only the machine can reach. The proxy itself is open to all. */
export function mayBeAsked({ address, port }: Backend, ownPorts: ReadonlySet<number>): boolean {
  return !isAmong(ofLink, address) && (!isAmong(ofMachine, address) || ownPorts.has(port))
}

/** Each question about a question has one more of these. */
const depthHeader = 'x-shoal-auth-depth'
/** A server that stands behind its own guard would be asked about itself until the proxy has no connection left. */
const mostDepth = 4

const ofBodies = /^(content-length|transfer-encoding|trailer)$/

/** The server must learn the true request, also by the names that other proxies use for it. */
function mannerOf(server: AuthServer, facts: RequestFacts, tls: BackendTls | undefined): Manner {
  const set = Object.entries({
    Host: server.port === (server.isEncrypted ? 443 : 80) ? server.host : `${server.host}:${server.port}`,
    'X-Original-URL': `${facts.scheme}://${facts.authority}${facts.target}`,
    'X-Original-URI': facts.target,
    'X-Original-Method': facts.method,
    'X-Forwarded-Uri': facts.target,
    'X-Forwarded-Method': facts.method,
    'X-Scheme': facts.scheme,
    'X-Auth-Request-Redirect': expanded(server.requestRedirect, facts),
  })
  const edits = [{ set, add: [], remove: server.responseHeaders }]
  return {
    isHttp2: false,
    answerMs: ingressAuthAnswerMs,
    target: expanded(server.target, facts),
    edits,
    ...(tls === undefined ? {} : { tls }),
  }
}

export class AuthServers {
  readonly #ask: Ask
  readonly #ownPorts: () => ReadonlySet<number>
  readonly #tls = new WeakMap<AuthServer, BackendTls>()

  constructor(ask: Ask, ownPorts: () => ReadonlySet<number>) {
    this.#ask = ask
    this.#ownPorts = ownPorts
  }

  /** The answer of the server, or of the Service that its name means; undefined if there is none. */
  async ask(
    exchange: Exchange,
    facts: RequestFacts,
    server: AuthServer,
    service: Target | undefined,
    readsRefusals = false,
  ): Promise<AuthAnswer | undefined> {
    if (valuesOf(exchange.headers, depthHeader).length >= mostDepth) return undefined
    const found = service?.backends ?? (await this.#resolve(server))
    const backends = server.isUnlistedPort === true ? found.map((one) => ({ ...one, port: server.port })) : found
    const manner = mannerOf(server, facts, service === undefined ? this.#tlsOf(server) : service.tls)
    const headers = [...without(exchange.headers, (name) => ofBodies.test(name)), depthHeader, '1']
    const sent: Sent = {
      method: server.method,
      target: facts.target,
      headers,
      client: exchange.client,
      hasBody: false,
      body: new PassThrough(),
      trailers: () => [],
    }
    for (const backend of inTurn(backends)) {
      if (exchange.isOver) break
      const result = await this.#askOne(exchange, sent, backend, manner, readsRefusals)
      if (result !== 'refused') return typeof result === 'string' ? undefined : result
    }
    return undefined
  }

  #askOne(
    exchange: Exchange,
    sent: Sent,
    backend: Backend,
    manner: Manner,
    readsRefusals: boolean,
  ): Promise<AuthAnswer | BackendFailure> {
    return new Promise((resolve) => {
      const answered = (answer: BackendAnswer): void => {
        if (readsRefusals && answer.status >= 300) return readRefusal(answer, resolve)
        answer.drop()
        resolve(answer)
      }
      const cancel = this.#ask(sent, backend, manner, { answered, failed: resolve })
      exchange.onOver(() => {
        cancel()
        resolve('broken')
      })
    })
  }

  /** A server outside of the cluster must prove its name. */
  #tlsOf(server: AuthServer): BackendTls | undefined {
    if (!server.isEncrypted) return undefined
    const name = server.host.replace(/^\[|\]$/g, '')
    return this.#tls.getOrInsertComputed(server, () => ({
      serverName: name,
      trust: { names: [{ kind: 'dns', value: name }] },
    }))
  }

  async #resolve({ host, port }: AuthServer): Promise<readonly Backend[]> {
    return (await addressesOf(host.replace(/^\[|\]$/g, '')))
      .map(({ address }) => ({ address, port }))
      .filter((backend) => mayBeAsked(backend, this.#ownPorts()))
  }
}
