// Decides which of Docker's data on the nodes belongs to a new volume, and which containers still write to it. Pure.
import type { DockerSurvey, NodeSurvey } from '../../objects/docker/survey.ts'
import { isWithin } from '../compose/disk.ts'
import type { Project } from '../compose/types.ts'
import { folderOf, type LiveMount, mountsOf, pinnedMachine } from '../convert/live.ts'
import { objectName } from '../convert/names.ts'
import { importsIn } from '../convert/storage/imports.ts'
import { holdsData } from '../convert/storage/machine-paths.ts'
import type { ProjectObject } from '../convert/types.ts'
import { dataInUse, dockerDataAmbiguous } from './errors.ts'
import type { DataSource } from './types.ts'

/** The mounts of a claim by these objects. */
export const mountsOfClaim = (objects: readonly ProjectObject[], claim: string): readonly LiveMount[] =>
  objects.flatMap(mountsOf).filter(({ volume }) => volume.persistentVolumeClaim?.claimName === claim)

/** The nodes on which the services may run. A guest could claim to have any data, so it counts only if it is named. */
export function nodesFor(mounts: readonly LiveMount[], surveys: readonly NodeSurvey[]): readonly NodeSurvey[] {
  const named = mounts.flatMap(({ pod }) => pinnedMachine(pod)?.toLowerCase() ?? [])
  return surveys.filter(({ node, isGuest }) => (named.length > 0 ? named.includes(node) : !isGuest))
}

/** What the project's containers last had at these mounts, or else the volume that Docker Compose would give them. */
function dataOn(
  { containers, volumes, boundFolders }: DockerSurvey,
  project: Project,
  claim: string,
  mounts: readonly LiveMount[],
): { readonly path: string; readonly volume: string | undefined } | undefined {
  const isWholeClaim = (service: string, target: string): boolean =>
    mounts.some((mount) => mount.service === objectName(service) && mount.target === target && mount.subPath === '')
  const filled = [...boundFolders, ...volumes.map(({ folder }) => folder)]
  const used = containers
    .filter((container) => container.project === project.name && container.service !== '')
    .toSorted((a, b) => a.name.localeCompare(b.name))
    .flatMap((container) => container.mounts.filter(({ target }) => isWholeClaim(container.service, target)))
    .find(({ source }) => filled.includes(source))
  if (used !== undefined) return { path: used.source, volume: used.volume }
  const declared = [...project.volumes.values()].find(({ name }) => objectName(name) === claim)
  if (declared === undefined) return undefined
  const name = declared.hasOwnName === true ? declared.name : `${project.name}_${declared.name}`
  const found = volumes.find((volume) => volume.name === name)
  return found && { path: found.folder, volume: name }
}

/** Docker's data for a claim of these objects, if there is any. Throws SHOAL_DOCKER_DATA_AMBIGUOUS. */
export function dockerSource(
  project: Project,
  objects: readonly ProjectObject[],
  claim: string,
  surveys: readonly NodeSurvey[],
): DataSource | undefined {
  const mounts = mountsOfClaim(objects, claim)
  const sources = nodesFor(mounts, surveys).flatMap(({ node, survey }) => {
    const data = survey && dataOn(survey, project, claim, mounts)
    if (data === undefined) return []
    const name = data.volume === undefined ? data.path : `the Docker volume ${data.volume}`
    return [{ claim, node, path: data.path, title: `${name} on ${node}` }]
  })
  if (sources.length > 1) throw dockerDataAmbiguous.make({ claim, nodes: sources.map(({ node }) => node) })
  return sources[0]
}

/**
 * The running containers that can write to a folder. A mount of a folder around it counts only in the project's own
 * containers: tools such as Portainer mount all volumes.
 */
export function dockerWriters(survey: DockerSurvey | undefined, folder: string, project: string): readonly string[] {
  const running = (survey?.containers ?? []).filter(({ isRunning }) => isRunning)
  const writers = running.filter((container) =>
    container.mounts.some(
      ({ source, isWritable }) =>
        isWritable && (isWithin(source, folder) || (container.project === project && isWithin(folder, source))),
    ),
  )
  return writers.map(({ name }) => name)
}

/** A folder of a node that a deployment copies or begins to write. */
export interface TakenFolder {
  readonly folder: string
  readonly mounts: readonly LiveMount[]
  readonly isCopied: boolean
}

/** The host folders that the wanted objects take over. `newClaims` do not exist yet. */
export function takenFolders(
  wanted: readonly ProjectObject[],
  live: readonly ProjectObject[],
  newClaims: readonly string[],
): readonly TakenFolder[] {
  const writtenBy = (objects: readonly ProjectObject[]): readonly TakenFolder[] =>
    objects.flatMap(mountsOf).flatMap((mount) => {
      const folder = folderOf({ hostPath: mount.volume.hostPath }, mount.subPath)
      const isWritten = folder !== undefined && !mount.readOnly && holdsData(folder, mount.target)
      return isWritten ? [{ folder, mounts: [mount], isCopied: false }] : []
    })
  const present = new Set(writtenBy(live).map(({ folder }) => folder))
  const copied = importsIn(wanted)
    .filter(({ claim }) => newClaims.includes(claim))
    .map(({ folder, claim }) => ({ folder, mounts: mountsOfClaim(wanted, claim), isCopied: true }))
  return [...copied, ...writtenBy(wanted).filter(({ folder }) => !present.has(folder))]
}

/** Throws SHOAL_DATA_IN_USE. A folder that is not copied may be shared, but not with the same service under Docker. */
export function checkTakenFolder(
  { folder, mounts, isCopied }: TakenFolder,
  surveys: readonly NodeSurvey[],
  project: string,
): void {
  for (const { node, survey } of nodesFor(mounts, surveys)) {
    const twins = (survey?.containers ?? []).filter(
      (container) => container.project === project && mounts[0]?.service === objectName(container.service),
    )
    const containers = dockerWriters(isCopied ? survey : survey && { ...survey, containers: twins }, folder, project)
    if (containers.length > 0) throw dataInUse.make({ source: `${folder} on ${node}`, containers })
  }
}
