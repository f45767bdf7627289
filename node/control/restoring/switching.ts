// Switches a project to its staged data while none of its Pods runs. A ResourceQuota of zero Pods holds it, so it stays
// stopped if the daemon dies halfway. One transaction switches all claims, orders all folders replaced, and notes that
// on the quota.
import { required } from '../../../protocol/base/assert.ts'
import { timestamp } from '../../base/clock.ts'
import { ifAlreadyExists, ifNotFound } from '../../client/errors.ts'
import { pods, resourceQuotas } from '../../client/resource-types.ts'
import { fillingOf, isToBeFilled, previousVolume, replaces } from '../../copies/api.ts'
import { pause, type Session } from '../../deploy/rollout/session.ts'
import { mapField, objectIn, stringIn, withFields } from '../../objects/access.ts'
import { encodeObject } from '../../objects/encoding.ts'
import type { JsonObject } from '../../objects/json.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { fillModeAnnotation, folderIn, hostFolderOf } from '../../objects/volumes/host-folders.ts'
import { filling } from '../../objects/volumes/replacement.ts'
import { restoreSettingAside, setAside, setAsideByRestore } from '../../objects/volumes/set-aside.ts'
import { unchanged } from '../../peer/records.ts'
import { holdName } from '../../backup/model/report.ts'
import { restoreRefused, switchUnfinished } from '../../backup/projects/errors.ts'
import type { Put } from '../../backup/restoring/types.ts'
import { restoreAttempts, restoreCommitMs } from '../../backup/state/limits.ts'
import { claimsPrefix, objectAt, volumesPrefix } from '../../backup/state/objects.ts'
import type { RestoringParts } from '../../backup/state/restoring.ts'
import { holdKey, stagedAnnotation } from '../../backup/state/transient.ts'
import type { ProjectParts, SavedProject } from '../../backup/projects/saved.ts'
import { type Staged, stagedFor, stagingState } from '../../backup/projects/staging.ts'

/** On the quota: `SavedProject.id` of the data that the project has been switched to. */
const switchedAnnotation = 'shoal.dev/switched-to'
/** Beyond the longest grace period. */
const stopMs = 60_000
const foldersMs = 10 * 60_000

/** The backup to which an unfinished restore has switched the project; empty if there is none. */
export const switchedTo = ({ store }: ProjectParts, namespace: string): string =>
  stringIn(objectAt<JsonObject>(store, holdKey(namespace)), 'metadata', 'annotations', switchedAnnotation)

/** Lets the project's Pods be created again. */
export async function release({ client, namespace }: Session): Promise<void> {
  await client.resource(resourceQuotas).delete(holdName, namespace).catch(ifNotFound(undefined))
}

/** Stops all Pods, and keeps new ones from being created. Answers why that has failed, if it has. */
async function hold(session: Session): Promise<string | undefined> {
  const { client, clock, namespace } = session
  const quota = { metadata: { name: holdName, namespace }, spec: { hard: { pods: '0' } } }
  await client.resource(resourceQuotas).create(quota).catch(ifAlreadyExists(undefined))
  const startMs = clock.bootMs()
  for (;;) {
    await pause(session)
    const left = (await client.resource(pods).list({ namespace })).items.filter((pod) => !isPodTerminal(pod))
    if (left.length === 0) return undefined
    for (const { metadata, spec } of left) {
      const { name = '', deletionTimestamp } = metadata
      const graceMs = (spec?.terminationGracePeriodSeconds ?? 0) * 1000
      if (clock.bootMs() - startMs > graceMs + stopMs) return `its container ${name} on ${spec?.nodeName} does not stop`
      if (deletionTimestamp === undefined)
        await client.resource(pods).delete(name, namespace).catch(ifNotFound(undefined))
    }
  }
}

function annotated({ store }: ProjectParts, key: string, changes: JsonObject): Put {
  const object = required(objectAt<JsonObject>(store, key), key)
  const annotations = withFields(objectIn(object, 'metadata', 'annotations'), changes)
  return { key, object: mapField(object, 'metadata', (metadata) => withFields(metadata, { annotations })) }
}

const replacedName = ({ volume }: Staged): string => volume.metadata.annotations?.[replaces] ?? ''

function putsOf(parts: ProjectParts, staged: Staged): readonly Put[] {
  const { name: volumeName = '' } = staged.volume.metadata
  const key = volumesPrefix + volumeName
  if (folderIn(staged.title) !== undefined)
    return [annotated(parts, key, { [fillModeAnnotation]: 'replace', [filling]: undefined })]
  const claim = annotated(parts, claimsPrefix + staged.title, { [previousVolume]: replacedName(staged) })
  return [
    { key: claim.key, object: mapField(claim.object, 'spec', (spec) => withFields(spec, { volumeName })) },
    annotated(parts, key, { [setAside]: undefined, [setAsideByRestore]: undefined, [stagedAnnotation]: undefined }),
    annotated(parts, volumesPrefix + replacedName(staged), restoreSettingAside(timestamp(parts.clock.wallMs()))),
  ]
}

function isAsPlanned(parts: ProjectParts, namespace: string, staged: readonly Staged[]): boolean {
  const { store } = parts
  const { waiting, failed } = stagingState(parts, staged)
  const hasItsVolume = (one: Staged): boolean =>
    stringIn(objectAt<JsonObject>(store, claimsPrefix + one.title), 'spec', 'volumeName') === replacedName(one) &&
    [claimsPrefix + one.title, volumesPrefix + replacedName(one)].every((key) => store.get(key)?.terminating === false)
  const claims = staged.filter(({ title }) => folderIn(title) === undefined)
  return (
    waiting.length + failed.length === 0 && claims.every(hasItsVolume) && store.get(holdKey(namespace)) !== undefined
  )
}

/** Answers why nothing was switched, if so. */
async function commit(
  parts: RestoringParts,
  project: SavedProject,
  staged: readonly Staged[],
): Promise<string | undefined> {
  const { namespace, id } = project
  for (let attempt = 0; attempt < restoreAttempts && isAsPlanned(parts, namespace, staged); attempt++) {
    const note = annotated(parts, holdKey(namespace), { [switchedAnnotation]: id })
    const puts = [note, ...staged.flatMap((one) => putsOf(parts, one))]
    const outcome = await parts.peer.agreed.commit(
      {
        conditions: puts.map(({ key }) => unchanged(parts.store, key)),
        writes: puts.map(({ key, object }) => ({ kind: 'put', key, value: encodeObject(object), terminating: false })),
      },
      restoreCommitMs,
    )
    if (outcome.kind === 'applied') return undefined
  }
  return 'its volumes were changed during the restore'
}

/** Stops the project and switches all of its data or none. Throws SHOAL_RESTORE_REFUSED in the second case. */
export async function switchData(
  parts: RestoringParts,
  session: Session,
  project: SavedProject,
  staged: readonly Staged[],
): Promise<void> {
  const { namespace } = project
  const reason = (await hold(session)) ?? (await commit(parts, project, staged))
  if (reason === undefined) return
  if (switchedTo(parts, namespace) === '') await release(session)
  throw restoreRefused.make({ namespace, reasons: [reason] })
}

/** Resolves when the nodes have replaced the host folders. Throws SHOAL_SWITCH_UNFINISHED. */
export async function awaitFolders(parts: ProjectParts, session: Session): Promise<void> {
  const { namespace, clock } = session
  const untilMs = clock.bootMs() + foldersMs
  for (;;) {
    const left = stagedFor(parts, namespace).find(
      (volume) => hostFolderOf(volume) !== undefined && isToBeFilled(volume),
    )
    if (left === undefined) return
    const { node, path } = hostFolderOf(left) ?? {}
    const answer = fillingOf(left)
    const cause = answer === undefined || answer.state === 'filled' ? '' : ` (${answer.message})`
    if (clock.bootMs() > untilMs)
      throw switchUnfinished.make({ namespace, reason: `${node} has not replaced ${path}${cause}` })
    await pause(session)
  }
}
