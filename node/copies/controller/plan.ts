// The assignment that a volume is to have, by the settings of its claim and the requests on it. Pure.
import { timestamp } from '../../base/clock.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../objects/generated/core-v1.ts'
import type { StorageClass } from '../../objects/generated/storage-v1.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { timeMs } from '../../objects/times.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { fillAnnotation, isToBeFilled } from '../../objects/volumes/replacement.ts'
import { assignmentAnnotation, assignmentOf, type CopyAssignment } from '../model/assignment.ts'
import { type Copy, newestCopy, ownCopiesOf } from '../model/copies.ts'
import { inheritedSparedCopies } from '../model/rollback.ts'
import { bucketHolder, keyOfRepository } from '../model/names.ts'
import { recordAnnotation, recordOf } from '../model/record.ts'
import { requestsOf } from '../model/requests.ts'
import { type CopySettings, hookIn, settingNames, settingsIn, type WrittenSettings } from '../model/settings.ts'
import { storedText } from '../model/stored.ts'
import { hostFolderOf } from '../../objects/volumes/host-folders.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { copiedAt } from '../../objects/volumes/snapshots.ts'
import { isImportedVolume } from '../../objects/volumes/imported.ts'
import { hasCompressingRestic, hasOldRestic } from '../../programs/model/versions.ts'
import { avoidedMs, keptSourcesMs } from '../limits.ts'
import { chooseHolders } from './choice.ts'

export interface AssignmentView {
  readonly volume: PersistentVolume
  /** The claim of the name that the volume names. */
  readonly claim: PersistentVolumeClaim | undefined
  readonly storageClass: StorageClass | undefined
  readonly nodes: readonly Node[]
  /** Of how many other volumes a peer holds copies. */
  readonly load: (node: string) => number
  /** Whether the cluster makes backups on a schedule, and so has a bucket. */
  readonly hasBucket: boolean
  /** The volume's key, if it has one whose Secret is there. */
  readonly key: string | undefined
  /** The copies that volumes are being filled from. */
  readonly sources: readonly Copy[]
  readonly nowMs: number
}

/** Nothing; a key, which the volume needs first; or annotations to write, null for those that go. */
export type AssignmentPlan =
  | { readonly kind: 'nothing' | 'key' }
  | { readonly kind: 'annotate'; readonly annotations: { readonly [name: string]: string | null } }

type Rounds = Pick<CopyAssignment, 'holders' | 'avoided' | 'everyMs' | 'since' | 'hook' | 'lack'>

function classSettings(storageClass: StorageClass): WrittenSettings {
  const said = { ...storageClass.parameters, ...storageClass.metadata.annotations }
  return Object.fromEntries(settingNames.map((name) => [name, said[name]]))
}

function lackOf({ peers, toBucket }: CopySettings, found: number, hasBucket: boolean): string | undefined {
  const ofPeers =
    found === 0 ? 'no other node can hold a copy' : `only ${found} of ${peers} copies: no further node can hold one`
  const isAlone = found === 0 && !toBucket
  const lacks = [
    ...(found < peers ? [ofPeers] : []),
    ...(isAlone ? ['add a machine, or annotate the claim with shoal.dev/copy-to-bucket=true'] : []),
    ...(toBucket && !hasBucket
      ? ['no copy goes to a bucket, since the cluster makes no backups on a schedule (shoal backup --every)']
      : []),
  ]
  return lacks.length === 0 ? undefined : lacks.join('; ')
}

function roundsOf(view: AssignmentView, settings: CopySettings, before: CopyAssignment | undefined): Rounds {
  const { volume, nodes, load, hasBucket, nowMs } = view
  const avoided = Object.entries(before?.avoided ?? {}).filter(
    ([, since]) => Math.abs(nowMs - (timeMs(since) ?? 0)) < avoidedMs,
  )
  const whole = ownCopiesOf(volume).filter(({ damage }) => damage === undefined)
  const { holders, givenUp } = chooseHolders({
    home: homeOf(volume) ?? '',
    wanted: settings.peers,
    present: before?.holders ?? [],
    avoided: avoided.map(([holder]) => holder),
    failures: recordOf(volume).failures,
    hasCopy: (node) => whole.some(({ holder }) => holder === node),
    sizeBytes: newestCopy(volume)?.bytes ?? 0,
    nodes,
    load,
    nowMs,
  })
  const isSinceKept = (timeMs(before?.since) ?? Number.POSITIVE_INFINITY) <= nowMs
  return {
    holders: settings.toBucket && hasBucket ? [...holders, bucketHolder] : holders,
    avoided: Object.fromEntries([...avoided, ...givenUp.map((holder) => [holder, timestamp(nowMs)] as const)]),
    everyMs: settings.everyMs,
    since: isSinceKept ? before?.since : timestamp(nowMs),
    hook: settings.hook,
    lack: lackOf(settings, holders.length, hasBucket),
  }
}

/**
 * Whether the volume goes on naming the copies that it was filled from. They are its history, until it has one of its
 * own.
 */
function needsSources({ volume, nowMs }: AssignmentView, settings: CopySettings | undefined): boolean {
  if (isToBeFilled(volume)) return true
  if (hostFolderOf(volume) !== undefined)
    return recordOf(volume).repositories.every((one) => one.snapshots.length === 0)
  if (inheritedSparedCopies(volume, nowMs).length > 0) return true
  const filledMs = timeMs(volume.metadata.annotations?.[copiedAt]) ?? 0
  return settings !== undefined && (ownCopiesOf(volume).length === 0 || Math.abs(nowMs - filledMs) < keptSourcesMs)
}

function annotating(volume: PersistentVolume, wanted: { readonly [name: string]: string | null }): AssignmentPlan {
  const changes = Object.entries(wanted).filter(
    ([name, text]) => (volume.metadata.annotations?.[name] ?? null) !== text,
  )
  return changes.length === 0 ? { kind: 'nothing' } : { kind: 'annotate', annotations: Object.fromEntries(changes) }
}

/** The next write for a volume. */
export function planAssignment(view: AssignmentView): AssignmentPlan {
  const { volume, claim, storageClass, key } = view
  const isFolder = hostFolderOf(volume) !== undefined
  const isImported = isImportedVolume(volume)
  if (!isOwnVolume(volume) && !isFolder && !isImported) return { kind: 'nothing' }
  const before = assignmentOf(volume)
  const isClaimed =
    claim !== undefined &&
    claim.metadata.uid === volume.spec?.claimRef?.uid &&
    claim.spec?.volumeName === volume.metadata.name
  const ofClass = storageClass === undefined ? before?.ofClass : classSettings(storageClass)
  // A claim that has it no more may come back, so its copies stay; but it takes none that could push them out.
  if (!isClaimed && !isFolder)
    return annotating(
      volume,
      before === undefined
        ? {}
        : { [assignmentAnnotation]: storedText({ key: before.key, holders: [], ofClass, requests: [] }) },
    )
  // An imported volume cannot fail over, so it is copied only for backups.
  const settings = isImported ? undefined : settingsIn(ofClass, claim?.metadata.annotations)
  const requests = requestsOf(volume).filter(({ to }) => to !== homeOf(volume))
  const sources = needsSources(view, settings) ? {} : { [fillAnnotation]: null }
  // Copies that are turned off stay within reach while they are all that there is.
  const isAtHome = view.nodes.some((node) => node.metadata.name === homeOf(volume) && !isUnreachable(node))
  if (settings === undefined && before?.everyMs !== undefined && !isAtHome) return { kind: 'nothing' }
  if (settings === undefined && requests.length === 0)
    return annotating(volume, { ...sources, [assignmentAnnotation]: null, [recordAnnotation]: null })
  if (key === undefined) return { kind: 'key' }
  // A hook is for requested copies as well.
  const rounds =
    settings === undefined
      ? { holders: [], hook: hookIn(ofClass, claim?.metadata.annotations) }
      : roundsOf(view, settings, before)
  const pinned = view.sources.filter(({ repository }) => keyOfRepository(repository) === key).map(({ id }) => id)
  const assignment: CopyAssignment = {
    key,
    ...rounds,
    ofClass,
    requests,
    pinned: pinned.length === 0 ? undefined : pinned,
    needsPortable: view.nodes.some(hasOldRestic) || undefined,
    mayCompress: view.nodes.every(hasCompressingRestic) || undefined,
  }
  return annotating(volume, { ...sources, [assignmentAnnotation]: storedText(assignment) })
}
