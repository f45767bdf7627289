// Reads bytes with node:http, without a network: the reference for the ingress proxy's own parser of responses.
import { request } from 'node:http'
import { Duplex } from 'node:stream'
import { buffer } from 'node:stream/consumers'

/** Names and values of fields are joined by `|`. */
interface ReadResponse {
  readonly status: number | undefined
  readonly headers: string
  readonly body: string
  readonly trailers: string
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
