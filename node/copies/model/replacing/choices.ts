// What a claim can come back with: the instants of which there are copies, and its volumes that are set aside. Command,
// dashboard and controller all ask here, and people are told the same everywhere. Pure.
import type { PersistentVolume, PersistentVolumeClaim } from '../../../objects/generated/core-v1.ts'
import { shortDuration, timeMs } from '../../../objects/times.ts'
import { type Copy, ownCopiesOf, sourcesOf } from '../copies.ts'
import { holderWords, keyOfRepository } from '../names.ts'
import { copiesBeforeRollbacks } from '../rollback.ts'
import { cutOffWarning, isUnfenced } from '../../../objects/volumes/fencing.ts'
import { homeOf } from '../../../objects/volumes/matching.ts'
import { isSetAside, setAside } from '../../../objects/volumes/set-aside.ts'
import { newest } from './request.ts'

/** One instant of a volume, with all copies of it. */
export interface Instant {
  /** The id of its first copy, by which people choose it. */
  readonly id: string
  readonly at: string
  readonly bytes: number
  /** The volume that it was taken of. */
  readonly volume: string
  /** Whole ones first. */
  readonly copies: readonly Copy[]
  /** Each copy of it lies in a repository in which a check has found damage. */
  readonly isDamaged: boolean
}

/** What a request's source stands for. */
export type Choice =
  | { readonly kind: 'copy'; readonly instant: Instant }
  | { readonly kind: 'set aside'; readonly volume: PersistentVolume }

/** The same text for all copies of one instant. Each volume counts its own rounds. */
export const instantOf = ({ repository, round }: Copy): string => `${keyOfRepository(repository)} ${round}`

/**
 * The instants of which a volume has copies, the newest first: its own, then those that it has from the volume before
 * it.
 */
export function instantsOf(volume: PersistentVolume): readonly Instant[] {
  const own = ownCopiesOf(volume).toSorted((a, b) => b.round - a.round)
  return [...Map.groupBy([...own, ...sourcesOf(volume)], instantOf).values()].flatMap((copies) => {
    const [first] = copies
    if (first === undefined) return []
    return [
      {
        id: first.id,
        at: first.at,
        bytes: first.bytes,
        volume: volume.metadata.name ?? '',
        copies,
        isDamaged: first.damage !== undefined,
      },
    ]
  })
}

/** Since when the volume is set aside, as a timestamp. */
export const setAsideAt = ({ metadata }: PersistentVolume): string => metadata.annotations?.[setAside] ?? ''

/** Those of the volumes that the claim once had and that are set aside, the latest first. */
export function setAsideOf(
  claim: PersistentVolumeClaim,
  volumes: readonly PersistentVolume[],
): readonly PersistentVolume[] {
  const isIts = ({ metadata, spec }: PersistentVolume): boolean =>
    spec?.claimRef?.uid === claim.metadata.uid &&
    metadata.deletionTimestamp === undefined &&
    metadata.name !== claim.spec?.volumeName
  return volumes
    .filter((volume) => isSetAside(volume) && isIts(volume))
    .sort((a, b) => setAsideAt(b).localeCompare(setAsideAt(a)))
}

/**
 * The instants that the claim can come back with: those of its volume, then those of the volumes that are set aside.
 */
export function claimInstants(claim: PersistentVolumeClaim, volumes: readonly PersistentVolume[]): readonly Instant[] {
  const bound = volumes.filter(
    ({ metadata, spec }) => metadata.name === claim.spec?.volumeName && spec?.claimRef?.uid === claim.metadata.uid,
  )
  const all = [...bound, ...setAsideOf(claim, volumes)].flatMap(instantsOf)
  // A volume that has just come back still names the copies that it was filled from.
  return all.filter(
    (instant, index) =>
      all.findIndex(({ copies }) => copies.some(({ id }) => instant.copies.some((copy) => copy.id === id))) === index,
  )
}

/** What `newest`, the id of a copy or the name of a volume means for this claim; undefined if nothing. */
export function choiceOf(
  claim: PersistentVolumeClaim,
  volumes: readonly PersistentVolume[],
  source: string,
): Choice | undefined {
  const volume = setAsideOf(claim, volumes).find(({ metadata }) => metadata.name === source)
  if (volume !== undefined) return { kind: 'set aside', volume }
  const instants = claimInstants(claim, volumes)
  const instant =
    source === newest
      ? instants.find((one) => !one.isDamaged && one.volume === claim.spec?.volumeName)
      : instants.find(({ copies }) => copies.some(({ id }) => id === source))
  return instant === undefined ? undefined : { kind: 'copy', instant }
}

/** Who has a copy of the instant: `beta, the bucket`. */
export const holdersWords = ({ copies }: Instant): string =>
  [...new Set(copies.map(({ holder }) => holderWords(holder)))].join(', ')

/** How long ago; what a wrong clock has put into the future has no age. */
export function ageWords(at: string, nowMs: number): string {
  const ageMs = nowMs - (timeMs(at) ?? Number.NaN)
  return ageMs > -2000 ? shortDuration(Math.max(0, ageMs)) : 'an unknown time'
}

/** What people are told before they come back with this, in place of `volume`: sentences. */
export function choiceWords(
  choice: Choice,
  volume: PersistentVolume,
  nowMs: number,
  isPeerGone = false,
): readonly string[] {
  const mayWrite = isPeerGone && isUnfenced(volume) ? ` ${cutOffWarning(homeOf(volume) ?? '')}` : ''
  const kept = `The present volume on ${homeOf(volume)} is set aside, not deleted.${mayWrite}`
  if (choice.kind === 'set aside') {
    const { volume: back } = choice
    return [
      `The volume ${back.metadata.name} on ${homeOf(back)} was set aside ${ageWords(setAsideAt(back), nowMs)} ago. The Pods go on with it as it was then.`,
      kept,
    ]
  }
  const { instant } = choice
  const [latest] = instantsOf(volume)
  const passedOver =
    latest?.isDamaged === true && latest.id !== instant.id ? [`The newer copy ${latest.id} may be damaged.`] : []
  const setBack = copiesBeforeRollbacks(volume, nowMs)
    .filter((spared) => !instant.copies.some(({ setBackAt }) => setBackAt === spared.setBackAt))
    .map(({ id, at }) => `The volume was set back, and this copy lacks data that the copy ${id} of ${at} has.`)
  return [
    `The copy ${instant.id} was taken ${ageWords(instant.at, nowMs)} ago (${instant.at}), and is held by ${holdersWords(instant)}. The Pods go on without what was written since.`,
    ...(instant.isDamaged ? ['A check has found damage beside it, so it may not be readable.'] : []),
    ...passedOver,
    ...setBack,
    kept,
  ]
}
