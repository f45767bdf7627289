// Stands in front of a server of S3, and does what Amazon's documentation says that S3 may do and that server does not.
// Requests pass unchanged, so the server behind checks their signatures.
import { once } from 'node:events'
import {
  createServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  request as send,
  type ServerResponse,
} from 'node:http'
import { buffer } from 'node:stream/consumers'
import { reservePort } from '../network/ports.ts'

/** A request, whole. */
export interface Asked {
  readonly method: string
  readonly url: URL
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
}

/** An answer, whole. */
export interface Answer {
  readonly status: number
  readonly headers?: IncomingHttpHeaders
  readonly body?: string | Buffer
}

/**
 * Answers in the server's place, or with what `pass` got from it. `cut` ends the connection, `silent` never answers.
 */
export type Fault = (asked: Asked, pass: () => Promise<Required<Answer>>) => Promise<Answer | 'cut' | 'silent'>

/** The answer by which S3 refuses. */
export const refusal = (status: number, code: string, more = ''): Answer => ({
  status,
  body: `<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>${code}</Code><Message>As the test says.</Message>${more}</Error>`,
})

const faultless: Fault = (_, pass) => pass()

export class BucketProxy {
  fault = faultless
  /** All requests since the last `reset`. */
  asked: Asked[] = []
  readonly #server = createServer(
    (request, response) => void this.#answer(request, response).catch(() => response.destroy()),
  )
  #behind = ''
  #port = 0

  async start(behind: string): Promise<void> {
    this.#behind = behind
    this.#port = await reservePort()
    await once(this.#server.listen(this.#port, '127.0.0.1'), 'listening')
  }

  get endpoint(): string {
    return `http://127.0.0.1:${this.#port}`
  }

  reset(): void {
    this.fault = faultless
    this.asked = []
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections()
    await once(this.#server.close(), 'close')
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = 'GET', url = '', headers } = request
    const asked = { method, url: new URL(url, this.#behind), headers, body: await buffer(request) }
    this.asked.push(asked)
    const answer = await this.fault(asked, () => this.#pass(url, asked))
    if (answer === 'cut') response.destroy()
    else if (answer !== 'silent') {
      const { 'content-length': _length, 'transfer-encoding': _encoding, ...kept } = answer.headers ?? {}
      response.writeHead(answer.status, kept).end(answer.body)
    }
  }

  async #pass(path: string, { method, headers, body }: Asked): Promise<Required<Answer>> {
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      send(this.#behind, { method, path, headers }, resolve).on('error', reject).end(body)
    })
    return { status: answer.statusCode ?? 502, headers: answer.headers, body: await buffer(answer) }
  }
}
