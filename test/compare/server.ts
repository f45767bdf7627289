// A client of either server, the real one or Shoal's: one request, and the whole answer with its warnings. It throws
// for no status.
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import { text } from 'node:stream/consumers'
import { load } from 'js-yaml'
import { protobufType } from '../../node/apiserver/bodies/negotiate.ts'
import { encodeProtobuf } from '../../node/apiserver/bodies/protobuf-encoding.ts'
import { objectsIn, stringIn } from '../../node/objects/access.ts'
import { isObject } from '../../node/objects/encoding.ts'
import type { Json, JsonObject } from '../../node/objects/json.ts'

export interface Request {
  readonly method: string
  readonly path: string
  readonly body?: Json | undefined
  /** JSON when it is missing. */
  readonly contentType?: string | undefined
  readonly accept?: string | undefined
}

export interface Answer {
  readonly code: number
  /** What is no JSON stands in `text`. */
  readonly body: JsonObject
  readonly warnings: readonly string[]
}

/** The text of a header `299 - "text"`. */
const warningOf = (header: string): string => header.slice(header.indexOf('"') + 1, -1).replaceAll(/\\(.)/g, '$1')

/** The server of a kubeconfig, as its first user, who has a certificate. */
export class Server {
  readonly #url: string
  readonly #agent: Agent

  constructor(kubeconfig: string) {
    const config: JsonObject = JSON.parse(JSON.stringify(load(kubeconfig)))
    const [cluster] = objectsIn(config, 'clusters')
    const [user] = objectsIn(config, 'users')
    this.#url = stringIn(cluster, 'cluster', 'server')
    this.#agent = new Agent({
      keepAlive: true,
      ca: atob(stringIn(cluster, 'cluster', 'certificate-authority-data')),
      cert: atob(stringIn(user, 'user', 'client-certificate-data')),
      key: atob(stringIn(user, 'user', 'client-key-data')),
    })
  }

  async send({
    method,
    path,
    body,
    contentType = 'application/json',
    accept = 'application/json',
  }: Request): Promise<Answer> {
    const isProtobuf = contentType === protobufType && isObject(body)
    const bytes = isProtobuf ? encodeProtobuf(body) : Buffer.from(body === undefined ? '' : JSON.stringify(body))
    const headers = { accept, 'user-agent': 'compare', 'content-type': contentType, 'content-length': bytes.length }
    const sent = request(this.#url + path, { method, headers, agent: this.#agent })
    sent.end(bytes)
    const [answer]: IncomingMessage[] = await once(sent, 'response')
    if (answer === undefined) throw new Error(`${method} ${path} got no answer`)
    const said = await text(answer)
    return {
      code: answer.statusCode ?? 0,
      body: said.startsWith('{') ? JSON.parse(said) : { text: said },
      warnings: (answer.headersDistinct['warning'] ?? []).map(warningOf),
    }
  }

  /** The body of a request that must succeed. */
  async must(wanted: Request): Promise<JsonObject> {
    const { code, body } = await this.send(wanted)
    if (code >= 300)
      throw new Error(`${wanted.method} ${wanted.path}: ${code} ${stringIn(body, 'message') || stringIn(body, 'text')}`)
    return body
  }

  close(): void {
    this.#agent.destroy()
  }
}
