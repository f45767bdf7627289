// Which running Pods a change stops before their successors run, and what those successors are. Pure.
import { isEqual } from '../../objects/access.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodActive, isPodReady } from '../../objects/pods/lifecycle.ts'
import { oneOffLabel } from '../../objects/pods/projects.ts'
import { podSpecOf, templateOf } from '../convert/live.ts'
import type { ProjectObject, WorkloadObject } from '../convert/types.ts'
import type { Running } from './health.ts'
import { isWorkload, keyOf, serviceOf } from './kinds.ts'
import { clash, type Plan, podOf } from './plan.ts'
import { replicasOf } from './stopping.ts'

/** A Pod that can start only after others have stopped. */
export interface Successor {
  readonly service: string
  readonly pod: Pod
  readonly replaces: readonly Pod[]
}

/** Whether an update of the workload stops an old Pod before it starts a new one. */
export function stopsFirst(object: WorkloadObject): boolean {
  if (object.kind === 'DaemonSet') return (object.spec?.updateStrategy?.rollingUpdate?.maxSurge ?? 0) === 0
  if (object.kind !== 'Deployment') return false
  const { type, rollingUpdate } = object.spec?.strategy ?? {}
  return type === 'Recreate' || rollingUpdate?.maxSurge === 0
}

/** A DaemonSet's Pod stays on its node unless the placement changes, and has the tolerations of its controller. */
function daemonPod(next: WorkloadObject, present: ProjectObject, old: Pod): Pod {
  const { metadata, spec = { containers: [] } } = podOf(next)
  const stays = isEqual(spec.affinity?.nodeAffinity, podSpecOf(present)?.affinity?.nodeAffinity)
  const nodeName = stays ? old.spec?.nodeName : undefined
  return { metadata, spec: { ...spec, nodeName, tolerations: old.spec?.tolerations } }
}

/** One for each ready Pod of `stopped` that `next` replaces. A service that is down has nothing to lose. */
export function successorsOf(
  next: WorkloadObject,
  stopped: readonly ProjectObject[],
  pods: readonly Pod[],
): readonly Successor[] {
  const service = serviceOf(next)
  const replaces = pods
    .filter((pod) => isPodActive(pod) && pod.metadata.labels?.[oneOffLabel] === undefined)
    .filter((pod) => stopped.some((object) => serviceOf(object) === serviceOf(pod)))
  const serving = replaces.filter((pod) => isPodReady(pod) && pod.spec?.nodeName !== undefined)
  const daemonSet = stopped.find(({ kind }) => kind === 'DaemonSet')
  if (next.kind === 'DaemonSet' && daemonSet !== undefined) {
    const daemons = serving
      .filter((old) => serviceOf(old) === serviceOf(daemonSet))
      .map((old) => daemonPod(next, daemonSet, old))
    // With another placement, it may be meant for a single node.
    return daemons
      .filter((pod, index) => index === 0 || pod.spec?.nodeName !== undefined)
      .map((pod) => ({ service, pod, replaces }))
  }
  return serving.slice(0, replicasOf(next) ?? 1).map((old) => ({
    service,
    pod: { ...podOf(next), status: { nominatedNodeName: old.spec?.nodeName } },
    replaces,
  }))
}

const isVersionOf = (answer: unknown, { kind }: WorkloadObject): answer is WorkloadObject =>
  typeof answer === 'object' && answer !== null && 'kind' in answer && answer.kind === kind

/** The successors in a deployment. `rehearsed` has each workload with what others have set in it. */
export function plannedSuccessors(
  { writes, obstacles }: Pick<Plan, 'writes' | 'obstacles'>,
  rehearsed: ReadonlyMap<string, unknown>,
  { workloads, pods }: Running,
): readonly Successor[] {
  return writes.filter(isWorkload).flatMap((wanted) => {
    const key = keyOf(wanted)
    const answer = rehearsed.get(key)
    const next = isVersionOf(answer, wanted) ? answer : wanted
    const isRestarted = (present: WorkloadObject): boolean =>
      answer === undefined || (stopsFirst(next) && !isEqual(templateOf(present), templateOf(next)))
    const restarted = workloads.filter((present) => keyOf(present) === key && isRestarted(present))
    const removed = obstacles.filter(isWorkload).filter((object) => keyOf(object) === key || clash(object, next))
    // A task does not need its room at the same time as the servers.
    const isTask = next.kind === 'Job' || next.kind === 'CronJob'
    return isTask ? [] : successorsOf(next, [...restarted, ...removed], pods)
  })
}
