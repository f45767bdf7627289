// The real server's answers, from a cache on disk where it has them: the server is started only when something is
// missing there.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import type { JsonObject } from '../../node/objects/json.ts'
import { eventually } from '../support/eventually.ts'
import type { Case } from './cases.ts'
import { normalise } from './normalise.ts'
import { earlierVersions, gates, realRelease, startRealServer } from './real-server.ts'
import { Server } from './server.ts'
import type { Answer } from './server.ts'
import type { Shape } from './shapes.ts'
import { Side } from './side.ts'

export interface ReferenceOptions {
  /** The folder of the cache; without one the server is asked everything. */
  readonly cache?: string | undefined
  /** Of a server that runs already, with the gates of real-server.ts and no controllers. */
  readonly kubeconfig?: string | undefined
}

interface Connection {
  readonly server: Server
  readonly side: Side
  readonly end: () => Promise<void>
}

const digest = (value: unknown): string => createHash('sha1').update(JSON.stringify(value)).digest('base64url')
const keyOf = ({ id, change }: Case): string => digest([id, change.value, change.graft])

export class Reference {
  readonly #options: ReferenceOptions
  readonly #documents = new Map<string, JsonObject>()
  #connection: Promise<Connection> | undefined

  constructor(options: ReferenceOptions) {
    this.#options = options
  }

  /** A document that the server has while it holds the objects `needs`. */
  async document(path: string, needs: readonly JsonObject[]): Promise<JsonObject> {
    const key = digest([path, needs])
    const known = this.#documents.get(key) ?? this.#read<JsonObject>(key)
    if (known !== undefined) {
      this.#documents.set(key, known)
      return known
    }
    const { server, side } = await this.#connect()
    const ask = (): Promise<JsonObject | false> =>
      server.send({ method: 'GET', path }).then(({ code, body }) => code === 200 && body)
    const document = await side.holding(needs, 'default', () => eventually(`the document ${path}`, ask, 60_000))
    if (document === false) throw new Error(`the real server has no document ${path}`)
    this.#documents.set(key, document)
    this.#write(key, document)
    return document
  }

  /** The answers to cases of one shape, by their ids. */
  async answers(shape: Shape, cases: readonly Case[]): Promise<ReadonlyMap<string, Answer>> {
    const key = digest(shape)
    const known = new Map(this.#read<readonly [string, Answer][]>(key))
    const missing = cases.filter((one) => !known.has(keyOf(one)))
    if (missing.length > 0) {
      const answers = await (await this.#connect()).side.answers(shape, missing)
      for (const one of missing) known.set(keyOf(one), answers.get(one.id) ?? noAnswer)
      this.#write(key, [...known])
    }
    return new Map(
      cases.map((one) => {
        const { code, body, warnings } = known.get(keyOf(one)) ?? noAnswer
        return [one.id, { code, ...normalise({ body, warnings }) }]
      }),
    )
  }

  async end(): Promise<void> {
    await (await this.#connection)?.end()
  }

  #connect(): Promise<Connection> {
    this.#connection ??= connect(this.#options.kubeconfig)
    return this.#connection
  }

  #fileOf(key: string): string | undefined {
    const { cache } = this.#options
    return cache === undefined ? undefined : join(cache, `${realRelease}-${digest(gates).slice(0, 8)}-${key}.json.gz`)
  }

  #read<T>(key: string): T | undefined {
    const file = this.#fileOf(key)
    return file !== undefined && existsSync(file) ? JSON.parse(gunzipSync(readFileSync(file)).toString()) : undefined
  }

  /** Whole or not at all: other runs may share the folder. */
  #write(key: string, value: unknown): void {
    const file = this.#fileOf(key)
    if (file === undefined) return
    mkdirSync(join(file, '..'), { recursive: true })
    writeFileSync(`${file}.${process.pid}`, gzipSync(JSON.stringify(value), { level: 1 }))
    renameSync(`${file}.${process.pid}`, file)
  }
}

const noAnswer: Answer = { code: 0, body: {}, warnings: [] }

async function connect(kubeconfig: string | undefined): Promise<Connection> {
  if (kubeconfig === undefined) {
    const { server, end } = await startRealServer()
    return { server, side: new Side(server, earlierVersions), end }
  }
  const server = new Server(readFileSync(kubeconfig, 'utf8'))
  return { server, side: new Side(server, earlierVersions), end: () => Promise.resolve(server.close()) }
}
