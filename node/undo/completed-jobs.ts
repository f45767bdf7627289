// A completed Job of a project tells `shoal deploy` that a migration is done. An undo does not take the migration back,
// so the Job must be there afterwards. It returns with nothing left to do, and starts no Pod. Pure.
import { has, isTrue, mapField, objectIn, objectsIn, stringIn, withFields } from '../objects/access.ts'
import type { JsonObject } from '../objects/json.ts'
import { managerLabel, serviceLabel } from '../objects/pods/projects.ts'
import { asNew, kindOf } from '../objects/returning/as-new.ts'
import { isDatabaseImage } from '../objects/returning/database-jobs.ts'
import type { Left, Return } from '../objects/returning/plan.ts'

/** The part of an undo's plan that creates and deletes. */
interface Steps<T> {
  readonly returns: readonly T[]
  readonly left: readonly Left[]
  readonly removals: readonly JsonObject[]
}

const namespaceOf = (object: JsonObject): string => stringIn(object, 'metadata', 'namespace')
const serviceOf = (object: JsonObject): string =>
  `${namespaceOf(object)}/${stringIn(object, 'metadata', 'labels', serviceLabel)}`
const isClaim = (object: JsonObject): boolean => kindOf(object) === '/PersistentVolumeClaim'

function isCompletedJob(object: JsonObject): boolean {
  const isOfProject =
    stringIn(object, 'metadata', 'labels', managerLabel) === 'shoal' && !has(object, 'metadata', 'ownerReferences')
  const conditions = objectsIn(object, 'status', 'conditions')
  const isComplete = conditions.some(({ type, status }) => type === 'Complete' && status === 'True')
  return kindOf(object) === 'batch/Job' && isOfProject && isComplete
}

function writesFiles(job: JsonObject): boolean {
  const containers = objectsIn(objectIn(job, 'spec', 'template', 'spec'), 'containers')
  if (containers.some((each) => isDatabaseImage(stringIn(each, 'image')))) return false
  return containers.flatMap((each) => objectsIn(each, 'volumeMounts')).some((mount) => !isTrue(mount, 'readOnly'))
}

function asCompleted(job: JsonObject): Return {
  const object = mapField(asNew(job), 'spec', (spec) => withFields(spec, { completions: 0 }))
  return { object, uid: stringIn(job, 'metadata', 'uid'), note: 'it had completed, and does not run again' }
}

/** The steps, changed so that the completed Jobs of projects exist afterwards if their results still do. */
export function withCompletedJobs<T extends Return & { readonly data?: unknown }>(steps: Steps<T>): Steps<T | Return> {
  const { returns, left, removals } = steps
  const emptied = returns.filter(
    ({ object, data, note }) => isClaim(object) && data === undefined && note !== undefined,
  )
  const deleted = left.map(({ object }) => object).filter(isCompletedJob)
  // Only a service that was removed has lost its policy. Otherwise a later version has run, and has overwritten the
  // files.
  const wasRemoved = (job: JsonObject): boolean =>
    returns.some(({ object }) => kindOf(object).endsWith('/NetworkPolicy') && serviceOf(object) === serviceOf(job))
  const returning = deleted
    .filter((job) => !emptied.some(({ object }) => namespaceOf(object) === namespaceOf(job)))
    .filter((job) => wasRemoved(job) || !writesFiles(job))
  const stays = (object: JsonObject): boolean =>
    isCompletedJob(object) &&
    deleted.some((job) => serviceOf(job) === serviceOf(object)) &&
    !removals.some((other) => isClaim(other) && namespaceOf(other) === namespaceOf(object))
  return {
    returns: [...returns, ...returning.map(asCompleted)],
    left: left.filter(({ object }) => !returning.includes(object)),
    removals: removals.filter((object) => !stays(object)),
  }
}
