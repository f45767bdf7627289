// When a completed Job no longer counts as done: another version of its service has run since, and has replaced its
// result. Pure.
import { isDatabaseImage } from '../../objects/returning/database-jobs.ts'
import { mountsOf } from '../convert/live.ts'
import { machinePath } from '../convert/storage/machine-paths.ts'
import type { ProjectObject } from '../convert/types.ts'
import { endOf } from './health.ts'
import { projectOf, serviceOf } from './kinds.ts'

/** Whether it is a Job that has ended well. */
export const hasCompleted = (object: ProjectObject): boolean => object.kind === 'Job' && endOf(object) === 'completed'

/** Whether its Pods can write files that outlast them. */
export function writesFiles(object: ProjectObject): boolean {
  return mountsOf(object).some(({ readOnly, volume: { persistentVolumeClaim, nfs, hostPath } }) => {
    const isLasting =
      hostPath === undefined ? (persistentVolumeClaim ?? nfs) !== undefined : machinePath(hostPath.path).isLasting
    return isLasting && !readOnly
  })
}

/**
 * Whether a Job may have changed data. One that fails and has no volume, like a migration in a transaction, has not.
 */
export function hasLeftResult(object: ProjectObject): boolean {
  if (object.kind !== 'Job' || object.spec?.completions === 0) return false
  const image = object.spec?.template.spec?.containers[0]?.image ?? ''
  return endOf(object) !== 'failed' || (writesFiles(object) && !isDatabaseImage(image))
}

/** Whether `job` has completed, and one of `others` is a later run of its service. */
export function isSuperseded(job: ProjectObject, others: readonly ProjectObject[]): boolean {
  const createdAt = ({ metadata }: ProjectObject): string => metadata.creationTimestamp ?? ''
  const isLaterRun = (other: ProjectObject): boolean =>
    other !== job && serviceOf(other) === serviceOf(job) && hasLeftResult(other) && createdAt(other) >= createdAt(job)
  return hasCompleted(job) && projectOf(job) !== undefined && others.some(isLaterRun)
}
