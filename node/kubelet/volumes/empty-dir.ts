// emptyDir volumes: a folder that is made for one Pod and goes with it, on disk or in memory (Kubernetes documentation,
// emptyDir).
import { chmod, chown, mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Volume } from '../../objects/generated/core-v1.ts'
import { runCommand } from '../../platform/processes.ts'
import { volumeFailed } from '../errors.ts'
import { memoryFolderBytes } from '../spec/resources.ts'
import { identityOf, specOf } from '../view.ts'
import { isMountPoint, removeFolder } from './mount-table.ts'
import type { PodVolume, VolumeContext, VolumeKind, VolumeKindDeps } from './types.ts'

const emptyFolders = (podDirectory: string): string => join(podDirectory, 'volumes', 'kubernetes.io~empty-dir')

/** Where an empty folder of a Pod lies below the Pod's own. */
export const emptyFolder = (podDirectory: string, volume: string): string => join(emptyFolders(podDirectory), volume)

/** Makes the kind `emptyDir`. */
export function emptyDirKind({ podDirectory }: VolumeKindDeps): VolumeKind {
  return {
    isReadOnly: false,
    isApart: true,
    serves: ({ volume, persistent }) => persistent === undefined && volume.emptyDir !== undefined,
    setUp: (wanted, context) =>
      makeEmpty(wanted, context, emptyFolder(podDirectory(identityOf(wanted.pod).uid), wanted.volume.name)),
    tearDown: (podUid) => removeFolder(emptyFolders(podDirectory(podUid))),
  }
}

async function makeEmpty({ pod, volume }: PodVolume, { allocatable }: VolumeContext, folder: string): Promise<string> {
  const medium = volume.emptyDir?.medium ?? ''
  if (medium !== '' && medium !== 'Memory')
    throw volumeFailed.make({
      volume: volume.name,
      reason: `an emptyDir in ${medium} is not supported on this node: set medium to Memory, or leave it out`,
    })
  const made = await mkdir(folder, { recursive: true })
  const isToMount = medium === 'Memory' && !(await isMountPoint(folder))
  if (isToMount) await mountMemory(volume, folder, memoryFolderBytes(volume, allocatable))
  // Only while it is new: afterwards its containers decide who may use it.
  if (made !== undefined || isToMount) {
    const group = specOf(pod).securityContext?.fsGroup
    if (group !== undefined) await chown(folder, -1, group)
    // A tmpfs keeps its sticky bit, as in Kubernetes and Docker.
    const sticky = isToMount ? 0o1000 : 0
    await chmod(folder, sticky | (group === undefined ? 0o777 : 0o2777))
  }
  return folder
}

async function mountMemory(volume: Volume, folder: string, sizeBytes: number): Promise<void> {
  const options = sizeBytes === Infinity ? [] : ['-o', `size=${sizeBytes}`]
  const result = await runCommand('mount', ['-t', 'tmpfs', ...options, 'tmpfs', folder], { timeoutMs: 10_000 })
  if (result.status !== 0)
    throw volumeFailed.make({ volume: volume.name, reason: `cannot mount a tmpfs: ${result.stderr.trim()}` })
}
