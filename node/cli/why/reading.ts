// What `shoal why` reads from the cluster: explanations at the present time, and the namespaces to look through.
import type { Client } from '../../client/client.ts'
import { ifOutOfReach } from '../../client/errors.ts'
import { explainedAt, fetchDocument, fetchItems, ifRefused, resourceOf } from '../../why/reading/explaining.ts'
import { stringsIn } from '../../objects/access.ts'
import { kinds } from '../../why/kinds.ts'
import type { World } from '../../why/world.ts'
import { requestRefused } from '../errors.ts'

/** `explainedAt` by this machine's clock. */
export const explained = <T>(client: Client, explain: (world: World) => T): Promise<T> =>
  explainedAt(client, Date.now, explain)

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
    if (readable.length === 0) throw requestRefused.make({ message: 'you do not have read access to any namespace' })
    return readable
  }
  const itself = await fetchItems(client, { kind: kinds.namespaces, namespace: '', name: named })
  if (itself?.length === 0) throw requestRefused.make({ message: `there is no namespace ${named}` })
  const mayRead = await resourceOf(client, { kind: kinds.pods, namespace: named })
    .list({ namespace: named, limit: 1 })
    .then(() => true, ifOutOfReach(false))
  if (!mayRead)
    throw requestRefused.make({ message: `you do not have permission to read Pods in the namespace ${named}` })
  return [named]
}
