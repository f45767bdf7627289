// Restores a running project to the time of a backup: stages its data, stops it, switches the data, reverts its objects,
// and lets it start. Each request goes on from what the cluster's objects say, so the command can be repeated.
import { randomUUID } from 'node:crypto'
import { delay } from '../../base/clock.ts'
import { type RestoreReport, socketCaller } from '../../base/control.ts'
import { messageOf } from '../../base/errors.ts'
import { ifAlreadyExists, ifNotFound } from '../../client/errors.ts'
import { deployments, pods, replicaSets } from '../../client/resource-types.ts'
import { replaces } from '../../copies/api.ts'
import type { ProjectObject } from '../../deploy/convert/types.ts'
import { historyUnreadable } from '../../deploy/history/errors.ts'
import { objectRefused } from '../../deploy/rollout/errors.ts'
import { isVolume, keyOf, projectOf, typeOf } from '../../deploy/rollout/kinds.ts'
import { withLock } from '../../deploy/rollout/lock.ts'
import { readObjects } from '../../deploy/rollout/reading.ts'
import { pause, type Session, sessionOf } from '../../deploy/rollout/session.ts'
import type { ConfigMap } from '../../objects/generated/core-v1.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { parseRecord, type ProjectRecord, recordName } from '../../objects/pods/project-record.ts'
import { asNew } from '../../objects/returning/as-new.ts'
import { folderIn } from '../../objects/volumes/host-folders.ts'
import { restoreRefused, switchUnfinished } from '../../backup/projects/errors.ts'
import { type Candidate, kinshipOf } from '../../backup/restoring/order.ts'
import { placeOf, staysAway } from '../../backup/restoring/staying.ts'
import { typed } from '../../backup/restoring/volumes.ts'
import { volumesLookMs } from '../../backup/state/limits.ts'
import { claimNamed, objectAt } from '../../backup/state/objects.ts'
import type { RestoreWish } from '../../backup/state/restore-wish.ts'
import { restoreObjects, type RestoringParts } from '../../backup/state/restoring.ts'
import { namespaceKey } from '../../backup/state/writes.ts'
import { gapsOf, gapWords, unintendedGaps, workloadResources } from '../../backup/projects/data.ts'
import { refuseIfAny, type SavedProject } from '../../backup/projects/saved.ts'
import {
  discardStaged,
  planStaging,
  stage,
  type Staged,
  stagedFor,
  stagingState,
} from '../../backup/projects/staging.ts'
import { isOfHistory, recordRestore } from './history.ts'
import { checkReverted } from './review.ts'
import { awaitFolders, release, switchData, switchedTo } from './switching.ts'

/** A request waits so long for the nodes to unpack. Then the command shows the progress and asks again. */
const stagingWaitMs = 30_000
const observedMs = 60_000

const recordKey = (namespace: string): string => `/registry/core/configmaps/${namespace}/${recordName}`

const recordIn = ({ store }: RestoringParts, namespace: string): ProjectRecord | undefined =>
  parseRecord(objectAt<ConfigMap>(store, recordKey(namespace)) ?? {})

/** An ordinary restore of all but the Pods, which the quota would refuse, the history, and the data that is staged. */
function revertObjects(parts: RestoringParts, project: SavedProject, wish: RestoreWish): Promise<RestoreReport> {
  const { backup, namespace } = project
  const keepsHistory = (recordIn(parts, namespace)?.revisions.length ?? 0) > 0
  const entries = backup.entries.filter(({ key, object = {} }) => {
    const place = placeOf(key)
    if (keepsHistory && isOfHistory(place.resource, place.name)) return false
    return place.resource !== 'core/pods' || staysAway(place, object) !== undefined
  })
  const volumes = backup.volumes.filter(
    ({ claim }) => folderIn(claim) === undefined && claimNamed(parts.store, claim) === undefined,
  )
  return restoreObjects(parts, { ...backup, entries, volumes }, { ...wish, wantsNewest: false, skipsFolders: true })
}

/** What was deployed since the backup. It would run on data that is too old for it, or pass for a finished migration. */
async function deployedSince(
  parts: RestoringParts,
  session: Session,
  { objects }: SavedProject,
): Promise<readonly ProjectObject[]> {
  // A rollback to a later revision needs its ConfigMaps and Secrets.
  const needed = new Set(recordIn(parts, session.namespace)?.revisions.flatMap(({ files }) => files))
  const isSaved = ({ kind, metadata }: ProjectObject): boolean =>
    objects.some(({ resource, name }) => name === metadata.name && resource.endsWith(`/${typeOf(kind).resource}`))
  const own = (await readObjects(session)).filter((one) => projectOf(one) !== undefined && !isVolume(one))
  return own.filter((one) => !isSaved(one) && !needed.has(keyOf(one)))
}

/** A rolling update would first start the newer version on the older data. Deployments recreate the sets they need. */
async function dropReplicaSets(session: Session): Promise<void> {
  const { client, clock, namespace } = session
  const untilMs = clock.bootMs() + observedMs
  for (;;) {
    const { items } = await client.resource(deployments).list({ namespace })
    if (items.every(({ metadata, status }) => (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0))) break
    if (clock.bootMs() > untilMs) throw switchUnfinished.make({ namespace, reason: 'the controllers do not respond' })
    await pause(session)
  }
  for (const { metadata, spec } of (await client.resource(replicaSets).list({ namespace })).items) {
    if (controllerOf(metadata)?.kind !== 'Deployment' || spec?.replicas === 0) continue
    await client
      .resource(replicaSets)
      .delete(metadata.name ?? '', namespace)
      .catch(ifNotFound(undefined))
  }
}

/** Answers a note if that fails. A history that somebody has damaged must not keep the project stopped. */
async function addToHistory(session: Session, { backup }: SavedProject, wish: RestoreWish): Promise<readonly string[]> {
  const { object = {} } = backup.entries.find(({ key }) => key === recordKey(session.namespace)) ?? {}
  const { user = socketCaller.name } = wish
  try {
    await recordRestore(session, { made: backup.head.made, record: parseRecord(typed(object)), user })
    return []
  } catch (error) {
    if (!historyUnreadable.is(error) && !objectRefused.is(error)) throw error
    return [`the restore is not in the history: ${error.message}`]
  }
}

/** All between the switch and the start. */
async function revert(
  parts: RestoringParts,
  session: Session,
  project: SavedProject,
  wish: RestoreWish,
): Promise<RestoreReport> {
  const { client, namespace } = session
  await awaitFolders(parts, session)
  for (const { kind, metadata } of await deployedSince(parts, session, project)) {
    await client
      .resource(typeOf(kind))
      .delete(metadata.name, namespace, { propagationPolicy: 'Background' })
      .catch(ifNotFound(undefined))
  }
  const report = await revertObjects(parts, project, wish)
  if (report.failed.length > 0) throw switchUnfinished.make({ namespace, reason: report.failed.join('; ') })
  await dropReplicaSets(session)
  await discardStaged(parts, stagedFor(parts, namespace))
  const unrecorded = await addToHistory(session, project, wish)
  await session.checkpoint()
  return { ...report, notes: [...report.notes, ...unrecorded] }
}

async function start(session: Session, { objects }: SavedProject): Promise<void> {
  await release(session)
  const unowned = objects.filter((one) => one.resource === 'core/pods' && staysAway(one, one.object) === undefined)
  for (const { object } of unowned) {
    const pod = asNew({ apiVersion: 'v1', kind: 'Pod', ...object })
    await session.client.resource(pods).create(typed(pod)).catch(ifAlreadyExists(undefined))
  }
}

/**
 * Empty if all was unpacked before this request. A request that has waited never switches, since the command may have
 * been interrupted meanwhile. Throws SHOAL_RESTORE_REFUSED.
 */
async function unpack(parts: RestoringParts, namespace: string, staged: readonly Staged[]): Promise<readonly string[]> {
  const untilMs = parts.clock.bootMs() + stagingWaitMs
  await stage(parts, namespace, staged)
  let state = stagingState(parts, staged)
  if (state.waiting.length === 0) return []
  while (state.waiting.length > 0 && state.failed.length === 0 && parts.clock.bootMs() < untilMs) {
    await delay(parts.clock, volumesLookMs)
    state = stagingState(parts, staged)
  }
  if (state.failed.length > 0) await discardStaged(parts, stagedFor(parts, namespace))
  refuseIfAny(namespace, state.failed)
  return state.waiting.length > 0 ? state.waiting : [`The data is unpacked. Stopping ${namespace} to switch to it.`]
}

const candidatesOf = ({ backup, namespace }: SavedProject): readonly Candidate[] =>
  backup.entries
    .filter(({ key }) => placeOf(key).namespace === namespace)
    .map(({ key, object = {} }) => ({ key, place: placeOf(key), object, ...kinshipOf(object) }))

function asideNote({ title, volume }: Staged, { backup }: SavedProject): string {
  const path = folderIn(title)?.path
  if (path !== undefined) return `${title}: its present contents are set aside in ${path}.shoal-before-*`
  const { exclude = [] } = backup.volumes.find(({ claim }) => claim === title) ?? {}
  const excluded = exclude.length === 0 ? '' : `, with the files that the backup leaves out (${exclude.join(', ')})`
  return `${title}: its present data is set aside as the volume ${volume.metadata.annotations?.[replaces]}${excluded}`
}

/** One request of `shoal restore --replace-data`. Throws SHOAL_RESTORE_REFUSED and SHOAL_SWITCH_UNFINISHED. */
export async function replaceProject(
  parts: RestoringParts,
  project: SavedProject,
  wish: RestoreWish,
): Promise<RestoreReport> {
  const { namespace } = project
  const unlocked = sessionOf(namespace, { ...parts, say: () => undefined })
  if (parts.store.get(namespaceKey(namespace))?.terminating !== false)
    refuseIfAny(namespace, ['it is not in this cluster; restore it without --replace-data'])
  const gaps = gapsOf(project).map(gapWords)
  const unaccepted = unintendedGaps(project).map((gap) => `${gap}; with --without-volumes it keeps its present data`)
  if (wish.withoutVolumes !== true) refuseIfAny(namespace, unaccepted)
  const switched = switchedTo(parts, namespace)
  if (switched !== '' && switched !== project.id)
    refuseIfAny(namespace, [`the restore to ${switched} is unfinished; repeat it with that backup`])

  const staged = switched === '' ? await planStaging(parts, project) : []
  const notes = [
    ...gaps.map((gap) => `${gap}, so it keeps its present data`),
    ...staged.map((one) => asideNote(one, project)),
    ...(await deployedSince(parts, unlocked, project)).map((one) => `${keyOf(one)} was deployed later, and is removed`),
  ]
  const completed = (report: RestoreReport): RestoreReport => ({
    ...report,
    workloads: candidatesOf(project)
      .filter(({ place }) => workloadResources.has(place.resource))
      .map(({ key }) => key),
    notes: [...report.notes, ...notes],
    volumes: [...staged.map(({ title, copy }) => ({ claim: title, at: copy.at })), ...(report.volumes ?? [])],
  })
  const preview = completed(await revertObjects(parts, project, { ...wish, isTrial: true }))
  const acts = wish.mayChange && !wish.isTrial
  await project.provide(acts)
  if (!acts) return { ...preview, asks: !wish.mayChange }
  if (switched === '') await checkReverted(parts, candidatesOf(project))
  const waiting = switched === '' ? await unpack(parts, namespace, staged) : []
  if (waiting.length > 0) return { ...preview, waiting }

  return withLock(unlocked, `shoal restore (${randomUUID()})`, async (checkpoint) => {
    const session = { ...unlocked, checkpoint }
    if (switchedTo(parts, namespace) !== switched) refuseIfAny(namespace, ['another restore of it ran meanwhile'])
    const unfinished = (error: unknown): never => {
      if (restoreRefused.is(error) || switchUnfinished.is(error)) throw error
      throw switchUnfinished.make({ namespace, reason: messageOf(error) }, error)
    }
    if (switched === '') await switchData(parts, session, project, staged).catch(unfinished)
    const report = await revert(parts, session, project, wish).catch(unfinished)
    await start(session, project)
    return completed(report)
  })
}
