// Before an undo or a restore stops services of a project, checks their successors as a deployment does.
import type { ProjectObject } from '../deploy/convert/types.ts'
import { successorBlocked } from '../deploy/rollout/errors.ts'
import { isWorkload, keyOf, projectOf } from '../deploy/rollout/kinds.ts'
import { checkSuccessors } from '../deploy/rollout/preflight.ts'
import { readRunning } from '../deploy/rollout/reading.ts'
import { type SessionDeps, sessionOf } from '../deploy/rollout/session.ts'
import { plannedSuccessors } from '../deploy/rollout/successors.ts'
import { isTrialPod } from '../deploy/rollout/trial-pod.ts'
import type { JsonObject } from '../objects/json.ts'
import { typed } from '../undo/claim-data.ts'
import { undoBlocked } from '../undo/errors.ts'
import type { UndoPlan } from '../undo/undo-plan.ts'
import { writesOf } from '../undo/writers.ts'

const servicesIn = (objects: readonly JsonObject[]): readonly ProjectObject[] =>
  objects.map(typed<ProjectObject>).filter((object) => isWorkload(object) && projectOf(object) !== undefined)

/** Returns whether writing and removing these objects stops any. Throws SHOAL_SUCCESSOR_BLOCKED. */
export async function checkWrites(
  deps: SessionDeps,
  objects: readonly JsonObject[],
  removals: readonly JsonObject[],
): Promise<boolean> {
  const removed = servicesIn(removals)
  const projects = Map.groupBy(servicesIn(objects), ({ metadata }) => metadata.namespace ?? '')
  let stopsAny = false
  for (const [namespace, writes] of projects) {
    const session = sessionOf(namespace, deps)
    const running = await readRunning(session)
    const obstacles = removed.filter(({ metadata }) => metadata.namespace === namespace)
    const written = new Map(writes.map((object) => [keyOf(object), object]))
    const successors = plannedSuccessors({ writes, obstacles }, written, running)
    // A trial Pod may belong to another command that is still running.
    const pods = running.pods.filter((pod) => !isTrialPod(pod))
    await checkSuccessors(session, successors, pods, {})
    stopsAny ||= successors.length > 0
  }
  return stopsAny
}

/** Returns whether the plan stops any. Throws SHOAL_UNDO_BLOCKED. */
export function checkUndo(deps: SessionDeps, plan: UndoPlan): Promise<boolean> {
  return checkWrites(deps, writesOf(plan), plan.removals).catch((error: unknown) => {
    throw successorBlocked.is(error) ? undoBlocked.make({ reason: error.message }) : error
  })
}
