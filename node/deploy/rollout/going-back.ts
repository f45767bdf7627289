// Takes a deployment back: what it changed becomes what it was, and what it added is removed, except for volumes.
import type { WorkloadObject } from '../convert/types.ts'
import { isWorkload, serviceOf } from './kinds.ts'
import { type Earlier, planGoingBack } from './plan.ts'
import { prune } from './pruning.ts'
import { readObjects } from './reading.ts'
import { type Failure, rollOut, type Step } from './rollout.ts'
import type { Session } from './session.ts'
import { markFinished } from './unfinished.ts'
import { putBack, remove } from './writing.ts'

/** Answers the services that do not run even so. */
export async function goBack(
  session: Session,
  earlier: readonly Earlier[],
  timeoutMs: number | undefined,
): Promise<readonly Failure[]> {
  const { obstacles, writes, leaving } = planGoingBack(earlier, await readObjects(session))
  const stepOf = (object: WorkloadObject): Step => ({
    workload: { service: serviceOf(object), name: serviceOf(object), object, dependsOn: [], startSeconds: 0 },
    write: () => putBack(session, object),
    isTolerated: true,
  })
  await remove(session, obstacles)
  for (const object of writes.filter((each) => !isWorkload(each))) await putBack(session, object)
  const { tolerated } = await rollOut(session, writes.filter(isWorkload).map(stepOf), timeoutMs)
  await prune(session, leaving)
  await markFinished(session)
  return tolerated
}
