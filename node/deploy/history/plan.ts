// Decides what a rollback deploys. Data does not go back, so volumes keep their settings and migrations do not run.
// Pure.
import { changesDatabase } from '../../objects/returning/database-jobs.ts'
import { isWithin } from '../compose/disk.ts'
import { folderOf, type LiveMount, mountsOf, pinnedMachine } from '../convert/live.ts'
import { byService, membersOf } from '../convert/sidecars/views.ts'
import { isDatabaseFolder } from '../convert/storage/databases.ts'
import { holdsData } from '../convert/storage/machine-paths.ts'
import { importsIn, onImportedVolumes } from '../convert/storage/imports.ts'
import type { Conversion, ProjectObject, Workload } from '../convert/types.ts'
import { hasCompleted } from '../rollout/jobs.ts'
import { hostsOf, isWorkload, serviceOf } from '../rollout/kinds.ts'
import { asJson } from '../rollout/plan.ts'
import type { Revision } from './revisions.ts'

const areNested = (one: string, other: string): boolean => isWithin(one, other) || isWithin(other, one)

function shareStorage(one: LiveMount, other: LiveMount): boolean {
  const claim = one.volume.persistentVolumeClaim?.claimName
  if (claim !== undefined) return claim === other.volume.persistentVolumeClaim?.claimName
  const [first, second] = [folderOf(one.volume), folderOf(other.volume)]
  return first !== undefined && second !== undefined && areNested(first, second)
}

/** Whether a Job puts back files that other services use, and that a later version of it may have overwritten. */
function restoresFiles(job: ProjectObject, { objects }: Revision, live: readonly ProjectObject[]): boolean {
  const isDeployed = live.some((object) => serviceOf(object) === serviceOf(job))
  if (!isDeployed || changesDatabase(asJson(job))) return false
  const written = mountsOf(job).filter((mount) => !mount.readOnly && storageOf(mount) !== undefined)
  const users = objects
    .filter(({ kind }) => kind !== 'Job')
    .flatMap(mountsOf)
    .filter((mount) => written.some((each) => shareStorage(each, mount)))
  return users.length > 0 && !users.some(({ target }) => isDatabaseFolder(target))
}

/**
 * The conversion that makes a revision run again; its `inactive` are the Jobs that are not run. A Job that writes
 * files, such as assets, must run for the revision to be served. An old migration often fails on a newer database, and
 * never takes it back.
 */
export function planRollback(
  names: Pick<Conversion, 'namespace' | 'project'>,
  revision: Revision,
  live: readonly ProjectObject[],
  runsJobs: boolean,
): Conversion {
  const isSkipped = (object: ProjectObject): boolean =>
    object.kind === 'Job' && !(runsJobs && restoresFiles(object, revision, live))
  const objects = revision.objects
    .filter((object) => !isSkipped(object))
    .map((object) => onImportedVolumes(object, importsIn(live)))
  const workloads = objects.filter(isWorkload).map((object): Workload => {
    const name = serviceOf(object)
    const order = revision.services.find((each) => each.name === name)
    return { service: name, name, dependsOn: [], startSeconds: 0, ...order, object }
  })
  const hosts = objects.flatMap((object) =>
    hostsOf(object).map((host) => ({ host, service: serviceOf(object), ingress: object.metadata.name })),
  )
  // Without its completed Job, a task that a later revision added would run a second time at the next deployment.
  const known = new Set(revision.objects.map(serviceOf))
  const laterJobs = live.filter((object) => hasCompleted(object) && !known.has(serviceOf(object)))
  const inactive = [...revision.objects.filter(isSkipped), ...laterJobs].map(serviceOf)
  return { ...names, objects, workloads, inactive, hosts, builds: [], images: [], ports: [], warnings: [] }
}

function storageOf({ volume, subPath, target }: LiveMount): string | undefined {
  const claim = volume.persistentVolumeClaim?.claimName
  if (claim !== undefined) return subPath === '' ? `the volume ${claim}` : `${subPath} in the volume ${claim}`
  const folder = folderOf(volume, subPath)
  return folder !== undefined && holdsData(folder, target) ? folder : undefined
}

/** The same path on another node is another folder. Without `node.hostname`, the scheduler may pick any node. */
function nodeChange(before: LiveMount, { service, pod }: LiveMount): readonly string[] {
  const [from, to] = [pinnedMachine(before.pod), pinnedMachine(pod)]
  if (before.volume.hostPath === undefined || from === undefined || from === to) return []
  return [`${service} would have ${storageOf(before)} of ${to ?? 'any node'}, in place of that of ${from}`]
}

/** One line for each path at which a service keeps data now, and the revision would find other data or none. */
export function storageChanges({ workloads, inactive }: Conversion, live: readonly ProjectObject[]): readonly string[] {
  const deployed = new Set(live.filter(isWorkload).flatMap(byService).map(serviceOf))
  const wanted = workloads.flatMap(({ object }) => mountsOf(object))
  const returning = wanted.filter(({ service, readOnly }) => !deployed.has(service) && !readOnly)
  return live.flatMap(mountsOf).flatMap((mount) => {
    const now = storageOf(mount)
    if (now === undefined || mount.readOnly || inactive.includes(mount.service)) return []
    const stays = workloads.some(({ name, object }) => [name, ...membersOf(object)].includes(mount.service))
    const mounts = stays ? wanted.filter(({ service }) => service === mount.service) : returning
    const same = mounts.find((each) => storageOf(each) === now)
    if (same !== undefined) return nodeChange(mount, same)
    const line = ({ service, target }: LiveMount, then = 'no volume'): string =>
      `${service} would have ${then} at ${target}, in place of ${now}`
    if (stays) return [line(mount, mounts.filter(({ target }) => target === mount.target).map(storageOf)[0])]
    // The service may have had another name, and another release of its program may mount a folder higher or lower.
    return mounts.filter(({ target }) => areNested(target, mount.target)).map((each) => line(each, storageOf(each)))
  })
}
