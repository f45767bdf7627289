// Brings explanations the objects that they ask for: an explanation is made, what it lacked is fetched, and it is made
// again, until it lacks nothing. That takes as many rounds as the chain has links.
import type { Client, ResourceClient } from '../../client/client.ts'
import { ApiError } from '../../client/errors.ts'
import { resourceType } from '../../client/resource-types.ts'
import { objectsIn, stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { groupOf } from '../kinds.ts'
import type { Item, Kind } from '../kinds.ts'
import { World } from '../world.ts'
import type { Query } from '../world.ts'

/** So many requests are under way at once. */
const mostRequests = 8

/** The typed client for the objects of a query. */
export function resourceOf(
  client: Client,
  { kind, namespace }: Pick<Query, 'kind' | 'namespace'>,
): ResourceClient<Item> {
  const version = kind.root.slice(kind.root.lastIndexOf('/') + 1)
  return client.resource(resourceType<Item>(groupOf(kind), version, kind.resource, kind.kind, namespace !== ''))
}

/** The objects of a query. Undefined if the user may not read them. */
export async function fetchItems(client: Client, query: Query): Promise<readonly Item[] | undefined> {
  const { namespace, name, fields, labels } = query
  const resource = resourceOf(client, query)
  try {
    if (name === undefined)
      return (await resource.list({ namespace, fieldSelector: fields, labelSelector: labels })).items
    return name === '' ? [] : [await resource.get(name, namespace)]
  } catch (error) {
    // A cluster of an older version does not have every kind.
    if (error instanceof ApiError && error.code === 404) return []
    if (error instanceof ApiError && error.code === 403) return undefined
    throw error
  }
}

/**
 * A handler for `catch` that answers `otherwise` for whatever the server refuses, and throws again if it was not
 * reached.
 */
export const ifRefused =
  (otherwise: JsonObject) =>
  (error: unknown): JsonObject => {
    if (!(error instanceof ApiError)) throw error
    return otherwise
  }

/** What the API answers is JSON. */
const isDocument = (answer: unknown): answer is JsonObject =>
  typeof answer === 'object' && answer !== null && !Array.isArray(answer)

/** What the API answers at a path. */
export async function fetchDocument(client: Client, path: string): Promise<JsonObject> {
  const answer = await client.transport.send({ method: 'GET', path })
  return isDocument(answer) ? answer : {}
}

/** Asks the discovery of the API for `configmaps` or `deployments.apps`. */
async function fetchKind(client: Client, fullName: string): Promise<Kind | undefined> {
  const [resource = '', ...domain] = fullName.split('.')
  // An API that is down may be the very reason for the question.
  const discover = (path: string): Promise<JsonObject> => fetchDocument(client, path).catch(ifRefused({}))
  const group = domain.length === 0 ? undefined : await discover(`/apis/${encodeURIComponent(domain.join('.'))}`)
  const roots =
    group === undefined
      ? ['/api/v1']
      : objectsIn(group, 'versions').map((version) => `/apis/${stringIn(version, 'groupVersion')}`)
  for (const root of roots) {
    const found = objectsIn(await discover(root), 'resources').find((one) => stringIn(one, 'name') === resource)
    if (found !== undefined) return { kind: stringIn(found, 'kind'), root, resource }
  }
  return undefined
}

/**
 * What `explain` says once it has all that it asks for. Rejects if the cluster fails, but not for what the user may not
 * read.
 */
export async function explainedAt<T>(client: Client, nowMs: () => number, explain: (world: World) => T): Promise<T> {
  const items = new Map<string, readonly Item[] | undefined>()
  const served = new Map<string, Kind | undefined>()
  const lacking: (() => Promise<void>)[] = []
  const remembered = <V>(
    known: Map<string, V | undefined>,
    key: string,
    fetch: () => Promise<V | undefined>,
  ): V | undefined => {
    if (!known.has(key)) {
      known.set(key, undefined)
      lacking.push(async () => void known.set(key, await fetch()))
    }
    return known.get(key)
  }
  const keyOf = ({ kind, namespace, name, fields, labels }: Query): string =>
    JSON.stringify([kind.root, kind.resource, namespace, name, fields, labels])
  const source = {
    read: (query: Query) => remembered(items, keyOf(query), () => fetchItems(client, query)),
    kindOf: (resource: string) => remembered(served, resource, () => fetchKind(client, resource)),
  }
  for (;;) {
    const answer = explain(new World(source, nowMs()))
    if (lacking.length === 0) return answer
    while (lacking.length > 0) await Promise.all(lacking.splice(0, mostRequests).map((fetch) => fetch()))
  }
}
