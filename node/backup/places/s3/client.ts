// The one way by which requests reach a bucket. It signs them by the server's time where this machine's is refused,
// gives up on a server that has fallen silent, and tries again what may have failed only for a moment.
import type { IncomingMessage } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import type { XmlElement } from '@rgrove/parse-xml'
import { retryWaitMs } from '../../../base/back-off.ts'
import { ShoalError } from '../../../base/errors.ts'
import { askOutside } from '../../../platform/outside/requests.ts'
import { placeRefused } from '../../errors.ts'
import {
  answerMostBytes,
  bucketAttempts,
  bucketPauseMs,
  bucketSilenceMs,
  skewLeastMs,
  uploadLeastBytesPerMs,
} from '../../limits.ts'
import type { BucketAccess } from '../access.ts'
import { refusalOf, rootOf, textIn } from './answers.ts'
import { type BucketRequest, digestsOf, sign } from './signing.ts'

/** How patient a client is. */
export interface Patience {
  /** Before the second attempt; each further pause is twice as long. */
  readonly pauseMs: number
  readonly silenceMs: number
}

const usualPatience: Patience = { pauseMs: bucketPauseMs, silenceMs: bucketSilenceMs }

/** Its functions throw SHOAL_BACKUP_PLACE_REFUSED, the errors of a proxy, and Node's own. */
export class BucketClient {
  readonly #access: BucketAccess
  readonly #patience: Patience
  /** How far the server's clock is ahead of this machine's. */
  #skewMs = 0
  /** The server has only hidden a file that was deleted. This tells of versioning even with keys for files alone. */
  hasLeftDeleteMarker = false

  constructor(access: BucketAccess, patience = usualPatience) {
    this.#access = access
    this.#patience = patience
  }

  /** The answer with its bytes still to come. */
  open(request: BucketRequest): Promise<IncomingMessage> {
    return this.#attempts(request, (answer) => Promise.resolve(answer))
  }

  /** For a request whose answer has no body: its tag, if it has one. */
  send(request: BucketRequest): Promise<string> {
    return this.#attempts(request, async (answer) => {
      const root = rootOf(await textOf(answer))
      if (root?.name === 'Error') throw this.#refusal(answer, root)
      if (answer.headers['x-amz-delete-marker'] === 'true') this.hasLeftDeleteMarker = true
      return answer.headers.etag ?? ''
    })
  }

  /** For a request that is answered by a document with one of these roots. Any other answer is a failure. */
  ask(request: BucketRequest, ...rootNames: readonly string[]): Promise<XmlElement> {
    return this.#attempts(request, async (answer) => {
      const root = rootOf(await textOf(answer))
      if (root === undefined || !rootNames.includes(root.name)) throw this.#refusal(answer, root)
      return root
    })
  }

  async #attempts<T>(request: BucketRequest, read: (answer: IncomingMessage) => Promise<T>): Promise<T> {
    const complete = { ...request, headers: { ...request.headers, ...digestsOf(request.body) } }
    for (let attempt = 1; ; attempt++) {
      const usedSkewMs = this.#skewMs
      try {
        const answer = await this.#once(complete)
        if ((answer.statusCode ?? 0) < 300) return await read(answer)
        this.#learnTime(answer)
        const retryAfterMs = 1_000 * (Number(answer.headers['retry-after']) || 0)
        throw Object.assign(this.#refusal(answer, rootOf(await textOf(answer))), { retryAfterMs })
      } catch (error) {
        if (attempt === bucketAttempts) throw error
        if (this.#skewMs !== usedSkewMs) continue
        if (!isPassing(error)) throw error
        const limits = { firstMs: this.#patience.pauseMs, maxMs: Number.POSITIVE_INFINITY }
        await sleep(retryWaitMs({ jitter: Math.random }, limits, attempt, error))
      }
    }
  }

  async #once(request: BucketRequest): Promise<IncomingMessage> {
    const { silenceMs } = this.#patience
    const { method, body } = request
    const { url, headers } = await sign(this.#access, request, Date.now() + this.#skewMs)
    const silent = (): Error => placeRefused.make({ reason: `${url.host} does not respond`, code: '', isPassing: true })
    const waiting = new AbortController()
    const timer = setTimeout(() => waiting.abort(silent()), silenceMs + (body?.length ?? 0) / uploadLeastBytesPerMs)
    try {
      const answer = await askOutside(url, { method, headers, body, signal: waiting.signal })
      return answer.setTimeout(silenceMs, () => answer.destroy(silent()))
    } finally {
      clearTimeout(timer)
    }
  }

  /** Servers differ in the code by which they refuse a time, but all say what time it is. */
  #learnTime({ headers }: IncomingMessage): void {
    const skewMs = Date.parse(headers.date ?? '') - Date.now()
    if (Math.abs(skewMs - this.#skewMs) > skewLeastMs) this.#skewMs = skewMs
  }

  #refusal({ statusCode = 0, headers }: IncomingMessage, root: XmlElement | undefined): Error {
    const region = String(headers['x-amz-bucket-region'] ?? textIn(root, 'Region'))
    const isOther = /^[\w-]+$/.test(region) && region !== this.#access.region
    return refusalOf({ status: statusCode, root, otherRegion: isOther ? region : undefined })
  }
}

/** Whatever is not Shoal's own verdict is trouble on the line. */
const isPassing = (error: unknown): boolean =>
  placeRefused.is(error) ? error.details.isPassing : !(error instanceof ShoalError)

async function textOf(answer: AsyncIterable<Buffer>): Promise<string> {
  const chunks: Buffer[] = []
  let sizeBytes = 0
  for await (const chunk of answer) {
    sizeBytes += chunk.length
    if (sizeBytes > answerMostBytes)
      throw placeRefused.make({ reason: 'the response is too long for an S3 server', code: '', isPassing: false })
    chunks.push(chunk)
  }
  return Buffer.concat(chunks).toString()
}
