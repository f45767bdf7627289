// The note of what a deployment is about to change, as it was before. It lies in a Secret from before the first write
// until all runs, so that the next deployment can go back to what ran even if this one's command was killed.
import { gunzipSync, gzipSync } from 'node:zlib'
import { ifNotFound } from '../../client/errors.ts'
import { secrets } from '../../client/resource-types.ts'
import type { ProjectObject } from '../convert/types.ts'
import { isWorkload, keyOf } from './kinds.ts'
import type { Earlier } from './plan.ts'
import type { Session } from './session.ts'
import { apply } from './writing.ts'

const name = 'shoal-deploy-unfinished'
const dataKey = 'earlier.json.gz'

/** Undefined if the last deployment has ended, one way or the other. */
export async function readUnfinished({
  client,
  namespace,
}: Pick<Session, 'client' | 'namespace'>): Promise<readonly Earlier[] | undefined> {
  const secret = await client.resource(secrets).get(name, namespace).catch(ifNotFound(undefined))
  const data = secret?.data?.[dataKey]
  return data === undefined ? undefined : JSON.parse(gunzipSync(Buffer.from(data, 'base64')).toString())
}

/** Whether the noted deployment ended after it had removed a service, and before it added one. Pure. */
export function lacksSuccessor(unfinished: readonly Earlier[], live: readonly ProjectObject[]): boolean {
  const staying = live.filter((object) => isWorkload(object) && object.metadata.deletionTimestamp === undefined)
  const present = new Set(staying.map(keyOf))
  const hasRemoved = unfinished.some(
    ({ key, object }) => object !== undefined && isWorkload(object) && !present.has(key),
  )
  return hasRemoved && !unfinished.some(({ key, object }) => object === undefined && present.has(key))
}

/** Takes the place of an earlier note. */
export async function noteUnfinished(session: Session, earlier: readonly Earlier[]): Promise<void> {
  const data = { [dataKey]: gzipSync(JSON.stringify(earlier)).toString('base64') }
  await apply(session, { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace: session.namespace }, data })
}

/** From now on what is in the cluster counts as what ran. */
export async function markFinished({ client, namespace, checkpoint }: Session): Promise<void> {
  await checkpoint()
  await client.resource(secrets).delete(name, namespace).catch(ifNotFound(undefined))
}
