// The size of each volume that Shoal made and how its copies stand, for `status`, `doctor`, metrics and the dashboard,
// which so say the same. Pure.
import { compareTexts } from '../../../protocol/base/text-order.ts'
import { broken, quoting, reported, type ReportedFinding, warning } from '../../base/findings/finding.ts'
import type { CopyStatus, DeletedVolumeStatus, VolumesStatus, VolumeStatus } from '../../base/volume-status.ts'
import type { Node, PersistentVolume } from '../../objects/generated/core-v1.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { shortDuration } from '../../objects/times.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { copyHealthOf } from './copy-health.ts'
import { rollbackOf, volumeSetBack } from './rollback.ts'
import { holderWords, setAsideAt } from '../../copies/api.ts'
import { folderReportOf, keptOn, purgeKeyOf } from '../../objects/volumes/deleted.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { isSetAside, isSetAsideByRestore } from '../../objects/volumes/set-aside.ts'
import { copiedAt } from '../../objects/volumes/snapshots.ts'

/** How the copies of a volume stand; undefined if it is to have none. */
function copyStatusOf(volume: PersistentVolume, nowMs: number): CopyStatus | undefined {
  const health = copyHealthOf(volume, nowMs)
  if (health === undefined) return undefined
  const { everyMs, holders, ageMs, isOverdue, problems, lack, trial, traffic } = health
  return { everyMs, holders: holders.map(holderWords), ageMs, isOverdue, problems, lack, trial, ...traffic }
}

/** One volume. Only its own peer is believed about its size. */
export function volumeStatusOf(volume: PersistentVolume, nodes: readonly Node[], nowMs: number): VolumeStatus {
  const { name = '' } = volume.metadata
  const { namespace, name: claim } = volume.spec?.claimRef ?? {}
  const peer = homeOf(volume) ?? ''
  const report = folderReportOf(nodes.find(({ metadata }) => metadata.name === peer))
  const rollback = rollbackOf(volume, nowMs)
  return {
    claim: `${namespace}/${claim}`,
    volume: name,
    peer,
    sizeBytes: report?.sizes.get(name),
    copy: copyStatusOf(volume, nowMs),
    ...(report?.missing?.includes(name) === true ? { isMissing: true } : {}),
    ...(rollback === undefined ? {} : { rollback }),
  }
}

/** Whether `volume` was filled from a copy to replace `aside`. A move sets nothing aside, and a restore is wanted. */
export function isRecoveryOf(aside: PersistentVolume, volume: PersistentVolume): boolean {
  const createdAt = volume.metadata.creationTimestamp ?? ''
  return (
    !isSetAsideByRestore(aside) &&
    volume.metadata.annotations?.[copiedAt] !== undefined &&
    volume.spec?.claimRef?.uid === aside.spec?.claimRef?.uid &&
    (aside.metadata.creationTimestamp ?? '') < createdAt &&
    createdAt <= setAsideAt(aside)
  )
}

/** The phrase for a copy that is overdue. */
export function overdueWords({ ageMs, everyMs }: Pick<CopyStatus, 'ageMs' | 'everyMs'>): string {
  const state = ageMs === undefined ? 'there is none yet' : `the newest is ${shortDuration(ageMs)} old`
  return `its copy is overdue: ${state}, and one is due every ${shortDuration(everyMs)}`
}

/** What is wrong with the copies, as a phrase; undefined if nothing is. */
export function copyComplaint(copy: CopyStatus | undefined): string | undefined {
  if (copy === undefined) return undefined
  const phrases = copy.isOverdue ? [overdueWords(copy), ...copy.problems] : copy.problems
  return phrases.length === 0 ? undefined : phrases.join('; ')
}

/** The phrase for copies that send much, and what to do about it. */
export const trafficWords = ({ dailyBytes = 0 }: Pick<CopyStatus, 'dailyBytes'>): string =>
  `copies send about ${Math.round(dailyBytes / 1e9)} GB a day`
export const trafficRemedy = 'On a metered or slow connection, set a longer shoal.dev/copy-every on the claim.'

function troubleRank({ copy, isMissing }: VolumeStatus): number {
  if (isMissing === true) return 3
  if (copy?.isOverdue === true) return 2
  return copyComplaint(copy) === undefined ? 0 : 1
}

const worstFirst = (a: VolumeStatus, b: VolumeStatus): number =>
  troubleRank(b) - troubleRank(a) || (b.sizeBytes ?? 0) - (a.sizeBytes ?? 0) || compareTexts(a.claim, b.claim)

function deletedOn(node: Node, nowMs: number): readonly DeletedVolumeStatus[] {
  return keptOn(node).map((one) => ({
    claim: one.claim,
    volume: one.volume,
    peer: node.metadata.name ?? '',
    sizeBytes: folderReportOf(node)?.sizes.get(one.volume),
    ageMs: Math.max(0, nowMs - one.deletedMs),
    isPeerAway: isUnreachable(node),
    key: purgeKeyOf(one),
  }))
}

/** All data that lies on the peers. */
export function volumesStatusOf(
  volumes: readonly PersistentVolume[],
  nodes: readonly Node[],
  nowMs: number,
): VolumesStatus {
  const claimed = volumes.filter((volume) => isOwnVolume(volume) && volume.spec?.claimRef !== undefined)
  const bound = claimed.filter((volume) => volume.status?.phase === 'Bound' && !isSetAside(volume))
  // For a moment after a move a claim has two.
  const used = new Map(bound.map((volume) => [volume.spec?.claimRef?.uid, volume]))
  const living = new Set(
    volumes.filter(({ metadata }) => metadata.deletionTimestamp === undefined).map(({ metadata }) => metadata.name),
  )
  const asides = claimed.filter((volume) => isSetAside(volume) && living.has(volume.metadata.name))
  function statusOf(volume: PersistentVolume): VolumeStatus {
    const status = volumeStatusOf(volume, nodes, nowMs)
    return asides.some((aside) => isRecoveryOf(aside, volume)) ? { ...status, isRecovered: true } : status
  }
  // A peer that is away still lists a folder that has come back since.
  const deleted = nodes.flatMap((node) => deletedOn(node, nowMs)).filter(({ volume }) => !living.has(volume))
  return {
    used: [...used.values()].map(statusOf).sort(worstFirst),
    setAside: asides.map(statusOf).sort(worstFirst),
    deleted: deleted.sort((a, b) => a.ageMs - b.ageMs),
  }
}

/** So many volumes are named one by one; the rest is counted. */
const namedMost = 5

/** What is wrong with copies, in a few sentences however many volumes there are. */
export function copyFindings({ used }: Pick<VolumesStatus, 'used'>): readonly ReportedFinding[] {
  const rollbacks = used.flatMap(rollbackFindings).slice(0, namedMost)
  return [...rollbacks, ...faultFindings(used), ...used.flatMap(trafficFindings).slice(0, namedMost)]
}

function claimSubject(claim: string): ReportedFinding['subjects'] {
  const [namespace = '', name = ''] = claim.split('/')
  return [{ kind: 'PersistentVolumeClaim', namespace, name }]
}

function rollbackFindings({ claim, volume, peer, rollback }: VolumeStatus): readonly ReportedFinding[] {
  if (rollback === undefined) return []
  return [reported(claimSubject(claim), volumeSetBack(`the volume ${claim} on ${peer}`, claim, volume, rollback))]
}

function trafficFindings({ claim, peer, copy }: VolumeStatus): readonly ReportedFinding[] {
  if (copy?.sendsMuch !== true) return []
  const cause = `the volume ${claim} on ${peer}: its ${trafficWords(copy)}`
  return [reported(claimSubject(claim), warning('copy-traffic', cause, trafficRemedy))]
}

function faultFindings(used: readonly VolumeStatus[]): readonly ReportedFinding[] {
  const findings = used.flatMap(({ claim, peer, copy }): readonly ReportedFinding[] => {
    const complaint = copyComplaint(copy)
    if (complaint === undefined) return []
    const cause = `the volume ${claim} on ${peer}`
    const found = copy?.isOverdue === true ? broken('copy-overdue', cause) : warning('copy-failed', cause)
    return [reported(claimSubject(claim), quoting(found, complaint))]
  })
  if (findings.length <= namedMost + 1) return findings
  const rest = findings.slice(namedMost)
  const overdue = rest.filter(({ severity }) => severity === 'broken').length
  const text = `the copies of ${rest.length} more volumes are in trouble, ${overdue} of them overdue: shoal volume list`
  const found = overdue > 0 ? broken('copy-overdue', text) : warning('copy-failed', text)
  const claims = rest.flatMap(({ subjects }) => subjects)
  return [...findings.slice(0, namedMost), reported(claims, found)]
}
