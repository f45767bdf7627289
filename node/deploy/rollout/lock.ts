// One deployment of a project at a time: whoever changes it holds a Lease in its namespace. The clocks of two laptops
// may differ by anything, so a Lease counts as abandoned when the one who waits has seen it unchanged for its duration.
import { microTimestamp } from '../../base/clock.ts'
import { ApiError, ifAlreadyExists, ifNotFound, isConflict, isNotFound } from '../../client/errors.ts'
import { leases } from '../../client/resource-types.ts'
import type { Lease } from '../../objects/generated/coordination-v1.ts'
import { clusterSilent, lockLost } from './errors.ts'
import { lockRenewMs, lockSeconds } from './limits.ts'
import { pause, type Session } from './session.ts'

const name = 'shoal-deploy'

/** Deletes the Lease if it still is as it was seen. */
async function drop({ client, namespace }: Session, { metadata: { uid, resourceVersion } }: Lease): Promise<void> {
  try {
    await client.resource(leases).delete(name, namespace, { uid, resourceVersion })
  } catch (error) {
    if (!isNotFound(error) && !isConflict(error)) throw error
  }
}

async function acquire(session: Session, holder: string): Promise<void> {
  const { client, clock, namespace } = session
  const api = client.resource(leases)
  let seen: { readonly lease: Lease; readonly atMs: number } | undefined
  for (;;) {
    const spec = {
      holderIdentity: holder,
      leaseDurationSeconds: lockSeconds,
      renewTime: microTimestamp(clock.wallMs()),
    }
    const present = await api.get(name, namespace).catch(ifNotFound(undefined))
    const lease =
      present ?? (await api.create({ metadata: { name, namespace }, spec }).catch(ifAlreadyExists(undefined)))
    if (lease === undefined) continue
    const other = lease.spec?.holderIdentity
    if (other === holder) return
    if (other !== seen?.lease.spec?.holderIdentity) session.say(`waiting for ${other}, who is changing ${namespace}`)
    if (seen === undefined || seen.lease.metadata.resourceVersion !== lease.metadata.resourceVersion)
      seen = { lease, atMs: clock.bootMs() }
    if (clock.bootMs() - seen.atMs >= lockSeconds * 1000) await drop(session, lease)
    else await pause(session)
  }
}

async function renew({ client, clock, namespace }: Session, holder: string): Promise<void> {
  const steps = [
    { op: 'test', path: '/spec/holderIdentity', value: holder },
    { op: 'replace', path: '/spec/renewTime', value: microTimestamp(clock.wallMs()) },
  ]
  try {
    await client.resource(leases).patch(name, namespace, steps, { patchType: 'application/json-patch+json' })
  } catch (error) {
    const isLost = error instanceof ApiError && [404, 409, 422].includes(error.code)
    throw isLost ? lockLost.make({ project: namespace }, error) : error
  }
}

async function release(session: Session, holder: string): Promise<void> {
  const lease = await session.client.resource(leases).get(name, session.namespace).catch(ifNotFound(undefined))
  if (lease?.spec?.holderIdentity === holder) await drop(session, lease)
}

/**
 * Runs `work` under the lock, after waiting for whoever has it. `holder` is unique to this command, and tells others
 * who it is. `work` must call `keep` before each write and every few seconds; it throws SHOAL_DEPLOY_OVERTAKEN if the
 * lock is another's by then.
 */
export async function withLock<T>(
  session: Session,
  holder: string,
  work: (keep: () => Promise<void>) => Promise<T>,
): Promise<T> {
  await acquire(session, holder)
  let renewedMs = session.clock.bootMs()
  const keep = async (): Promise<void> => {
    const nowMs = session.clock.bootMs()
    if (nowMs - renewedMs < lockRenewMs) return
    await renew(session, holder)
    renewedMs = nowMs
  }
  const result = await work(keep).catch(async (error: unknown) => {
    // Where nobody answers, the Lease is left to run out.
    if (!clusterSilent.is(error)) await release(session, holder)
    throw error
  })
  await release(session, holder)
  return result
}
