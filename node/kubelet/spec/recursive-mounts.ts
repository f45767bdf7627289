// Read-only mounts of which also everything mounted below is read-only (Kubernetes documentation, Recursive read-only
// mounts). Without that a volume that was mounted inside of another one can be written through it. Pure.
import type { Container, VolumeMount, VolumeMountStatus } from '../../objects/generated/core-v1.ts'
import { containerConfigFailed } from '../errors.ts'
import type { ContainerConfig, Labels, RuntimeMount } from '../runtime/types.ts'

/** Where each mount lies of which all below is read-only, kept on the container for its status. */
const recursiveMountsAnnotation = 'shoal.dev/recursive-read-only'

/** Whether the Pod asks for it, so that it matters what the runtime can do. */
export const wantsRecursion = ({ recursiveReadOnly = '' }: VolumeMount): boolean =>
  recursiveReadOnly !== '' && recursiveReadOnly !== 'Disabled'

/** Whether everything below the mount becomes read-only. Throws containerConfigFailed where it must and cannot. */
export function isRecursive(mount: VolumeMount, isSupported: boolean): boolean {
  if (!wantsRecursion(mount)) return false
  const { name, mountPropagation = 'None', recursiveReadOnly } = mount
  const refused = (why: string): Error =>
    containerConfigFailed.make({
      reason: `failed to resolve recursive read-only mode: volume "${name}" requested recursive read-only mode, but it is not ${why}`,
    })
  if (mount.readOnly !== true) throw refused('read-only')
  if (mountPropagation !== 'None') throw refused(`compatible with propagation "${mountPropagation}"`)
  if (!isSupported && recursiveReadOnly !== 'IfPossible') throw refused('supported by the runtime')
  return isSupported
}

/** What is written on a container with such mounts. */
export function recursiveMountsNote(mounts: readonly RuntimeMount[]): ContainerConfig['annotations'] {
  const paths = mounts
    .filter(({ recursiveReadOnly }) => recursiveReadOnly === true)
    .map(({ containerPath }) => containerPath)
  return paths.length === 0 ? {} : { [recursiveMountsAnnotation]: JSON.stringify(paths) }
}

/** The container's mounts as its status shows them, by the annotations that it was made with. */
export function mountStatuses({ volumeMounts = [] }: Container, annotations: Labels): readonly VolumeMountStatus[] {
  const recursive: readonly string[] = JSON.parse(annotations[recursiveMountsAnnotation] ?? '[]')
  return volumeMounts.map(({ name, mountPath, readOnly }) => ({
    name,
    mountPath,
    ...(readOnly === true
      ? { readOnly, recursiveReadOnly: recursive.includes(mountPath) ? 'Enabled' : 'Disabled' }
      : {}),
  }))
}
