// Brings explanations the objects that they ask for: an explanation is made, what it lacked is fetched, and it is made
// again, until it lacks nothing. That takes as many rounds as the chain has links.
import type { Client, ResourceClient } from '../../client/client.ts'
import { ApiError, ifOutOfReach } from '../../client/errors.ts'
import { resourceType } from '../../client/resource-types.ts'
import { objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { groupOf, kinds } from '../../why/kinds.ts'
import type { Item, Kind } from '../../why/kinds.ts'
import { World } from '../../why/world.ts'
import type { Query } from '../../why/world.ts'
import { requestRefused } from '../errors.ts'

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

async function fetchItems(client: Client, query: Query): Promise<readonly Item[] | undefined> {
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
export async function explained<T>(client: Client, explain: (world: World) => T): Promise<T> {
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
    const answer = explain(new World(source, Date.now()))
    if (lacking.length === 0) return answer
    while (lacking.length > 0) await Promise.all(lacking.splice(0, mostRequests).map((fetch) => fetch()))
  }
}

/** The namespaces in which the user may read; one empty name if that is all of them. */
async function readableNamespaces(client: Client): Promise<readonly string[]> {
  const mayListAll = await client.transport
    .send({ method: 'GET', path: '/api/v1/pods', query: { limit: '1' } })
    .then(() => true, ifOutOfReach(false))
  if (mayListAll) return ['']
  // Older peers tell that to browsers only.
  return stringsIn(
    await fetchDocument(client, '/dashboard/namespaces').catch(ifRefused({ names: ['default'] })),
    'names',
  )
}

/**
 * The namespaces to look through: the one that is named, or all that the user may read. Rejects where nothing would be
 * seen.
 */
export async function scopeOf(client: Client, named: string | undefined): Promise<readonly string[]> {
  if (named === undefined) {
    const readable = await readableNamespaces(client)
    if (readable.length === 0) throw requestRefused.make({ message: 'you may not read anything in any namespace' })
    return readable
  }
  const itself = await fetchItems(client, { kind: kinds.namespaces, namespace: '', name: named })
  if (itself?.length === 0) throw requestRefused.make({ message: `there is no namespace ${named}` })
  const mayRead = await resourceOf(client, { kind: kinds.pods, namespace: named })
    .list({ namespace: named, limit: 1 })
    .then(() => true, ifOutOfReach(false))
  if (!mayRead) throw requestRefused.make({ message: `you may not read the Pods of the namespace ${named}` })
  return [named]
}
