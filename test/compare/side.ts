// One of the two servers during a run: it stores what a shape needs, answers the shape's cases, and removes it all
// again.
import { messageOf } from '../../node/base/errors.ts'
import { objectsIn, stringIn, withFields } from '../../node/objects/access.ts'
import type { JsonObject } from '../../node/objects/json.ts'
import { eventually } from '../support/eventually.ts'
import { needsStored, requestOf } from './cases.ts'
import type { Case } from './cases.ts'
import { normalise } from './normalise.ts'
import { rootOf } from './schema.ts'
import type { Answer, Request, Server } from './server.ts'
import type { Shape } from './shapes.ts'

/** So many requests are under way at once. */
const together = 4
const settleMs = 60_000
const mergePatch = 'application/merge-patch+json'

/** Each kind has a namespace of its own, so that quotas and limits of one do not meet another. */
const namespaceOf = (shape: Shape): string => `compare-${shape.kind.toLowerCase()}`

/** Controllers inside the server give these kinds a condition. */
const settledConditions = new Map([
  ['CustomResourceDefinition', 'Established'],
  ['FlowSchema', 'Dangling'],
])

export class Side {
  readonly #server: Server
  readonly #versions: ReadonlyMap<string, string>

  /** `versions` names the kinds that this server has in another version than the shapes. */
  constructor(server: Server, versions: ReadonlyMap<string, string> = new Map()) {
    this.#server = server
    this.#versions = versions
  }

  /** The normalised answers to cases of one shape, by their ids. Throws if the shape cannot be stored. */
  async answers(shape: Shape, cases: readonly Case[]): Promise<ReadonlyMap<string, Answer>> {
    const answers = new Map<string, Answer>()
    const namespace = namespaceOf(shape)
    await this.makeNamespace(namespace)
    await this.holding(shape.needs, namespace, async () => {
      const object = this.#inOwnVersion(shape.object)
      const collection = await this.collectionOf(
        shape.subresource === '' ? object : (shape.needs.at(-1) ?? {}),
        namespace,
      )
      const ask = async (some: readonly Case[], stored: JsonObject): Promise<void> => {
        const waiting = some.values()
        await Promise.all(
          Array.from({ length: together }, async () => {
            for (const one of waiting)
              answers.set(
                one.id,
                this.#comparable(shape, await this.#tried(requestOf(one, { collection, object, stored }))),
              )
          }),
        )
      }
      const own = `${collection}/${shape.name}`
      // A run that was interrupted may have left it.
      if (shape.subresource === '' && shape.name !== '') await this.#remove(own)
      await ask(
        cases.filter((one) => !needsStored(one)),
        object,
      )
      if (!cases.some(needsStored)) return
      await this.holding([shape.object], namespace, async (stored = {}) => {
        await ask(cases.filter(needsStored), stored)
        const after = await this.#server.must({ method: 'GET', path: own })
        const versionOf = (one: JsonObject): string => stringIn(one, 'metadata', 'resourceVersion')
        if (versionOf(after) !== versionOf(stored)) throw new Error(`${own} changed during dry runs`)
      })
    })
    return answers
  }

  /** Stores the objects, with their status, while `during` runs; it gets the last of them. */
  async holding<T>(
    objects: readonly JsonObject[],
    namespace: string,
    during: (last: JsonObject | undefined) => Promise<T>,
  ): Promise<T> {
    const [first, ...others] = objects
    if (first === undefined) return during(undefined)
    const object = this.#inOwnVersion(first)
    const collection = await this.collectionOf(object, namespace)
    const own = `${collection}/${encodeURIComponent(stringIn(object, 'metadata', 'name'))}`
    await this.#remove(own)
    await this.#server.must({ method: 'POST', path: collection, body: object })
    try {
      await this.#settle(own, object)
      return await (others.length > 0
        ? this.holding(others, namespace, during)
        : during(await this.#server.must({ method: 'GET', path: own })))
    } finally {
      await this.#remove(own)
    }
  }

  /** The path at which objects like this one are made. */
  async collectionOf(object: JsonObject, namespace: string): Promise<string> {
    const root = rootOf(stringIn(object, 'apiVersion'))
    const isOwn = (row: JsonObject): boolean => row['kind'] === object['kind'] && !stringIn(row, 'name').includes('/')
    const find = async (): Promise<JsonObject | undefined> =>
      objectsIn((await this.#server.send({ method: 'GET', path: root })).body, 'resources').find(isOwn)
    const isCustom = root.includes('example.com')
    const row = isCustom ? await eventually(`the discovery of ${root}`, find, settleMs) : await find()
    if (row === undefined) throw new Error(`${root} has no kind ${stringIn(object, 'kind')}`)
    return `${root}${row['namespaced'] === true ? `/namespaces/${namespace}` : ''}/${stringIn(row, 'name')}`
  }

  /** The real server hangs up when a request makes it panic. */
  #tried(request: Request): Promise<Answer> {
    const hungUp = (error: unknown): Answer => ({ code: 500, body: { message: messageOf(error) }, warnings: [] })
    return this.#server.send(request).catch(() =>
      this.#server.send(request).catch(async (error: unknown) => {
        await this.#server.must({ method: 'GET', path: '/version' })
        return hungUp(error)
      }),
    )
  }

  async #settle(own: string, object: JsonObject): Promise<void> {
    const awaited = settledConditions.get(stringIn(object, 'kind'))
    if (awaited !== undefined) {
      const conditions = async (): Promise<readonly JsonObject[]> =>
        objectsIn(await this.#server.must({ method: 'GET', path: own }), 'status', 'conditions')
      await eventually(
        `${own} being ${awaited}`,
        async () => (await conditions()).some(({ type, reason }) => type === awaited && reason !== 'Installing'),
        settleMs,
      )
    }
    if (object['status'] === undefined) return
    const { code, body } = await this.#server.send({
      method: 'PATCH',
      path: `${own}/status`,
      contentType: mergePatch,
      body: { status: object['status'] },
    })
    if (code >= 300 && code !== 404) throw new Error(`the status of ${own}: ${stringIn(body, 'message')}`)
  }

  /** No controller runs, so nobody else takes finalizers away. */
  async #remove(own: string): Promise<void> {
    const server = this.#server
    const isGone = async (): Promise<boolean> => (await server.send({ method: 'GET', path: own })).code >= 400
    if (await isGone()) return
    await server.send({ method: 'DELETE', path: own, body: { gracePeriodSeconds: 0, propagationPolicy: 'Background' } })
    const left = await server.send({
      method: 'PATCH',
      path: own,
      contentType: mergePatch,
      body: { metadata: { finalizers: null } },
    })
    if (left.body['kind'] === 'Namespace')
      await server.send({ method: 'PUT', path: `${own}/finalize`, body: withFields(left.body, { spec: {} }) })
    await eventually(`the removal of ${own}`, isGone, settleMs)
  }

  /** With the service account that a controller would make. */
  async makeNamespace(name: string): Promise<void> {
    await this.#server.send({ method: 'POST', path: '/api/v1/namespaces', body: { metadata: { name } } })
    await this.#server.send({
      method: 'POST',
      path: `/api/v1/namespaces/${name}/serviceaccounts`,
      body: { metadata: { name: 'default' } },
    })
  }

  #inOwnVersion(object: JsonObject): JsonObject {
    return withFields(object, { apiVersion: this.#versions.get(stringIn(object, 'kind')) ?? object['apiVersion'] })
  }

  #comparable(shape: Shape, { code, body, warnings }: Answer): Answer {
    const version = this.#versions.get(shape.kind)
    if (version === undefined) return { code, ...normalise({ body, warnings }) }
    const short = (apiVersion: string): string => apiVersion.split('/').at(-1) ?? ''
    const renamed: JsonObject = JSON.parse(JSON.stringify(body).replaceAll(short(version), short(shape.apiVersion)))
    const others = warnings.filter((warning) => !warning.startsWith(version))
    return { code, ...normalise({ body: renamed, warnings: others }) }
  }
}
