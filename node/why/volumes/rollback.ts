// Explains a volume whose disk was set back to a snapshot, while a copy has newer data. Pure.
import { about, type Observation, warning } from '../../base/findings/finding.ts'
import type { VolumeRollback } from '../../base/volume-status.ts'
import { copiesBeforeRollbacks, keptUntil, rollbackAccepted } from '../../copies/api.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { listed } from '../words.ts'

/** The volume's rollback, until it is accepted or its copies have expired. */
export function rollbackOf(volume: PersistentVolume, nowMs: number): VolumeRollback | undefined {
  const earlier = copiesBeforeRollbacks(volume, nowMs).map(({ id, at, setBackAt = '' }) => ({
    noticedAt: setBackAt,
    copy: id,
    copiedAt: at,
  }))
  const last = earlier.pop()
  return last === undefined || earlier.length === 0 ? last : { ...last, earlier }
}

/** What to say of it. `subject` begins the sentence. */
export function volumeSetBack(subject: string, claim: string, volume: string, rollback: VolumeRollback): Observation {
  const { noticedAt, earlier = [] } = rollback
  const all = [...earlier, rollback]
  const isOnce = earlier.length === 0
  const lacked = `${isOnce ? 'copy' : 'copies'} of ${listed(all.map(({ copiedAt }) => copiedAt))}`
  const times = isOnce ? '' : ` ${all.length} times`
  const cause = `${subject} was set back${times} to an earlier state of its disk, and lacks data of its ${lacked}`
  const recoveries = all.map((one) => {
    const what = isOnce ? 'that' : `the data of ${one.copiedAt}`
    const command = `shoal volume recover ${claim} --from ${one.copy}`
    return `Before ${keptUntil(one.noticedAt)}, get ${what} back with \`${command}\`.`
  })
  const remedy = [
    ...(isOnce ? [] : ['No copy has all of it.']),
    ...recoveries,
    `To keep the present data, run \`kubectl annotate --overwrite pv ${volume} ${rollbackAccepted}=${noticedAt}\`.`,
  ]
  // A further rollback is a new problem, with a notification of its own.
  return about(isOnce ? 'rollback' : `rollback ${noticedAt}`, warning('volume-set-back', cause, remedy.join(' ')))
}

/** The cause for the claim of a volume, if there is one. */
export function rollbackCauses(volume: PersistentVolume | undefined, nowMs: number): readonly Observation[] {
  const rollback = volume === undefined ? undefined : rollbackOf(volume, nowMs)
  if (volume === undefined || rollback === undefined) return []
  const { namespace, name } = volume.spec?.claimRef ?? {}
  return [volumeSetBack('Its volume', `${namespace}/${name}`, volume.metadata.name ?? '', rollback)]
}
