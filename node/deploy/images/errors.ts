// What can go wrong while an image is built and sent.
import { defineError } from '../../base/errors.ts'

/** None of docker, podman and buildah works here. */
export const noBuilder = defineError<{ readonly reason: string }>({
  code: 'SHOAL_NO_BUILDER',
  message: ({ reason }) => `no image builder is available: ${reason}`,
  remedy:
    'Install docker, podman or buildah (on Debian: apt install buildah), or start Docker. To select one, set SHOAL_BUILDER.',
})

/** The builder has failed. */
export const buildFailed = defineError<{ readonly name: string; readonly builder: string; readonly reason: string }>({
  code: 'SHOAL_BUILD_FAILED',
  message: ({ name, builder, reason }) => `${builder} could not build ${name}: ${reason}`,
  remedy: "Check the builder's output. No running service was changed.",
})

/** The image is needed for a processor for which it cannot be had here. */
export const wrongProcessor = defineError<{ readonly name: string; readonly reason: string }>({
  code: 'SHOAL_WRONG_PROCESSOR',
  message: ({ name, reason }) => `${name} cannot be built for the cluster's architectures: ${reason}`,
  remedy:
    'To build for another architecture, install an emulator (on Debian: apt install qemu-user-static; Docker Desktop includes one). To run on some nodes only, set `platforms`, for example to linux/amd64.',
})

/** The cluster has no place for uploads. */
export const takesNoImages = defineError<Record<string, never>>({
  code: 'SHOAL_TAKES_NO_IMAGES',
  message: () =>
    'this cluster does not accept image uploads: it runs an older version of Shoal, or is not a Shoal cluster',
  remedy: 'Run `shoal upgrade` on a node. Or push the image to a registry, and use `image:` instead of `build:`.',
})

/** RBAC does not allow it. */
export const mayNotUpload = defineError<{ readonly reason: string }>({
  code: 'SHOAL_MAY_NOT_UPLOAD',
  message: ({ reason }) => `you do not have permission to upload images: ${reason}`,
  remedy:
    'Ask for the role `edit` or `shoal:image-uploader` in this project. If you already have `edit`, ' +
    'upgrade the cluster with `shoal upgrade`.',
})

/** The cluster has refused the image, or could not be reached for long. */
export const uploadFailed = defineError<{ readonly name: string; readonly reason: string }>({
  code: 'SHOAL_UPLOAD_FAILED',
  message: ({ name, reason }) => `the image of ${name} could not be uploaded: ${reason}`,
  remedy: 'Fix the cause and deploy again. The node keeps uploaded layers for an hour.',
})
