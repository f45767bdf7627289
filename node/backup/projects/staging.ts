// Unpacks a project's data beside the data in use, while the project runs. A claim gets a second volume, which counts
// as set aside until the switch. A host folder is prepared by its node. All progress is in the PersistentVolumes.
import { hash } from 'node:crypto'
import { timestamp } from '../../base/clock.ts'
import { ifAlreadyExists, ifNotFound } from '../../client/errors.ts'
import { persistentVolumes, pods } from '../../client/resource-types.ts'
import { volumeFor } from '../../controllers/persistent-volume/provisioning.ts'
import {
  type Copy,
  discarding,
  filling,
  fillingFolder,
  fillingFrom,
  fillingOf,
  isToBeFilled,
  replaces,
  requestOf,
} from '../../copies/api.ts'
import type { Node, PersistentVolume } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { timeMs } from '../../objects/times.ts'
import { isOwnVolume, ownProvisioner } from '../../objects/volumes/classes.ts'
import { dataPathsOf } from '../../objects/volumes/data-paths.ts'
import {
  folderIn,
  folderVolume,
  type HostFolder,
  hostFolderOf,
  isMachineClaim,
  pathsOverlap,
} from '../../objects/volumes/host-folders.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { isSetAside, restoreSettingAside } from '../../objects/volumes/set-aside.ts'
import { isImportedVolume } from '../../objects/volumes/imported.ts'
import { restoreRefused } from './errors.ts'
import { claimNamed, claimsPrefix, nodeNamed, volumesNamed } from '../state/objects.ts'
import { holdKey, stagedAnnotation } from '../state/transient.ts'
import { savedClaims } from './data.ts'
import type { ProjectParts, SavedProject } from './saved.ts'

const abandonedMs = 3 * 86_400_000

/** The replacement of one claim's volume or one host folder. */
export interface Staged {
  readonly title: string
  readonly copy: Copy
  /** As it is created. Every run for the same backup arrives at the same name. */
  readonly volume: PersistentVolume
}

/** The volume of this name, as it is now. */
const volumeNamed = ({ store }: Pick<ProjectParts, 'store'>, name = ''): PersistentVolume | undefined =>
  volumesNamed(store, name).find(({ metadata }) => metadata.name === name)

const digestOf = (...texts: readonly string[]): string => hash('sha256', JSON.stringify(texts)).slice(0, 12)
const refused = ({ namespace }: SavedProject, reason: string): Error =>
  restoreRefused.make({ namespace, reasons: [reason] })

/** Pods must be able to start there again. */
function usableNode({ store }: ProjectParts, project: SavedProject, name: string): Node {
  const node = nodeNamed(store, name)
  if (node !== undefined && !isUnreachable(node) && node.spec?.unschedulable !== true) return node
  throw refused(project, `it has data on ${name}, which is down, cordoned or not in this cluster`)
}

/** Undefined for a claim that never has data, and for one that is gone: it comes back with the other objects. */
function forClaim(parts: ProjectParts, project: SavedProject, title: string, copy: Copy): PersistentVolume | undefined {
  const claim = claimNamed(parts.store, title)
  const saved = savedClaims(project).find(({ metadata }) => `${project.namespace}/${metadata.name}` === title)
  const { volumeName = '' } = (claim ?? saved)?.spec ?? {}
  const present = volumeNamed(parts, volumeName)
  if (claim === undefined ? present === undefined : isMachineClaim(claim)) return undefined
  if (claim === undefined)
    throw refused(project, `${title} is deleted, but its volume is not; restore without --replace-data first`)
  if (present === undefined)
    throw refused(project, `${title} has no storage yet; delete it first with \`shoal volume delete ${title}\``)
  if (!isOwnVolume(present) && !isImportedVolume(present))
    throw refused(project, `Shoal does not manage the volume of ${title}`)
  if (requestOf(claim) !== undefined || claim.metadata.deletionTimestamp !== undefined)
    throw refused(project, `${title} is being moved, recovered or deleted`)
  const like = {
    metadata: { name: present.spec?.storageClassName },
    provisioner: ownProvisioner,
    reclaimPolicy: present.spec?.persistentVolumeReclaimPolicy,
  }
  // With the claim's version, a volume of an earlier restore from this backup is not taken for the staged one.
  const name = `pvc-${claim.metadata.uid}-${digestOf(project.id, String(parts.store.get(claimsPrefix + title)?.revision))}`
  const made = volumeFor(claim, like, usableNode(parts, project, homeOf(present) ?? ''), name)
  const annotations = {
    ...made.metadata.annotations,
    ...fillingFrom([copy]),
    [replaces]: volumeName,
    ...restoreSettingAside(timestamp(parts.clock.wallMs())),
    [stagedAnnotation]: project.namespace,
  }
  return { ...made, metadata: { ...made.metadata, labels: present.metadata.labels, annotations } }
}

async function checkUnshared(
  { client }: ProjectParts,
  project: SavedProject,
  { node, path }: HostFolder,
): Promise<void> {
  const { items } = await client.resource(pods).list({ fieldSelector: `spec.nodeName=${node}` })
  const other = items
    .filter((pod) => pod.metadata.namespace !== project.namespace && !isPodTerminal(pod))
    .find(({ spec }) => dataPathsOf(spec).some((one) => pathsOverlap(one, path)))
  if (other !== undefined)
    throw refused(project, `${other.metadata.namespace} also writes to ${path} on ${node}; stop that project first`)
}

/** The volumes to stage. Throws SHOAL_RESTORE_REFUSED. */
export async function planStaging(parts: ProjectParts, project: SavedProject): Promise<readonly Staged[]> {
  const { namespace, backup, data } = project
  const id = timestamp(parts.clock.wallMs()).replaceAll(':', '-')
  const staged: Staged[] = []
  for (const { claim: title, exclude = [] } of backup.volumes) {
    const found = data.get(title)
    if (found === undefined || 'missing' in found) continue
    const { copy } = found
    const folder = folderIn(title)
    if (folder === undefined) {
      const volume = forClaim(parts, project, title, copy)
      if (volume !== undefined) staged.push({ title, copy, volume })
      continue
    }
    usableNode(parts, project, folder.node)
    await checkUnshared(parts, project, folder)
    const order = Object.entries(fillingFolder(copy, { id, mode: 'prepare', exclude }))
    const annotations = {
      ...Object.fromEntries(order.flatMap(([name, value]) => (value === null ? [] : [[name, value]]))),
      [stagedAnnotation]: namespace,
    }
    const name = `staged-folder-${digestOf(project.id, title)}`
    staged.push({ title, copy, volume: folderVolume(name, { ...folder, namespaces: [namespace] }, annotations) })
  }
  return staged
}

/** What is staged for the namespace, from any backup. */
export const stagedFor = ({ store }: ProjectParts, namespace: string): readonly PersistentVolume[] =>
  volumesNamed(store).filter(({ metadata }) => metadata.annotations?.[stagedAnnotation] === namespace)

/** Deletes staged volumes with what was unpacked for them. */
export async function discardStaged(
  { client }: Pick<ProjectParts, 'client'>,
  volumes: readonly PersistentVolume[],
): Promise<void> {
  const resource = client.resource(persistentVolumes)
  for (const volume of volumes) {
    const { name = '' } = volume.metadata
    // Somebody may have given it to its claim with `shoal volume recover`.
    if (isSetAside(volume) && isToBeFilled(volume))
      await resource.patch(name, undefined, discarding).catch(ifNotFound(undefined))
    else if (hostFolderOf(volume) === undefined) continue
    await resource.delete(name).catch(ifNotFound(undefined))
  }
}

/** Deletes what an interrupted command staged long ago, unless its project is in the middle of the switch. */
export function discardAbandoned(parts: Pick<ProjectParts, 'client' | 'store'>, nowMs: number): Promise<void> {
  const abandoned = volumesNamed(parts.store).filter(({ metadata }) => {
    const namespace = metadata.annotations?.[stagedAnnotation]
    const isOld = nowMs - (timeMs(metadata.creationTimestamp) ?? nowMs) > abandonedMs
    return namespace !== undefined && isOld && parts.store.get(holdKey(namespace)) === undefined
  })
  return discardStaged(parts, abandoned)
}

/** Has the nodes unpack these, in place of anything else that was staged. What failed in an earlier run is retried. */
export async function stage(parts: ProjectParts, namespace: string, staged: readonly Staged[]): Promise<void> {
  const resource = parts.client.resource(persistentVolumes)
  const names = new Set(staged.map(({ volume }) => volume.metadata.name))
  const others = stagedFor(parts, namespace).filter(({ metadata }) => !names.has(metadata.name))
  await discardStaged(parts, others)
  for (const { volume } of staged) {
    const { name = '' } = volume.metadata
    const present = volumeNamed(parts, name)
    if (present === undefined) await resource.create(volume).catch(ifAlreadyExists(undefined))
    else if (fillingOf(present)?.state === 'failed')
      await resource.patch(name, undefined, { metadata: { annotations: { [filling]: null } } })
  }
}

/** One line for each volume that is not unpacked yet, and for each that cannot be. */
export function stagingState(
  parts: ProjectParts,
  staged: readonly Staged[],
): { readonly waiting: readonly string[]; readonly failed: readonly string[] } {
  const waiting: string[] = []
  const failed: string[] = []
  for (const { title, volume } of staged) {
    const present = volumeNamed(parts, volume.metadata.name)
    const isLive = present !== undefined && present.metadata.deletionTimestamp === undefined
    const answer = isLive ? fillingOf(present) : undefined
    if (answer?.state === 'failed') failed.push(`${title} cannot be unpacked: ${answer.message}`)
    else if (answer?.state !== 'filled')
      waiting.push(`${title}: ${homeOf(volume)} ${answer?.message ?? 'unpacks it beside the data in use'}`)
  }
  return { waiting, failed }
}
