// Keeps an undo from running two servers on the same files, as it would when it takes back a rename. Pure.
import { objectIn, objectsIn, stringIn } from '../objects/access.ts'
import type { JsonObject } from '../objects/json.ts'
import { kindOf } from '../objects/returning/as-new.ts'
import { mayWriteSameFiles, serveSameDatabase, type Writer, writesDatabase } from '../objects/volumes/writers.ts'
import { typed } from './claim-data.ts'
import type { UndoPlan } from './undo-plan.ts'

const serverKinds = ['apps/Deployment', 'apps/DaemonSet', 'apps/StatefulSet']
const specPaths = new Map<string, readonly string[]>([
  ...[...serverKinds, 'batch/Job'].map((kind) => [kind, ['spec', 'template', 'spec']] as const),
  ['batch/CronJob', ['spec', 'jobTemplate', 'spec', 'template', 'spec']],
  ['/Pod', ['spec']],
])

function podOf(object: JsonObject): Writer {
  const path = specPaths.get(kindOf(object))
  return typed({ metadata: objectIn(object, 'metadata'), spec: path === undefined ? {} : objectIn(object, ...path) })
}

const titleOf = (object: JsonObject): string =>
  `${stringIn(object, 'kind')} ${stringIn(object, 'metadata', 'namespace')}/${stringIn(object, 'metadata', 'name')}`
const isServer = (object: JsonObject): boolean => serverKinds.includes(kindOf(object))
const isTerminating = (object: JsonObject): boolean => stringIn(object, 'metadata', 'deletionTimestamp') !== ''

/** The objects that the plan creates or changes. */
export const writesOf = ({ returns, revisions }: UndoPlan): readonly JsonObject[] =>
  [...returns, ...revisions].map(({ object }) => object)

/** The removals that must be gone, with their Pods, before anything is written. */
export function removedFirst(plan: UndoPlan): readonly JsonObject[] {
  const coming = writesOf(plan).map(podOf)
  return plan.removals.filter((object) => {
    const pod = podOf(object)
    return coming.some((other) => mayWriteSameFiles(pod, other))
  })
}

/**
 * The plan without the databases whose files have another server by now; they become conflicts, also with --force.
 * `readLive` returns the cluster's workloads and Pods.
 */
export function withoutSecondServers(plan: UndoPlan, readLive: () => readonly JsonObject[]): UndoPlan {
  const databases = writesOf(plan).filter((object) => isServer(object) && writesDatabase(podOf(object)))
  if (databases.length === 0) return plan
  const removed = new Set(plan.removals.map(titleOf))
  const live = readLive().filter((one) => (isServer(one) || isTerminating(one)) && !removed.has(titleOf(one)))
  const rivalsOf = (object: JsonObject): readonly JsonObject[] => {
    const present = live.filter((one) => titleOf(one) === titleOf(object))
    return live
      .filter((other) => serveSameDatabase(podOf(object), podOf(other)))
      .filter((other) => !present.some((one) => serveSameDatabase(podOf(one), podOf(other))))
  }
  const conflicts = databases.flatMap((object) => {
    const rival = rivalsOf(object).find((other) => !isTerminating(other))
    if (rival === undefined) return []
    return [
      { object, why: `${titleOf(rival)} runs a database on the same files; even with --force, remove that first` },
    ]
  })
  const isRefused = ({ object }: { readonly object: JsonObject }): boolean =>
    conflicts.some((conflict) => conflict.object === object)
  const uids = new Set(plan.returns.filter(isRefused).map(({ uid }) => uid))
  // A ReplicaSet would start the Pod without its Deployment.
  const isOrphaned = (object: JsonObject): boolean =>
    kindOf(object).startsWith('apps/') &&
    objectsIn(object, 'metadata', 'ownerReferences').some((owner) => uids.has(stringIn(owner, 'uid')))
  return {
    ...plan,
    returns: plan.returns.filter((one) => !isRefused(one) && !isOrphaned(one.object)),
    revisions: plan.revisions.filter((one) => !isRefused(one)),
    conflicts: [...plan.conflicts, ...conflicts],
    going: [...plan.going, ...databases.flatMap(rivalsOf).filter(isTerminating)],
  }
}
