// What is said of volumes that nothing here can mount. Pure.
import { insteadOfKind } from '../../objects/volumes/missing-kinds.ts'
import type { PodVolume } from './types.ts'

function kindOf({ volume, persistent }: PodVolume): string {
  if (persistent === undefined) return Object.keys(volume).find((key) => key !== 'name') ?? 'empty'
  return (
    Object.keys(persistent.spec ?? {}).find((key) => key === 'csi' || insteadOfKind(key) !== undefined) ?? 'unknown'
  )
}

/** Why the volume cannot be had, and what to take in its place. */
export function refusedKind(wanted: PodVolume): string {
  const kind = kindOf(wanted)
  const refused = `${wanted.persistent === undefined ? 'volumes' : 'persistent volumes'} of kind ${kind} are not supported on this node`
  const instead = insteadOfKind(kind)
  return instead === undefined ? refused : `${refused}: ${instead}`
}
