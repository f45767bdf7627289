// Decides whether a further container of a service may write to the service's volumes. Pure.
import { posix } from 'node:path'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { mountsOf, podSpecOf, templateOf } from '../convert/live.ts'
import { aloneLabel } from '../convert/placement.ts'
import { databaseImage, isDatabaseFolder } from '../convert/storage/databases.ts'
import type { WorkloadObject } from '../convert/types.ts'
import { writesFiles } from '../rollout/jobs.ts'
import { isStopped, replicasOf } from '../rollout/stopping.ts'
import type { VolumeAccess } from './one-off-job.ts'

const databaseProgram = /\b(postgres|pg_ctl|pg_resetwal|mysqld|mariadbd|mongod|redis-server|valkey-server)$/

/** Whether the service keeps data, and was deployed to be its only writer. */
export const isOnlyWriter = (object: WorkloadObject): boolean =>
  writesFiles(object) && templateOf(object)?.metadata?.labels?.[aloneLabel] !== undefined

function isDatabase(object: WorkloadObject): boolean {
  const { image = '', env = [] } = podSpecOf(object)?.containers[0] ?? {}
  if (databaseImage.test(image) || env.some(({ name }) => name === 'PGDATA')) return true
  return mountsOf(object).some(({ target, readOnly }) => !readOnly && isDatabaseFolder(target))
}

/**
 * Whether `command` must not write beside the running service. That holds for everything in a database's container, and
 * for a second server. Other commands, such as an application's migration, may write.
 */
export function needsExclusiveAccess(object: WorkloadObject, command: readonly string[]): boolean {
  if (!isOnlyWriter(object)) return false
  const [program] = command
  // Entrypoints pass a leading flag to the server.
  if (program === undefined || program.startsWith('-') || isDatabase(object)) return true
  const own = podSpecOf(object)?.containers[0]?.args ?? []
  return databaseProgram.test(posix.basename(program)) || own.join(' ') === command.join(' ')
}

/** How `command` may mount the service's volumes. `readPods` gives the service's Pods, if they matter. */
export async function volumeAccessOf(
  object: WorkloadObject,
  command: readonly string[],
  readPods: () => Promise<readonly Pod[]>,
): Promise<VolumeAccess> {
  if (!needsExclusiveAccess(object, command)) return 'shared'
  const isWriter = (pod: Pod): boolean => !isPodTerminal(pod) && pod.metadata.labels?.[aloneLabel] !== undefined
  const hasWriter = (await readPods()).some(isWriter)
  return !hasWriter && (isStopped(object) || replicasOf(object) === 0) ? 'exclusive' : 'read-only'
}
