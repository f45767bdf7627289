// All that is in trouble in some namespaces. It goes from the bottom up, from Nodes to sites, and tells each cause
// once: what suffers from one that was told only points to it. Pure.
import type { Job } from '../objects/generated/batch-v1.ts'
import type { Pod } from '../objects/generated/core-v1.ts'
import { controllerOf } from '../objects/pods/owners.ts'
import { isPodTerminal } from '../objects/pods/lifecycle.ts'
import { isWell, severityOf } from './answer.ts'
import type { Answer, Subject } from './answer.ts'
import { whyClaim } from './claim.ts'
import { routeKinds, whyGateway, whyRoute } from './gateway.ts'
import { whyIngress } from './ingress.ts'
import { kinds } from './kinds.ts'
import type { Item, Kind } from './kinds.ts'
import { whyPods } from './pod.ts'
import { whyService } from './service.ts'
import { whyOrphanedVolumes } from './set-aside.ts'
import { whyBackups } from './volumes/backups.ts'
import { podsOf, whyCronJob, whyDaemonSet, whyDeployment, whyJob, whyStatefulSet } from './workload.ts'
import type { World } from './world.ts'

const keyOf = ({ kind, namespace, name }: Subject): string => `${kind.kind}/${namespace}/${name}`

/** The answers that are not well, the broken ones first, without what an earlier one has told. */
export function withoutRepeats(answers: readonly Answer[]): readonly Answer[] {
  const told = new Set<string>()
  const shortened = (answer: Answer): Answer => {
    const keys = answer.causes.map(({ cause }) => `${keyOf(answer.subject)} ${cause}`)
    if (keys.length > 0 && keys.every((key) => told.has(key))) return { ...answer, isTold: true }
    for (const one of [answer.subject, ...(answer.alike ?? [])])
      for (const { cause } of answer.causes) told.add(`${keyOf(one)} ${cause}`)
    return {
      ...answer,
      causes: answer.causes.map((cause) =>
        cause.behind === undefined ? cause : { ...cause, behind: cause.behind.map(shortened) },
      ),
    }
  }
  const isBroken = ({ causes }: Answer): number => Number(severityOf(causes) === 'broken')
  const sorted = answers.filter((answer) => !isWell(answer)).sort((a, b) => isBroken(b) - isBroken(a))
  return sorted.map(shortened).filter(({ isTold }) => isTold !== true)
}

/** Those of the Pods that are not well. Only Pods of one owner are taken for alike. */
export function whyEachPod(pods: readonly Pod[], world: World): readonly Answer[] {
  const groups = Map.groupBy(pods, ({ metadata }) => controllerOf(metadata)?.uid ?? metadata.uid)
  return [...groups.values()].flatMap((group) => whyPods(group, world))
}

/** Pods that no workload of the survey answers for. */
function ofOtherPods(world: World): readonly Answer[] {
  const workloads = [kinds.deployments, kinds.statefulSets, kinds.daemonSets, kinds.jobs].flatMap((kind: Kind) =>
    world.surveyed(kind),
  )
  const covered = new Set(workloads.flatMap((workload) => podsOf(workload, world) ?? []))
  const others = world
    .surveyed(kinds.pods)
    .filter((pod) => !covered.has(pod) && !(isPodTerminal(pod) && controllerOf(pod.metadata) !== undefined))
  return whyEachPod(others, world)
}

/** One step of a survey. A daemon runs them one at a time, and serves requests in between. */
export type Check = () => readonly Answer[]

/** The answers of all the checks. */
export const answersOf = (checks: readonly Check[]): readonly Answer[] => checks.flatMap((check) => check())

/** A check for each object of a kind in the namespaces that the world surveys. */
export const checkEach = <T extends Item>(
  kind: Kind<T>,
  why: (item: T, world: World) => Answer,
  world: World,
): readonly Check[] => world.surveyed(kind).map((item) => () => [why(item, world)])

/** The same for all workloads; of Jobs only for these. */
export const checkWorkloads = (jobs: readonly Job[], world: World): readonly Check[] => [
  ...checkEach(kinds.deployments, whyDeployment, world),
  ...checkEach(kinds.statefulSets, whyStatefulSet, world),
  ...checkEach(kinds.daemonSets, whyDaemonSet, world),
  ...checkEach(kinds.cronJobs, whyCronJob, world),
  ...jobs.map((job) => () => [whyJob(job, world)]),
]

/** The same for everything, well or not. */
export function checksIn(world: World): readonly Check[] {
  // Earlier Jobs of a CronJob are history.
  const ownJobs = world.surveyed(kinds.jobs).filter(({ metadata }) => controllerOf(metadata)?.kind !== 'CronJob')
  return [
    ...checkEach(kinds.claims, whyClaim, world),
    () => whyOrphanedVolumes(world),
    () => whyBackups(world),
    ...checkWorkloads(ownJobs, world),
    () => ofOtherPods(world),
    ...checkEach(kinds.services, whyService, world),
    ...checkEach(kinds.gateways, whyGateway, world),
    ...checkEach(kinds.listenerSets, whyGateway, world),
    ...routeKinds.flatMap((kind) => checkEach(kind, (route) => whyRoute(kind, route, world), world)),
    ...checkEach(kinds.ingresses, whyIngress, world),
  ]
}
