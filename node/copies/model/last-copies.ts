// Which data would be lost with a peer that only holds copies of it. Pure.
import type { Node, PersistentVolume } from '../../objects/generated/core-v1.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { isToBeFilled } from '../../objects/volumes/replacement.ts'
import { isSetAside } from '../../objects/volumes/set-aside.ts'
import { copiesOf, type Copy } from './copies.ts'
import { placeSecretOf } from './names.ts'

function nameOf(volume: PersistentVolume): string {
  const {
    metadata: { name = '' },
    spec,
  } = volume
  const claim = spec?.claimRef === undefined ? name : `${spec.claimRef.namespace}/${spec.claimRef.name}`
  return isSetAside(volume) ? `${claim} (the last copy of ${name}, which is set aside)` : `${claim} (its last copy)`
}

/**
 * The claims of which the peer holds the last copy, and whose volumes can make no other; for people, sorted. A holder
 * that is away does not count.
 */
export function lastCopiesAt(
  peer: string,
  volumes: readonly PersistentVolume[],
  nodes: readonly Node[],
): readonly string[] {
  const living = new Set(nodes.filter((node) => !isUnreachable(node)).map(({ metadata }) => metadata.name))
  const isElsewhere = ({ holder, damage }: Copy): boolean =>
    holder !== peer && damage === undefined && (living.has(holder) || placeSecretOf(holder) !== undefined)

  function dependsOnPeer(volume: PersistentVolume): boolean {
    if (volume.metadata.deletionTimestamp !== undefined || homeOf(volume) === peer) return false
    const makesNoCopies = !living.has(homeOf(volume)) || isSetAside(volume) || isToBeFilled(volume)
    const copies = makesNoCopies ? copiesOf(volume) : []
    return copies.some(({ holder }) => holder === peer) && !copies.some(isElsewhere)
  }

  return [...new Set(volumes.filter(dependsOnPeer).map(nameOf))].sort()
}
