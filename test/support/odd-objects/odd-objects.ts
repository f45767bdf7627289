// Fills a real API with odd objects of every kind. Each begins as a valid one and takes random changes; a change stays
// if the API accepts it. Its status is then changed in the same way.
import { join } from 'node:path'
import { bootstrapGatewayApi, upgradeGatewayApi } from '../../../node/ingress/definitions/bootstrap.ts'
import { addDefinition } from '../../../node/apiserver/bundled-kinds.ts'
import { snapshotDefinitions } from '../../../node/apiserver/snapshots/definitions.ts'
import { ApiError } from '../../../node/client/errors.ts'
import type { ApiRequest } from '../../../node/client/types.ts'
import { stringIn, withFields } from '../../../node/objects/access.ts'
import { isObject } from '../../../node/objects/encoding.ts'
import { definitionOf } from '../../../node/objects/fields.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { type Random, seededRandom } from '../../../protocol/base/random.ts'
import { rootOf, type ServedKind, servedKind } from '../../compare/schema.ts'
import { readObjects, readShapes } from '../../compare/shapes.ts'
import { hasNullZero } from '../../generate/nulls.ts'
import type { ApiFixture } from '../api/api-fixture.ts'
import { eventually } from '../eventually.ts'
import { isPromised, typeViolations } from './declared-types.ts'
import { omissions, varied } from './variation.ts'

/** An object that the API has stored. */
export interface StoredObject {
  readonly path: string
  readonly kind: ServedKind
  readonly object: JsonObject
}

const mergePatch = 'application/merge-patch+json'
const changesPerObject = 8
const changesPerStatus = 6

/** These would make the API call other servers, so they are only tried in dry runs. */
const callsOut = (object: JsonObject): boolean =>
  /WebhookConfiguration|APIService/.test(stringIn(object, 'kind')) ||
  stringIn(object, 'spec', 'conversion', 'strategy') === 'Webhook'

/** These refuse other objects, so they come last. */
const refusesOthers = (object: JsonObject): number =>
  Number(/Quota|LimitRange|AdmissionPolicy/.test(stringIn(object, 'kind')))

function validObjects(): readonly JsonObject[] {
  const shapes = readShapes().filter(
    ({ subresource, kind }) => subresource === '' && !/Review|^Binding|Widget/.test(kind),
  )
  const all = [...readObjects(join(import.meta.dirname, 'site.yaml')), ...shapes.map(({ object }) => object)]
  // Events of the comparison name a namespace of their own.
  const local: readonly JsonObject[] = JSON.parse(JSON.stringify(all).replaceAll('compare-event', 'default'))
  return local.toSorted((a, b) => refusesOthers(a) - refusesOthers(b))
}

/** Whether only validation keeps a field's promise: the decoder would leave it out, or write null. */
function restsOnValidation(definition: string, name: string): boolean {
  const field = definitionOf(definition)?.fields.get(name)
  if (field === undefined || !isPromised(definition, name)) return false
  const { zero, type } = field
  return zero !== 'written' || (type.kind === 'scalar' ? hasNullZero(type.scalar) : type.kind !== 'object')
}

export class OddObjects {
  readonly stored: StoredObject[] = []
  /** Kinds of which the API has accepted an object. */
  readonly acceptedKinds = new Set<string>()
  /** Where an accepted object contradicted its TypeScript type. */
  readonly violations = new Set<string>()
  readonly #api: ApiFixture
  readonly #random: Random
  readonly #documents = new Map<string, JsonObject>()

  constructor(api: ApiFixture, seed: number) {
    this.#api = api
    this.#random = seededRandom(seed)
  }

  /** Adds the custom resources that every cluster has. Controllers must run, to establish them. */
  async addBundledKinds(): Promise<void> {
    const transport = this.#api.transport()
    for (const definition of snapshotDefinitions) await addDefinition(transport, 'test', definition)
    await eventually('Gateway API', () => bootstrapGatewayApi(transport), 60_000)
    await eventually('its later kinds', () => upgradeGatewayApi(transport, true), 60_000)
  }

  /** Creates the objects, each with its valid status. */
  async create(changes = changesPerObject): Promise<void> {
    for (const valid of validObjects()) {
      const kind = await this.#kindOf(valid)
      const scope = kind.namespaced ? '/namespaces/default' : ''
      const path = `${rootOf(stringIn(valid, 'apiVersion'))}${scope}/${kind.resource}`
      const fields = kind.schema.fieldNames.filter(
        (name) => !['apiVersion', 'kind', 'metadata', 'status'].includes(name),
      )
      let body = valid
      for (let change = 0; change < changes; change++) {
        const next = this.#changed(body, kind, this.#random.pick(fields))
        if ((await this.#send(kind, { method: 'POST', path, body: next }, true)) !== undefined) body = next
      }
      const object = await this.#send(kind, { method: 'POST', path, body }, callsOut(body))
      if (object === undefined || callsOut(body)) continue
      const stored = { path: `${path}/${stringIn(object, 'metadata', 'name')}`, kind, object }
      this.stored.push(stored)
      if (valid['status'] !== undefined) await this.#writeStatus(stored, (now) => ({ ...now, status: valid['status'] }))
    }
  }

  /** Changes every status several times, and Nodes' most of all: guests write those. */
  async changeStatuses(): Promise<void> {
    for (const stored of this.stored) {
      const changes = changesPerStatus * (stored.kind.resource === 'nodes' ? 5 : 1)
      for (let change = 0; change < changes; change++) {
        await this.#writeStatus(stored, (now) => this.#changed(now, stored.kind, 'status'))
      }
    }
  }

  /** Tries each stored object without each field that its type promises only because validation asks for it. */
  async tryOmissions(): Promise<void> {
    for (const { path, kind, object } of this.stored) {
      const fresh = { ...object, metadata: { name: 'omitting' } }
      for (const body of omissions(fresh, kind.schema, restsOnValidation)) {
        if (!isObject(body)) continue
        const request: ApiRequest =
          body['status'] === object['status']
            ? { method: 'POST', path: path.slice(0, path.lastIndexOf('/')), body }
            : { method: 'PATCH', path: `${path}/status`, body: { status: body['status'] }, contentType: mergePatch }
        await this.#send(kind, request, true)
      }
    }
  }

  #changed(object: JsonObject, { schema }: ServedKind, field: string): JsonObject {
    return withFields(object, { [field]: varied(object[field], schema.field(field), field, this.#random) })
  }

  async #writeStatus({ path, kind }: StoredObject, change: (now: JsonObject) => JsonObject): Promise<void> {
    const now = kind.subresources.includes('status') ? await this.#send(kind, { method: 'GET', path }) : undefined
    if (now !== undefined) await this.#send(kind, { method: 'PUT', path: `${path}/status`, body: change(now) })
  }

  /** Undefined if the API refuses it. */
  async #send(kind: ServedKind, request: ApiRequest, isDryRun = false): Promise<JsonObject | undefined> {
    try {
      const answer = await this.#api.transport().send({ ...request, query: isDryRun ? { dryRun: 'All' } : {} })
      const object: JsonObject = JSON.parse(JSON.stringify(answer))
      this.acceptedKinds.add(stringIn(object, 'kind'))
      for (const violation of typeViolations(object, kind.schema)) this.violations.add(violation)
      return object
    } catch (error) {
      if (error instanceof ApiError) return undefined
      throw error
    }
  }

  async #kindOf(object: JsonObject): Promise<ServedKind> {
    const root = rootOf(stringIn(object, 'apiVersion'))
    return servedKind(await this.#document(`/openapi/v3${root}`), await this.#document(root), stringIn(object, 'kind'))
  }

  async #document(path: string): Promise<JsonObject> {
    const document: JsonObject = this.#documents.get(path) ?? JSON.parse((await this.#api.http('GET', path)).text)
    this.#documents.set(path, document)
    return document
  }
}

/** The seeds to run: one, or those of `SHOAL_ODD_SEEDS=FIRST-LAST`. */
export function oddSeeds(): readonly number[] {
  const [first = 1, last = first] = (process.env['SHOAL_ODD_SEEDS'] ?? '1').split('-').map(Number)
  return Array.from({ length: last - first + 1 }, (_, at) => first + at)
}
