// Decides what a rollback deploys. Data does not go back, so volumes keep their settings and migrations do not run.
// Pure.
import { folderOf, type LiveMount, mountsOf } from '../convert/live.ts'
import { machinePath } from '../convert/storage/machine-paths.ts'
import { importsIn, onImportedVolumes } from '../convert/storage/imports.ts'
import type { Conversion, ProjectObject, Workload } from '../convert/types.ts'
import { writesFiles } from '../rollout/jobs.ts'
import { hostsOf, isWorkload, serviceOf } from '../rollout/kinds.ts'
import type { Revision } from './revisions.ts'

/** Whether a Job puts back files that a later version of it may have overwritten. */
function restoresFiles(job: ProjectObject, live: readonly ProjectObject[]): boolean {
  const service = serviceOf(job)
  return writesFiles(job) && !/migrat|seed/.test(service) && live.some((object) => serviceOf(object) === service)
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
    object.kind === 'Job' && !(runsJobs && restoresFiles(object, live))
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
  const inactive = revision.objects.filter(isSkipped).map(serviceOf)
  return { ...names, objects, workloads, inactive, hosts, builds: [], images: [], ports: [], warnings: [] }
}

function storageOf({ volume, subPath }: LiveMount): string | undefined {
  const claim = volume.persistentVolumeClaim?.claimName
  if (claim !== undefined) return subPath === '' ? `the volume ${claim}` : `${subPath} in the volume ${claim}`
  const folder = folderOf(volume, subPath)
  return folder !== undefined && machinePath(folder).isLasting ? folder : undefined
}

/** One line for each path at which a service keeps data now, and would find other data or none. */
export function storageChanges({ workloads }: Conversion, live: readonly ProjectObject[]): readonly string[] {
  return live.flatMap(mountsOf).flatMap((mount) => {
    const now = storageOf(mount)
    const workload = workloads.find(({ name }) => name === mount.service)
    if (now === undefined || mount.readOnly || workload === undefined) return []
    const mounts = mountsOf(workload.object)
    if (mounts.some((each) => storageOf(each) === now)) return []
    const [then = 'no volume'] = mounts.filter(({ target }) => target === mount.target).map(storageOf)
    return [`${mount.service} would have ${then} at ${mount.target}, in place of ${now}`]
  })
}
