// Reads bytes with node:http, without a network: the reference for the ingress proxy's own HTTP parsers.
import { createServer, request, type ServerResponse } from 'node:http'
import { Duplex, PassThrough } from 'node:stream'
import { buffer } from 'node:stream/consumers'

/** Names and values of fields are joined by `|`. */
interface ReadResponse {
  readonly status: number | undefined
  readonly headers: string
  readonly body: string
  readonly trailers: string
}

/** The complete requests that node:http finds in the bytes. */
export function requestsByNode(bytes: Buffer): readonly object[] {
  const responses: ServerResponse[] = []
  const socket = new PassThrough().on('error', () => responses.splice(0))
  createServer((_, response) => void responses.push(response)).emit('connection', socket)
  socket.emit('data', bytes)
  socket.destroy()
  return responses
    .filter(({ req }) => req.complete)
    .map(({ req: { method, url, rawHeaders }, shouldKeepAlive }) => ({
      method,
      url,
      rawHeaders,
      isLast: !shouldKeepAlive,
    }))
}

/** The response that node:http reads from a connection that ends behind the text. */
export function responseByNode(text: string, method: string): Promise<ReadResponse> {
  const connection = new Duplex({ read: () => undefined, write: (_, __, done) => done() })
  return new Promise((resolve, reject) => {
    request(
      { method, createConnection: () => connection },
      (answer) =>
        void buffer(answer).then((body) => {
          resolve({
            status: answer.statusCode,
            headers: answer.rawHeaders.join('|'),
            body: body.toString('latin1'),
            trailers: answer.rawTrailers.join('|'),
          })
        }, reject),
    )
      .on('error', reject)
      .end(() => {
        connection.push(text, 'latin1')
        connection.push(null)
      })
  })
}
