// Paths of the machine that runs a Pod, and which of them can hold a service's data. Pure.
import { isSystemPath } from '../../../objects/volumes/writers.ts'
import type { OtherBacking } from './types.ts'

/** An empty claim. It lies on one machine, and so holds those Pods there that keep data in paths of the machine. */
export const machineClaim = 'machine'

/** A path of the machine that runs the Pod. */
export function machinePath(path: string): OtherBacking {
  return {
    kind: 'other',
    source: { hostPath: { path } },
    isLasting: !isSystemPath(path),
  }
}
