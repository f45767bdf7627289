// Takes a deployment back: what it changed becomes what it was, and what it added is removed, except for volumes.
import type { WorkloadObject } from '../convert/types.ts'
import { unfilledClaims } from './importing.ts'
import { hasLeftResult } from './jobs.ts'
import { isWorkload, keyOf, serviceOf } from './kinds.ts'
import { type Earlier, planGoingBack } from './plan.ts'
import { prune } from './pruning.ts'
import { readObjects } from './reading.ts'
import { type Failure, rollOut, type Step } from './rollout.ts'
import type { Session } from './session.ts'
import { awaitFormerWriters } from './single-writer.ts'
import { markFinished } from './unfinished.ts'
import { putBack, remove } from './writing.ts'

/** Answers the services that do not run even so. */
export async function goBack(
  session: Session,
  earlier: readonly Earlier[],
  timeoutMs: number | undefined,
): Promise<readonly Failure[]> {
  const live = await readObjects(session)
  const { obstacles, writes, leaving } = planGoingBack(earlier, live)
  const unfilled = unfilledClaims(live)
  for (const job of [...obstacles, ...leaving].filter(hasLeftResult)) {
    if (unfilled.length === 0 && earlier.some(({ key }) => key === keyOf(job)))
      session.say(`warning: what ${serviceOf(job)} has written is not taken back; the next deployment runs it again`)
  }
  const stepOf = (object: WorkloadObject): Step => ({
    workload: { service: serviceOf(object), name: serviceOf(object), object, dependsOn: [], startSeconds: 0 },
    write: () => putBack(session, object),
    isTolerated: true,
  })
  await remove(session, obstacles)
  await awaitFormerWriters(session, writes)
  for (const object of writes.filter((each) => !isWorkload(each))) await putBack(session, object)
  const { tolerated } = await rollOut(session, writes.filter(isWorkload).map(stepOf), timeoutMs)
  await prune(session, leaving)
  await remove(session, unfilled)
  await markFinished(session)
  return tolerated
}
