// A server over HTTPS that a test answers for itself: webhooks, and servers of other groups of the API.
import { createServer, type Server, type ServerOptions } from 'node:https'
import type { IncomingMessage } from 'node:http'
import { type Duplex } from 'node:stream'
import { type TLSSocket } from 'node:tls'

export interface Asked {
  readonly method: string
  readonly path: string
  readonly headers: IncomingMessage['headers']
  readonly body: string
  /** By whose certificate, if one was shown. */
  readonly by: unknown
}

type JsonAnswer = readonly [code: number, value: unknown] | undefined

/** A status and what is sent as JSON; undefined hangs up, and a promise may keep the client waiting. */
type AnswerTo = (asked: Asked) => JsonAnswer | Promise<JsonAnswer>

export class JsonServer {
  readonly #server: Server

  private constructor(server: Server) {
    this.#server = server
  }

  /** Listens on a free port of this machine. */
  static async start(options: ServerOptions, answerTo: AnswerTo): Promise<JsonServer> {
    const server = createServer(options, (request, response) => {
      const chunks: Buffer[] = []
      request.on('data', (chunk: Buffer) => chunks.push(chunk)).on('end', () => {
        const by = (request.socket as TLSSocket).getPeerCertificate().subject?.CN
        const asked = { method: request.method ?? '', path: request.url ?? '', headers: request.headers, body: Buffer.concat(chunks).toString(), by }
        void Promise.resolve(answerTo(asked)).then((answer) => {
          if (answer === undefined) request.socket.destroy()
          else response.writeHead(answer[0], { 'content-type': 'application/json' }).end(`${JSON.stringify(answer[1])}\n`)
        })
      })
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    return new JsonServer(server)
  }

  get port(): number {
    const address = this.#server.address()
    return typeof address === 'object' && address !== null ? address.port : 0
  }

  /** Accepts requests to upgrade a connection, and says there what the client offered. */
  acceptUpgrades(): void {
    this.#server.on('upgrade', ({ headers }: IncomingMessage, socket: Duplex) => {
      socket.write(`HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${headers.upgrade}\r\n\r\n${JSON.stringify(headers)}`)
      socket.pipe(socket)
    })
  }

  stop(): void {
    this.#server.closeAllConnections()
    this.#server.close()
  }
}
