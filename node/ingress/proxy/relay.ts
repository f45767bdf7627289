// Has a Service answer a request, and passes bodies and trailers on as they come in both directions. A backend that
// refuses is passed over for another, and so is one that ends before it has answered a read. Framing is never passed
// through: each message is read strictly and written anew, so that no two readers can disagree.
// It finds no route.
import { STATUS_CODES } from 'node:http'
import { Transform } from 'node:stream'
import { reportIfUnexpected } from '../../base/exceptions.ts'
import { ingressTries } from '../../network/limits.ts'
import type { Backend } from '../../network/proxy/model.ts'
import type { RequestBuffers } from './annotated/buffering.ts'
import { type Ask, Copying } from './copying.ts'
import { type Exchange, type Fields, type Sent, whenWhole } from './exchange.ts'
import { edited, endToEnd, type HeaderEdits, valuesOf, without } from './forwarding.ts'
import { forClient } from './gateway/grpc.ts'
import { repeatable } from './pools.ts'
import { timerMs } from './times.ts'
import { inTurn } from './traffic/round-robin.ts'
import type { BackendAnswer, BackendFailure, Cancel, Manner, OwnAnswer, Target } from './types.ts'

/** Further 103 responses to one request are dropped: they would pile up before a client that does not read. */
const maxHints = 16

/** A request gets one more of these on each way to an external host. */
const hopHeader = 'x-shoal-hop'
/** A host that is the proxy itself would pass a request round until no connection is left. */
const maxHops = 4
const hopEdits: HeaderEdits = { set: [], add: [[hopHeader, '1']], remove: [] }

/** Who is to answer a request that was admitted. */
export interface Delivery {
  readonly target: Target
  /** The backends in the order in which they are tried, if not in turn. */
  readonly order?: readonly Backend[] | undefined
  /** A longer body is refused. */
  readonly bodyBytes?: number | undefined
  /** A backend of HTTP/1.1 is asked only once the whole body has come. */
  readonly buffersBody?: boolean | undefined
  /** Those that an answer of this backend sets besides its own. */
  readonly cookies?: (backend: Backend, status: number) => readonly string[]
}

/** What the relay needs of the proxy. */
export interface RelayDeps {
  readonly ask: Ask
  readonly buffers: RequestBuffers
  /** Whether the table still has the backend. */
  isInService(backend: Backend): boolean
  /** Who would answer the request by the table of now. */
  successorOf(exchange: Exchange, target: Target): Target | undefined
}

/** A request that is being answered. */
interface Errand {
  readonly exchange: Exchange
  readonly delivery: Delivery
  /** What backends are sent. */
  sent: Sent
  /** The client has its answer, or knows that there is none. */
  isEnded: boolean
  cancel?: Cancel
}

/** The proxy answers a request itself. */
export function refuse(exchange: Exchange, answer: OwnAnswer, edits: readonly HeaderEdits[] = []): void {
  const { status, why, headers } = forClient(answer, exchange.headers)
  const body = why === '' ? '' : Buffer.from(`${why}\n`).toString('latin1')
  const ofText =
    why === ''
      ? []
      : [
          'content-type',
          'text/plain; charset=utf-8',
          'x-content-type-options',
          'nosniff',
          'content-length',
          String(body.length),
        ]
  if (!exchange.answerWhole(status, STATUS_CODES[status] ?? '', edited([...ofText, ...headers], edits), body))
    exchange.abort()
}

const own = (status: number, why: string): OwnAnswer => ({ status, why, headers: [] })

/** The answer to a body of more than so many bytes. */
export const tooLarge = (bytes: number): OwnAnswer =>
  own(413, `The body of a request may have at most ${bytes} bytes here.`)

/** Why no backend is asked, if none is. */
function refusalOf({ service, backends, isClosed, externalHost }: Target, headers: Fields): OwnAnswer | undefined {
  if (isClosed === true) return own(503, 'This route is closed. `shoal why` with this URL says why.')
  if (backends.length === 0) return own(503, `The Service ${service} has no endpoint that is ready.`)
  if (externalHost === undefined || valuesOf(headers, hopHeader).join().split(',').length < maxHops) return undefined
  return own(508, `The ExternalName of the Service ${service} leads back to this proxy.`)
}

const mannerOf = (target: Target): Manner =>
  target.externalHost === undefined ? target : { ...target, edits: [...(target.edits ?? []), hopEdits] }

function fault(failure: BackendFailure, { service, tls, externalHost }: Target): OwnAnswer {
  if (failure === 'refused' && externalHost !== undefined)
    return own(502, `The ExternalName of the Service ${service} has no allowed address, or accepts no connection.`)
  switch (failure) {
    case 'refused':
      return own(
        502,
        `No endpoint of the Service ${service} accepts connections${tls === undefined ? '' : ' with TLS and a certificate that is trusted'}.`,
      )
    case 'silent':
      return own(504, `The Service ${service} did not answer in time.`)
    case 'broken':
      return own(502, `The Service ${service} broke the connection off.`)
    case 'unusable':
      return own(400, 'The request has a header or a path that cannot be passed on.')
  }
}

/** The request with a body that never ends once it has grown too long. */
function bounded(exchange: Exchange, mostBytes: number, exceeded: () => void): Sent {
  let bytes = 0
  const body = exchange.body.pipe(
    new Transform({
      transform: (chunk: Buffer, _, done) => {
        bytes += chunk.length
        if (bytes > mostBytes) exceeded()
        done(null, bytes > mostBytes ? undefined : chunk)
      },
      flush: (done) => (bytes > mostBytes ? undefined : done()),
    }),
    { end: false },
  )
  whenWhole(exchange.body, () => body.end())
  // A request that no backend took is read to its end: the client's next one comes behind it.
  exchange.onOver(() => exchange.body.unpipe(body).resume())
  const { method, target, headers, client, hasBody } = exchange
  return { method, target, headers, client, hasBody, body, trailers: () => exchange.trailers() }
}

function headersOf(
  { status, headers }: BackendAnswer,
  backend: Backend,
  target: Target,
  { cookies }: Delivery,
): Fields {
  const passed = target.answerEdits === undefined ? endToEnd(headers) : edited(endToEnd(headers), target.answerEdits)
  if (cookies !== undefined) for (const cookie of cookies(backend, status)) passed.push('Set-Cookie', cookie)
  if (status === 101) passed.push('Upgrade', valuesOf(headers, 'upgrade').join(', '))
  return passed
}

export class Relay {
  readonly #deps: RelayDeps
  readonly #copying: Copying

  constructor(deps: RelayDeps) {
    this.#deps = deps
    this.#copying = new Copying(deps.ask)
  }

  deliver(exchange: Exchange, delivery: Delivery): void {
    const { target, order, bodyBytes = Number.POSITIVE_INFINITY } = delivery
    const isBuffered = delivery.buffersBody === true && exchange.hasBody && !target.isHttp2
    const refusal = refusalOf(target, exchange.headers)
    if (refusal !== undefined) return refuse(exchange, refusal, target.answerEdits)
    const errand: Errand = { exchange, delivery, sent: exchange, isEnded: false }
    const isRequest = exchange.upgrade === undefined
    if (target.copies !== undefined && isRequest) errand.sent = this.#copying.begin(exchange, target.copies)
    if (isBuffered || (Number.isFinite(bodyBytes) && exchange.hasBody))
      errand.sent = bounded(exchange, bodyBytes, () => this.#end(errand, tooLarge(bodyBytes)))
    if (target.wholeMs !== undefined && isRequest) {
      const timer = setTimeout(() => this.#end(errand, fault('silent', target)), timerMs(target.wholeMs))
      exchange.onOver(() => clearTimeout(timer))
    }
    const backends = order?.slice(0, ingressTries) ?? inTurn(target.backends)
    if (isBuffered) this.#buffer(errand, target, backends)
    else this.#try(errand, target, backends)
  }

  #buffer(errand: Errand, target: Target, backends: readonly Backend[]): void {
    const { exchange } = errand
    const ready = (sent: Sent): void => {
      if (errand.isEnded) return
      errand.sent = sent
      // The Pods may have been replaced during the upload.
      const left = backends.filter((backend) => this.#deps.isInService(backend))
      const successor = left.length === 0 ? this.#deps.successorOf(exchange, target) : undefined
      this.#try(errand, successor ?? target, successor === undefined ? left : inTurn(successor.backends))
    }
    const discardRest: Cancel = () => void exchange.body.unpipe().resume()
    errand.cancel = discardRest
    this.#deps.buffers.hold(errand.sent, exchange, ready).catch((error: unknown) => {
      reportIfUnexpected({ loop: 'ingress' }, error)
      this.#end(errand, own(500, "The body of the request cannot be buffered: the node's disk has failed."))
    })
  }

  /**
   * A backend may answer before it has read the body. The rest is dropped, or a client of HTTP/2 would wait for ever to
   * send it.
   */
  #finish(errand: Errand, trailers: Fields): void {
    const { exchange } = errand
    if (errand.isEnded) return
    errand.isEnded = true
    exchange.end(endToEnd(trailers))
    if (exchange.hasBody && !exchange.body.readableEnded) errand.cancel?.()
  }

  /** An answer that ends too early must not look whole. */
  #end(errand: Errand, answer: OwnAnswer): void {
    const { exchange, delivery } = errand
    if (errand.isEnded || exchange.isOver) return
    errand.isEnded = true
    errand.cancel?.()
    if (exchange.isBegun) exchange.abort()
    else refuse(exchange, answer, delivery.target.answerEdits)
  }

  #try(errand: Errand, target: Target, [backend, ...others]: readonly Backend[]): void {
    if (backend === undefined) return this.#end(errand, fault('refused', target))
    const { exchange } = errand
    let hints = 0
    const cancel = this.#deps.ask(errand.sent, backend, mannerOf(target), {
      hinted: (headers) => {
        const passed = without(endToEnd(headers), (name) => name === 'content-length')
        if (hints++ < maxHints) exchange.hint?.(edited(passed, target.answerEdits ?? []))
      },
      answered: (answer) => {
        if (errand.isEnded) return answer.drop()
        const { status, hasBody, whole } = answer
        const message = answer.message || (STATUS_CODES[status] ?? '')
        const headers = headersOf(answer, backend, target, errand.delivery)
        errand.isEnded = whole !== undefined && exchange.answerWhole(status, message, headers, whole)
        if (errand.isEnded) return
        if (whole === undefined && exchange.begin(status, message, headers, hasBody))
          return answer.passTo(exchange.answer, (trailers) => this.#finish(errand, trailers))
        answer.drop()
        this.#end(errand, own(502, `The Service ${target.service} answered with headers that cannot be passed on.`))
      },
      failed: (failure) => {
        if (exchange.isOver || errand.isEnded) return
        const successor = exchange.isBegun ? undefined : this.#successor(exchange, target, backend, failure)
        if (successor !== undefined) this.#try(errand, successor, inTurn(successor.backends))
        else if (failure === 'refused') this.#try(errand, target, others)
        else this.#end(errand, fault(failure, target))
      },
    })
    errand.cancel = cancel
    // A client that goes away takes its request with it.
    exchange.onOver(cancel)
  }

  /**
   * Who answers in place of a backend that failed after it had left the table: its Pod is ending, and servers that end
   * reset what they have not read yet. One that is still in the table may have died of this very request, which
   * therefore goes to no other.
   */
  #successor(exchange: Exchange, target: Target, backend: Backend, failure: BackendFailure): Target | undefined {
    const maySendAgain =
      failure === 'refused' || (failure === 'broken' && !exchange.hasBody && repeatable.has(exchange.method))
    if (!maySendAgain || this.#deps.isInService(backend)) return undefined
    const successor = this.#deps.successorOf(exchange, target)
    return successor?.backends.length === 0 ? undefined : successor
  }
}
