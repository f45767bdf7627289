// The note of what a deployment is about to change, as it was before. It lies in a Secret from before the first write
// until all runs, so that the next deployment can go back to what ran even if this one's command was killed.
import { gunzipSync, gzipSync } from 'node:zlib'
import { ifNotFound } from '../../client/errors.ts'
import { secrets } from '../../client/resource-types.ts'
import type { Earlier } from './plan.ts'
import type { Session } from './session.ts'
import { apply } from './writing.ts'

const name = 'shoal-deploy-unfinished'
const dataKey = 'earlier.json.gz'

/** Undefined if the last deployment has ended, one way or the other. */
export async function readUnfinished({ client, namespace }: Session): Promise<readonly Earlier[] | undefined> {
  const secret = await client.resource(secrets).get(name, namespace).catch(ifNotFound(undefined))
  const data = secret?.data?.[dataKey]
  return data === undefined ? undefined : JSON.parse(gunzipSync(Buffer.from(data, 'base64')).toString())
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
