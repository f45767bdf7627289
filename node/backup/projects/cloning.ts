// Creates a clone through the API, its isolated namespace first. It writes nothing in any other project, and a second
// run creates what the first did not.
import type { RestoreReport } from '../../base/control.ts'
import { ifAlreadyExists, ifNotFound } from '../../client/errors.ts'
import * as types from '../../client/resource-types.ts'
import { volumeFor } from '../../controllers/persistent-volume/provisioning.ts'
import { fillingFrom, isToBeFilled } from '../../copies/api.ts'
import type { Namespace, Node } from '../../objects/generated/core-v1.ts'
import { dnsLabel } from '../../objects/names.ts'
import { isolatedLabel } from '../../objects/services/isolated.ts'
import { managerLabel, projectLabel } from '../../objects/pods/projects.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { ownProvisioner, ownStorageClass } from '../../objects/volumes/classes.ts'
import { notKeptAnnotation } from '../../objects/volumes/deleted.ts'
import { folderIn, isMachineClaim } from '../../objects/volumes/host-folders.ts'
import { fillNested } from '../../objects/volumes/replacement.ts'
import { restoreRefused } from './errors.ts'
import { repinned } from '../restoring/pins.ts'
import { typed } from '../restoring/volumes.ts'
import { claimNamed, nodeNamed, volumesNamed } from '../state/objects.ts'
import { cloneOfAnnotation, isClone } from '../state/transient.ts'
import { type ClonePlan, type CloneVolume, planClone } from './clone-plan.ts'
import { clonePriority } from './clone-pods.ts'
import { gapsOf, gapWords, unintendedGaps } from './data.ts'
import { type ProjectParts, refuseIfAny, type SavedProject } from './saved.ts'
import { trialNamespace } from '../model/report.ts'

const priorityClasses = types.resourceType('scheduling.k8s.io', 'v1', 'priorityclasses', 'PriorityClass', false)
const localClass = { metadata: { name: ownStorageClass }, provisioner: ownProvisioner }

/** The node that had the data, since the Pods are known to run there; otherwise this one. */
export function nodeFor({ store, name }: ProjectParts, { node, title }: CloneVolume): Node {
  const found = [nodeNamed(store, node), nodeNamed(store, name)].find(
    (one) => one !== undefined && !isUnreachable(one) && one.spec?.unschedulable !== true,
  )
  if (found !== undefined) return found
  throw restoreRefused.make({ namespace: title, reasons: [`${node || name} is cordoned or down`] })
}

const removal = (clone: string): string => `\`shoal undeploy ${clone} --volumes\``

/** Whether the clone has been begun. Throws SHOAL_RESTORE_REFUSED if its namespace is anything else. */
async function isBegun({ client }: ProjectParts, project: SavedProject, as: string): Promise<boolean> {
  const present = await client.resource(types.namespaces).get(as).catch(ifNotFound(undefined))
  if (present === undefined) return false
  const { annotations, deletionTimestamp } = present.metadata
  const refused = (reason: string): Error => restoreRefused.make({ namespace: project.namespace, reasons: [reason] })
  const origin = annotations?.[cloneOfAnnotation]
  if (deletionTimestamp !== undefined) throw refused(`${as} is still being deleted`)
  if (!isClone(present)) throw refused(`${as} exists; choose another name`)
  if (origin !== project.id) throw refused(`${as} is a clone of ${origin}; run ${removal(as)} first`)
  return true
}

/** The claims that an earlier run has given their data. The clone may have changed it since. */
const filledClaims = ({ store }: ProjectParts, as: string): readonly string[] =>
  volumesNamed(store)
    .filter((volume) => volume.spec?.claimRef?.namespace === as && !isToBeFilled(volume))
    .filter(
      ({ metadata, spec }) => claimNamed(store, `${as}/${spec?.claimRef?.name}`)?.spec?.volumeName === metadata.name,
    )
    .flatMap(({ spec }) => spec?.claimRef?.name ?? [])

async function createVolume(
  parts: ProjectParts,
  { metadata }: Namespace,
  wanted: CloneVolume,
  at: number,
): Promise<void> {
  const { client } = parts
  const { name = '' } = wanted.claim.metadata
  const claims = client.resource(types.persistentVolumeClaims)
  // A claim that names its volume gets no empty one meanwhile.
  const volumeName = `pvc-${metadata.uid}-${at}`
  const claim = {
    metadata: { ...wanted.claim.metadata, namespace: metadata.name, labels: metadata.labels },
    spec: { ...wanted.claim.spec, volumeName },
  }
  await claims.create(claim).catch(ifAlreadyExists(undefined))
  const volume = volumeFor(await claims.get(name, metadata.name), localClass, nodeFor(parts, wanted), volumeName)
  const annotations = {
    ...volume.metadata.annotations,
    ...(wanted.copy === undefined ? {} : fillingFrom([wanted.copy])),
    ...(folderIn(wanted.title) === undefined ? {} : { [fillNested]: 'true' }),
    [notKeptAnnotation]: 'true',
  }
  await client
    .resource(types.persistentVolumes)
    .create({ ...volume, metadata: { ...volume.metadata, annotations } })
    .catch(ifAlreadyExists(undefined))
}

/** Creates the clone. Its Pods start when their volumes are filled. Throws SHOAL_RESTORE_REFUSED. */
export async function createClone(
  parts: ProjectParts,
  project: SavedProject,
  as: string,
  plan: ClonePlan,
): Promise<void> {
  const { client } = parts
  const namespaces = client.resource(types.namespaces)
  const labels = { [isolatedLabel]: 'true', [projectLabel]: as, [managerLabel]: 'shoal' }
  const metadata = { name: as, labels, annotations: { [cloneOfAnnotation]: project.id } }
  refuseIfAny(project.namespace, plan.refusals)
  await project.provide(true)
  while (!(await isBegun(parts, project, as))) await namespaces.create({ metadata }).catch(ifAlreadyExists(undefined))
  await client.resource(priorityClasses).create(clonePriority).catch(ifAlreadyExists(undefined))
  const namespace = await namespaces.get(as)
  for (const [at, volume] of plan.volumes.entries()) await createVolume(parts, namespace, volume, at)
  // The data of a node that is gone has come to this one.
  const present = (node: string): string => (nodeNamed(parts.store, node) === undefined ? parts.name : node)
  for (const { type, object } of plan.objects) {
    const resource = client.resource(type)
    const placed = repinned(`${type.group || 'core'}/${type.resource}`, JSON.parse(JSON.stringify(object)), present)
    const created = await resource.create(typed(placed)).catch(ifAlreadyExists(undefined))
    // The cluster may have been first with the default account, which then lacks its pull secrets.
    if (created === undefined && type.kind === 'ServiceAccount')
      await resource.patch(object.metadata.name ?? '', as, object)
  }
}

/** What `shoal restore --as` asks for. */
export interface CloneWish {
  readonly as: string
  readonly isTrial: boolean
  readonly withoutVolumes?: boolean | undefined
}

/** Restores the project as a clone. Throws SHOAL_RESTORE_REFUSED. */
export async function restoreClone(
  parts: ProjectParts,
  project: SavedProject,
  { as, isTrial, withoutVolumes }: CloneWish,
): Promise<Omit<RestoreReport, 'isOther'>> {
  const { namespace, backup } = project
  const isReserved = [namespace, trialNamespace].includes(as) || as.startsWith('kube-')
  if (isReserved || dnsLabel(as).length > 0) refuseIfAny(namespace, [`"${as}" cannot be the name of its clone`])
  const plan = planClone(project, as)
  const gaps = gapsOf(project).map(gapWords)
  const unaccepted =
    withoutVolumes === true ? [] : unintendedGaps(project).map((gap) => `${gap}; --without-volumes starts it empty`)
  refuseIfAny(namespace, [...plan.refusals, ...unaccepted])
  await isBegun(parts, project, as)
  const kept = filledClaims(parts, as)
  const internal = plan.volumes.find(({ claim }) => isMachineClaim(claim))?.claim.metadata.name
  const keptData = kept.filter((name) => name !== internal)
  const keptNote = `${as} already has data, which is kept with its changes: ${keptData.join(', ')}`
  await (isTrial ? project.provide(false) : createClone(parts, project, as, plan))
  const folders = plan.volumes.filter(({ title }) => folderIn(title) !== undefined)
  return {
    made: backup.head.made,
    asks: false,
    counts: { made: plan.objects.length + plan.volumes.length, changed: 0, kept: 0 },
    lines: plan.objects.map(({ type, object }) => `+ ${type.resource} ${as}/${object.metadata.name}`),
    notes: [
      ...(plan.leftOut.length === 0 ? [] : [`left out: ${plan.leftOut.join(', ')}`]),
      ...gaps.map((gap) => `${gap}, so it starts empty`),
      ...folders.map(({ title, claim }) => `${as}/${claim.metadata.name} takes the place of ${title}`),
      ...(keptData.length === 0 ? [] : [`${keptNote}. For a fresh clone, run ${removal(as)} first`]),
    ],
    failed: [],
    workloads: plan.objects
      .filter(({ type }) => type.group === 'apps')
      .map(({ type, object }) => `/registry/apps/${type.resource}/${as}/${object.metadata.name}`),
    volumes: plan.volumes.flatMap(({ claim, copy }) =>
      copy === undefined || kept.includes(claim.metadata.name ?? '')
        ? []
        : [{ claim: `${as}/${claim.metadata.name}`, at: copy.at }],
    ),
  }
}
