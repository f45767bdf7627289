// Names data that was set aside when its claim got another volume, until a person takes it back or discards it. Pure.
import { about, waiting } from '../base/findings/finding.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../objects/generated/core-v1.ts'
import { homeOf } from '../objects/volumes/matching.ts'
import { isSetAside, isSetAsideByRestore } from '../objects/volumes/set-aside.ts'
import { ageWords, copiesBeforeRollbacks, progressOf, setAsideAt, setAsideOf, sourcesOf } from '../copies/api.ts'
import { subjectOf } from './answer.ts'
import type { Answer, Cause } from './answer.ts'
import { whyAny } from './deletion.ts'
import { kinds } from './kinds.ts'
import { isRecoveryOf } from './volumes/overview.ts'
import { ifThere, oncePerWorld } from './world.ts'
import type { World } from './world.ts'

const isUndecided = (volume: PersistentVolume): boolean =>
  isSetAside(volume) && volume.metadata.deletionTimestamp === undefined

const undecidedVolumes = oncePerWorld((world) => (world.list(kinds.volumes) ?? []).filter(isUndecided))

/** A claim that was made anew under the same name is another one. */
function hasClaim({ spec }: PersistentVolume, world: World): boolean {
  const { namespace = '', name = '', uid } = spec?.claimRef ?? {}
  const claim = ifThere(world.get(kinds.claims, namespace, name))
  return claim !== undefined && claim.metadata.uid === uid
}

function causeOf(volume: PersistentVolume, world: World): Cause {
  const { name } = volume.metadata
  const claim = `${volume.spec?.claimRef?.namespace}/${volume.spec?.claimRef?.name}`
  const age = ageWords(setAsideAt(volume), world.nowMs)
  const figures = [
    `The volume ${name} on ${homeOf(volume)} may hold writes that no other volume has.`,
    ...(hasClaim(volume, world) ? [`To go back to it: \`shoal volume recover ${claim} --from ${name}\``] : []),
  ]
  const what = `Data of ${claim} was set aside ${age} ago, and waits for your decision`
  // A notification has the remedy and no figures, so the remedy must offer more than deleting the data.
  const save = `To save what is in it: \`shoal volume backup ${name} FILE\``
  const discard = `Once you do not need it: \`shoal volume discard ${name}\``
  return { ...waiting('volume-set-aside', what, `${save}. ${discard}`), figures }
}

/** The copies from before the rollbacks of a set-aside volume, but for the rollback that `present` has undone. */
function unrecoveredLines(aside: PersistentVolume, present: PersistentVolume, nowMs: number): readonly string[] {
  const { namespace, name } = aside.spec?.claimRef ?? {}
  const undone = sourcesOf(present)[0]?.setBackAt
  return copiesBeforeRollbacks(aside, nowMs)
    .filter(({ setBackAt }) => setBackAt !== undone)
    .map(({ id, at }) => {
      const command = `shoal volume recover ${namespace}/${name} --from ${id}`
      return `Its copy of ${at} has other data, which it lost in a rollback: \`${command}\``
    })
}

/** A cause for each volume that the claim has set aside. It also says if a copy took that volume's place. */
export function setAsideCauses(claim: PersistentVolumeClaim, world: World): readonly Cause[] {
  // What the user has replaced on purpose is no problem. `shoal status` and `shoal volume list` show it.
  const unasked = setAsideOf(claim, undecidedVolumes(world)).filter((aside) => !isSetAsideByRestore(aside))
  return unasked.map((aside) => {
    const found = about(`set aside ${aside.metadata.name}`, causeOf(aside, world))
    const volume = ifThere(world.get(kinds.volumes, '', claim.spec?.volumeName ?? ''))
    if (volume === undefined || !isRecoveryOf(aside, volume)) return found
    const recovered = `It was recovered from a copy onto ${homeOf(volume)}, and lacks what was written on ${homeOf(aside)} after that copy`
    const progress = progressOf(claim)
    const outcome = progress?.state === 'done' ? [progress.message] : []
    const figures = [...outcome, ...(found.figures ?? []), ...unrecoveredLines(aside, volume, world.nowMs)]
    return { ...found, cause: `${recovered}. ${found.cause}`, figures }
  })
}

/** A PersistentVolume. */
export function whyVolume(volume: PersistentVolume, world: World): Answer {
  if (!isUndecided(volume)) return whyAny(kinds.volumes, volume, world)
  return { subject: subjectOf(kinds.volumes, volume), causes: [causeOf(volume, world)], well: '' }
}

/** The set-aside volumes of the surveyed namespaces whose claim is gone, and so cannot name them. */
export function whyOrphanedVolumes(world: World): readonly Answer[] {
  return undecidedVolumes(world)
    .filter((volume) => world.surveys(volume.spec?.claimRef?.namespace ?? '') && !hasClaim(volume, world))
    .map((volume) => whyVolume(volume, world))
}
