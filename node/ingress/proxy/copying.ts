// Copies of requests for a second Service, whose answers nobody reads: filter RequestMirror of HTTPRoutes. The client
// and the Service that answers never wait for a copy: one that falls behind, or has too many before it, is given up.
// Source: Gateway API reference, HTTPRequestMirrorFilter.
import { PassThrough } from 'node:stream'
import type { Backend } from '../../network/proxy/model.ts'
import { ingressCopies, ingressCopyAnswerMs, ingressCopyBytes } from '../../network/limits.ts'
import { type Exchange, type Fields, type Sent, whenWhole } from './exchange.ts'
import { inTurn } from './traffic/round-robin.ts'
import type { Asker, Cancel, Manner, Target } from './types.ts'

/** Sends a request, as Upstreams do. */
export type Ask = (sent: Sent, backend: Backend, manner: Manner, asker: Asker) => Cancel

const ignore = (): void => undefined

export class Copying {
  readonly #ask: Ask
  #underWay = 0

  constructor(ask: Ask) {
    this.#ask = ask
  }

  /** Begins the copies; the request goes on as what is answered, since its body can be read only once. */
  begin(exchange: Exchange, targets: readonly Target[]): Sent {
    const { method, target, headers, client, hasBody } = exchange
    const withBody = (body: PassThrough): Sent => ({
      method,
      target,
      headers,
      client,
      hasBody,
      body,
      trailers: (): Fields => exchange.trailers(),
    })
    const bodies = targets.flatMap((one) => this.#copy(one, withBody) ?? [])
    if (!hasBody || bodies.length === 0) return exchange
    const own = new PassThrough()
    exchange.body.on('data', (chunk: Buffer) => {
      for (const body of bodies) {
        if (body.destroyed) continue
        if (body.writableLength + body.readableLength > ingressCopyBytes) body.destroy()
        else body.write(chunk)
      }
      if (own.write(chunk)) return
      exchange.body.pause()
      own.once('drain', () => exchange.body.resume())
    })
    whenWhole(exchange.body, () => [own, ...bodies].forEach((body) => body.end()))
    // What did not come whole must not look whole.
    exchange.onOver(() => {
      if (!own.writableEnded) for (const body of bodies) body.destroy()
    })
    return withBody(own)
  }

  /** One copy; answers where its body goes. */
  #copy(target: Target, withBody: (body: PassThrough) => Sent): PassThrough | undefined {
    const [backend] = inTurn(target.backends)
    if (backend === undefined || this.#underWay >= ingressCopies) return undefined
    const body = new PassThrough()
    body.on('error', ignore)
    this.#underWay++
    let isOver = false
    const over = (): void => {
      if (!isOver) this.#underWay--
      isOver = true
    }
    const cancel = this.#ask(
      withBody(body),
      backend,
      { ...target, answerMs: ingressCopyAnswerMs },
      {
        answered: (answer) => {
          answer.drop()
          over()
        },
        failed: () => {
          over()
          body.destroy()
        },
      },
    )
    body.once('close', () => {
      if (body.writableEnded) return
      cancel()
      over()
    })
    return body
  }
}
