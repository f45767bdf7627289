// What a deployment writes and removes, and what takes it back. Volumes are never among what is removed. Pure.
import { isEqual, objectIn } from '../../objects/access.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import { hostPorts, portsConflict } from '../../objects/pods/host-ports.ts'
import { podReferences } from '../../objects/pods/references.ts'
import { mayWriteSameFiles, writeSameFiles } from '../../objects/volumes/writers.ts'
import { importsIn, onImportedVolumes } from '../convert/storage/imports.ts'
import { podSpecOf, templateOf } from '../convert/live.ts'
import type { ProjectObject, WorkloadObject } from '../convert/types.ts'
import { endOf, type Running } from './health.ts'
import { isSuperseded } from './jobs.ts'
import { isVolume, isWorkload, keyOf, serviceOf } from './kinds.ts'
import { isStopped } from './stopping.ts'

/** From what is to what should be. */
export interface Plan {
  /** Removed before anything is written, since it stands in the way. */
  readonly obstacles: readonly ProjectObject[]
  readonly writes: readonly ProjectObject[]
  /** Removed when all else runs. */
  readonly leaving: readonly ProjectObject[]
}

/** An object as it was before a deployment; without `object` it was not there. */
export interface Earlier {
  readonly key: string
  readonly object?: ProjectObject | undefined
}

/** What `planDeployment` decides by. */
export interface DeploymentView {
  readonly wanted: readonly ProjectObject[]
  /** The project's objects in the cluster. */
  readonly live: readonly ProjectObject[]
  /** What the cluster would make of each wanted object, by its key. */
  readonly rehearsed: ReadonlyMap<string, unknown>
  /** Services that are in the project, and are to be left as they are. */
  readonly inactive: readonly string[]
}

const byKey = (objects: readonly ProjectObject[]): ReadonlyMap<string, ProjectObject> =>
  new Map(objects.map((object) => [keyOf(object), object]))

/** An object without what the cluster notes in it. */
export function contentOf(object: unknown): unknown {
  if (typeof object !== 'object' || object === null || !('metadata' in object)) return undefined
  const { labels, annotations }: { readonly labels?: unknown; readonly annotations?: unknown } = Object(object.metadata)
  return { ...object, metadata: { labels, annotations }, status: undefined }
}

/** A Pod as the object's controller would create it, without a name. */
export const podOf = (object: ProjectObject): Pod => ({
  metadata: { ...templateOf(object)?.metadata, namespace: object.metadata.namespace },
  spec: podSpecOf(object),
})
/** A copy that the functions for untyped objects can read. */
export const asJson = (value: unknown): JsonObject => JSON.parse(JSON.stringify(value ?? {}))
const claimsOf = (object: WorkloadObject): ReadonlySet<string> => podReferences(asJson(podOf(object))).claims
const hasEnded = (object: ProjectObject): boolean => object.kind === 'Job' && endOf(object) !== undefined

/** Whether two workloads must not run side by side, as a database must not that was only renamed. */
export function clash(one: WorkloadObject, other: WorkloadObject): boolean {
  const sharesVolume = !claimsOf(one).isDisjointFrom(claimsOf(other))
  if (sharesVolume || mayWriteSameFiles(podOf(one), podOf(other))) return true
  return portsConflict(hostPorts(podOf(one)), hostPorts(podOf(other)))
}

/** The workloads that stay in the project, and give up files that another service begins to write. */
function handingOver(
  coming: readonly ProjectObject[],
  live: ReadonlyMap<string, ProjectObject>,
): readonly ProjectObject[] {
  const share = (one: ProjectObject, other: ProjectObject | undefined): boolean =>
    other !== undefined && writeSameFiles(podOf(one), podOf(other))
  return coming.flatMap((next) => {
    const present = live.get(keyOf(next))
    if (present === undefined) return []
    const takesOver = (other: ProjectObject): boolean =>
      share(present, other) && !share(next, other) && !share(present, live.get(keyOf(other)))
    return coming.some(takesOver) ? [present] : []
  })
}

function planOf(
  writes: readonly ProjectObject[],
  unwanted: readonly ProjectObject[],
  spent: readonly ProjectObject[],
  live: ReadonlyMap<string, ProjectObject>,
): Plan {
  const coming = writes.filter(isWorkload)
  const isInTheWay = (object: ProjectObject): boolean =>
    isWorkload(object) && !hasEnded(object) && coming.some((other) => clash(object, other))
  const removable = unwanted.filter((object) => !isVolume(object))
  return {
    obstacles: [...spent, ...removable.filter(isInTheWay), ...handingOver(coming, live)],
    writes,
    leaving: removable.filter((object) => !isInTheWay(object)),
  }
}

/** What makes the cluster run the project. */
export function planDeployment(view: DeploymentView): Plan {
  const [wanted, live] = [byKey(view.wanted), byKey(view.live)]
  // Neither a Job that must run again nor what is being deleted can be brought back by a write.
  const isSpent = (object: ProjectObject): boolean =>
    object.metadata.deletionTimestamp !== undefined ||
    (object.kind === 'Job' && endOf(object) === 'failed') ||
    isSuperseded(object, view.live)
  const differs = (object: ProjectObject): boolean => {
    const present = live.get(keyOf(object))
    if (present === undefined || isSpent(present)) return true
    // In this form `shoal undo` brings back a Job that had completed.
    if (isStopped(present)) return true
    if (present.kind === 'Job' && present.spec?.completions === 0) return false
    return !isEqual(contentOf(present), contentOf(view.rehearsed.get(keyOf(object))))
  }
  const unwanted = view.live.filter(
    (object) => !wanted.has(keyOf(object)) && !view.inactive.includes(serviceOf(object)),
  )
  const spent = view.live.filter((object) => wanted.has(keyOf(object)) && isSpent(object))
  return planOf(view.wanted.filter(differs), unwanted, spent, live)
}

/** The names of the project's claims that no service has any more. */
export function unusedVolumes({ wanted, live, inactive }: Omit<DeploymentView, 'rehearsed'>): readonly string[] {
  const staying = [...wanted, ...live.filter((object) => inactive.includes(serviceOf(object)))].filter(isWorkload)
  const names = live.filter(isVolume).map(({ metadata }) => metadata.name)
  return names.filter((name) => !staying.some((workload) => claimsOf(workload).has(name)))
}

/**
 * What a plan is about to change, as it is now. Of what an unfinished deployment has changed already, its note counts.
 */
export function earlierOf(
  { obstacles, writes }: Plan,
  live: readonly ProjectObject[],
  unfinished: readonly Earlier[],
): readonly Earlier[] {
  // To put back a Job that has ended would be to run it again.
  const restorable = byKey(
    live.filter((object) => object.metadata.deletionTimestamp === undefined && !hasEnded(object)),
  )
  const keys = new Set([...obstacles, ...writes].filter((object) => !isVolume(object)).map(keyOf))
  for (const { key } of unfinished) keys.delete(key)
  return [...unfinished, ...[...keys].map((key) => ({ key, object: restorable.get(key) }))]
}

/**
 * What makes the cluster run what it ran before. Data that has moved into a volume may have changed there, so it stays
 * there.
 */
export function planGoingBack(earlier: readonly Earlier[], live: readonly ProjectObject[]): Plan {
  const present = byKey(live)
  const wanted = earlier
    .flatMap(({ object }) => object ?? [])
    .map((object) => onImportedVolumes(object, importsIn(live)))
  const added = earlier.flatMap(({ key, object }) => (object === undefined ? (present.get(key) ?? []) : []))
  const ending = wanted
    .flatMap((object) => present.get(keyOf(object)) ?? [])
    .filter(({ metadata }) => metadata.deletionTimestamp !== undefined)
  const differs = (object: ProjectObject): boolean => !isEqual(contentOf(object), contentOf(present.get(keyOf(object))))
  // Without its Job, the earlier version of a service runs again when it is deployed.
  const superseded = live.filter((object) => !added.includes(object) && isSuperseded(object, added))
  const endingKeys = new Set(ending.map(keyOf))
  return planOf(
    wanted.filter((object) => differs(object) || endingKeys.has(keyOf(object))),
    [...superseded, ...added],
    ending,
    present,
  )
}

/** The keys of the ConfigMaps and Secrets that a Pod needs, or would need after `kubectl rollout undo`. */
export function filesInUse({ workloads, replicaSets, revisions, pods }: Running): ReadonlySet<string> {
  const ofRevisions = revisions.map(({ data }) => objectIn(asJson(data), 'spec', 'template'))
  const ofTemplates = [...workloads.map(templateOf), ...replicaSets.map(({ spec }) => spec?.template)]
  const references = [...ofRevisions, ...ofTemplates, ...pods].map((pod) => podReferences(asJson(pod)))
  return new Set(
    references.flatMap(({ configMaps, secrets }) => [
      ...[...configMaps].map((name) => `configmap/${name}`),
      ...[...secrets].map((name) => `secret/${name}`),
    ]),
  )
}
