// Volumes that are the files of an image. The kubelet brings the image as it does that of a container, and the runtime
// mounts it, read-only. Pure. Source: Kubernetes documentation, Volumes, "image"; KEP-4639.
import type { Container, Pod } from '../../objects/generated/core-v1.ts'
import type { RuntimeMount } from '../runtime/types.ts'
import { specOf } from '../view.ts'
import { subPathOf } from './sub-paths.ts'

/** An image with its pull policy, as a container names them. */
export type WantedImage = Pick<Container, 'image' | 'imagePullPolicy'>

/** The images that the container mounts, by the names of their volumes. */
export function volumeImages(pod: Pod, { volumeMounts = [] }: Container): ReadonlyMap<string, WantedImage> {
  const mounted = (specOf(pod).volumes ?? []).filter((volume) => volumeMounts.some(({ name }) => name === volume.name))
  return new Map(
    mounted.flatMap(({ name, image }) =>
      image === undefined ? [] : [[name, { image: image.reference, imagePullPolicy: image.pullPolicy }]],
    ),
  )
}

/**
 * The container's mounts of images. `ids` has the images by the names of their volumes. Throws containerConfigFailed.
 */
export function imageMounts(
  { volumeMounts = [] }: Container,
  ids: ReadonlyMap<string, string>,
  variables: ReadonlyMap<string, string>,
): readonly RuntimeMount[] {
  return volumeMounts.flatMap((mount): readonly RuntimeMount[] => {
    const image = ids.get(mount.name)
    if (image === undefined) return []
    return [
      {
        containerPath: mount.mountPath,
        hostPath: '',
        readonly: true,
        propagation: 'PROPAGATION_PRIVATE',
        image: { image },
        imageSubPath: subPathOf(mount, variables),
      },
    ]
  })
}
