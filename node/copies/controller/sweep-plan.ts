// Which repositories nobody needs any more, and which keys. A key's Secret remembers since when no volume has used it;
// its repositories go some days after that, and the Secret last. Pure.
import type { Node, PersistentVolume, Secret } from '../../objects/generated/core-v1.ts'
import { assignmentOf, receiversOf } from '../model/assignment.ts'
import { repositoriesOf, sourcesOf } from '../model/copies.ts'
import { stateOfUnused } from '../model/expiry.ts'
import { isOfSameClaim, keyVolumeAnnotation } from '../model/lineage.ts'
import { firstRoundOf, keyOfRepository, keyOfSecret, placeSecretOf } from '../model/names.ts'
import { recordOf } from '../model/record.ts'
import { isStray } from '../model/strays.ts'
import { isKeptForUndo } from '../../objects/volumes/deleted.ts'

export { keyVolumeAnnotation }
/** On a key's Secret: the cluster that it was made for. */
export const keyClusterAnnotation = 'shoal.dev/cluster'
/** Finalizer of that Secret: without it no copy can be read, so it stays as long as there are any. */
export const keyFinalizer = 'shoal.dev/volume-copies'

export interface SweepView {
  /** The id of this cluster. */
  readonly cluster: string
  /** The Secrets of keys. */
  readonly keys: readonly Secret[]
  readonly volumes: readonly PersistentVolume[]
  readonly nodes: readonly Node[]
  readonly nowMs: number
}

/** The id of the key that a Secret has. */
export const keyIn = (secret: Secret): string => keyOfSecret(secret.metadata.name ?? '') ?? ''

function isUsed(secret: Secret, { volumes, nodes }: SweepView): boolean {
  const key = keyIn(secret)
  const uses = (volume: PersistentVolume): boolean =>
    assignmentOf(volume)?.key === key || sourcesOf(volume).some(({ repository }) => keyOfRepository(repository) === key)
  return volumes.some(uses) || isKeptForUndo(secret.metadata.annotations?.[keyVolumeAnnotation] ?? '', nodes)
}

/** Whether the key is used, and otherwise how far it is from being removed. */
export function stateOfKey(secret: Secret, view: SweepView): 'used' | 'unmarked' | 'unused' | 'expired' {
  return isUsed(secret, view) ? 'used' : stateOfUnused(secret, view.nowMs)
}

/** So much longer an expired key is kept while its claim exists. After that, a backup may upload the data again. */
const keptForSeedingMs = 90 * 86_400_000

/** Whether a volume may need this key to reuse data in a location that the sweep does not see, such as a USB disk. */
export const maySeed = (secret: Secret, { volumes, nowMs }: SweepView): boolean =>
  stateOfUnused(secret, nowMs - keptForSeedingMs) !== 'expired' && volumes.some((one) => isOfSameClaim(secret, one))

function getsCopies(volume: PersistentVolume, holder: string): boolean {
  const assignment = assignmentOf(volume)
  return assignment !== undefined && receiversOf(assignment).includes(holder)
}

/** A holder, and the repositories that it has. */
export interface Holding {
  readonly holder: string
  readonly repositories: readonly string[]
}

/**
 * What becomes of a repository that a holder has. `foreign`: another cluster may write to it. `keyless`: nobody here
 * can read it. `stray`: the volume's node has to read it first.
 */
export function verdictOn(
  { holder, repositories }: Holding,
  repository: string,
  view: SweepView,
): 'keep' | 'remove' | 'foreign' | 'keyless' | 'stray' {
  const key = keyOfRepository(repository)
  const secret = view.keys.find((one) => keyIn(one) === key)
  if (placeSecretOf(holder) !== undefined && secret?.metadata.annotations?.[keyClusterAnnotation] !== view.cluster)
    return 'foreign'
  if (secret === undefined) return 'keyless'
  if (view.volumes.flatMap(sourcesOf).some((copy) => copy.repository === repository)) return 'keep'
  const owner = view.volumes.find((volume) => assignmentOf(volume)?.key === key)
  if (owner === undefined) return stateOfKey(secret, view) === 'expired' ? 'remove' : 'keep'
  if (isStray({ holder, repository }, recordOf(owner))) return 'stray'
  // The record names a repository from the end of the round on in which it was begun.
  const isNew = firstRoundOf(repository) > recordOf(owner).round
  const named = repositoriesOf(owner)
  // A disk that was not mounted for a while comes back with the repository from before, and without the one that has
  // replaced it.
  const isReplaced =
    !getsCopies(owner, holder) ||
    named.some(({ name, snapshots }) => snapshots.length > 0 && repositories.includes(name))
  return isNew || !isReplaced || named.some(({ name }) => name === repository) ? 'keep' : 'remove'
}
