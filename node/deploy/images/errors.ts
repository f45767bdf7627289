// What can go wrong while an image is built and sent.
import { defineError } from '../../base/errors.ts'

/** None of docker, podman and buildah works here. */
export const noBuilder = defineError<{ readonly reason: string }>({
  code: 'SHOAL_NO_BUILDER',
  message: ({ reason }) => `there is nothing to build images with: ${reason}`,
  remedy:
    'Install docker, podman or buildah (on Debian: apt install buildah), or start Docker. SHOAL_BUILDER chooses one of them.',
})

/** The builder has failed. */
export const buildFailed = defineError<{ readonly name: string; readonly builder: string; readonly reason: string }>({
  code: 'SHOAL_BUILD_FAILED',
  message: ({ name, builder, reason }) => `${builder} could not build ${name}: ${reason}`,
  remedy: 'See what the builder says. Nothing that runs in the cluster was changed.',
})

/** The image is needed for a processor for which it cannot be had here. */
export const wrongProcessor = defineError<{ readonly name: string; readonly reason: string }>({
  code: 'SHOAL_WRONG_PROCESSOR',
  message: ({ name, reason }) => `${name} cannot be made for the cluster's processors: ${reason}`,
  remedy:
    'To build for another processor, install an emulator (on Debian: apt install qemu-user-static; Docker Desktop has one). To run on some machines only, name theirs in `platforms`, such as linux/amd64.',
})

/** The cluster has no place for uploads. */
export const takesNoImages = defineError<Record<string, never>>({
  code: 'SHOAL_TAKES_NO_IMAGES',
  message: () => 'this cluster takes no images: it runs an older version of Shoal, or is another Kubernetes',
  remedy:
    'Run `shoal upgrade` on a peer. Or push the image to a registry, and name it with `image:` in place of `build:`.',
})

/** RBAC does not allow it. */
export const mayNotUpload = defineError<{ readonly reason: string }>({
  code: 'SHOAL_MAY_NOT_UPLOAD',
  message: ({ reason }) => `you may not upload images: ${reason}`,
  remedy:
    'Ask for the role `edit` or `shoal:image-uploader` in this namespace. If you have `edit`, the cluster runs an older version of Shoal: `shoal upgrade`.',
})

/** The cluster has refused the image, or could not be reached for long. */
export const uploadFailed = defineError<{ readonly name: string; readonly reason: string }>({
  code: 'SHOAL_UPLOAD_FAILED',
  message: ({ name, reason }) => `the image of ${name} could not be sent: ${reason}`,
  remedy: 'See the reason, and deploy again. A peer keeps what has arrived for an hour.',
})
