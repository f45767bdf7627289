// Paths of the machine that runs a Pod, and which of them can hold a service's data. Pure.
import { isDatabaseFolder, isSystemPath } from '../../../objects/volumes/writers.ts'
import type { OtherBacking } from './types.ts'

export { machineClaim } from '../../../objects/volumes/host-folders.ts'

/** Whether a folder that is mounted at `target` has a service's data. A database may lie under /run/media or /tmp. */
export const holdsData = (folder: string, target: string): boolean => !isSystemPath(folder) || isDatabaseFolder(target)

/** A path of the machine that runs the Pod. */
export function machinePath(path: string): OtherBacking {
  return {
    kind: 'other',
    source: { hostPath: { path } },
    isLasting: !isSystemPath(path),
  }
}
