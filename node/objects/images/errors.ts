// What can be wrong with the description of an uploaded image.
import { defineError } from '../../base/errors.ts'

/** Index, manifests and configurations do not make an image that the cluster takes. */
export const badImage = defineError<{ readonly reason: string }>({
  code: 'SHOAL_BAD_IMAGE',
  message: ({ reason }) => `the cluster cannot store this image: ${reason}`,
  remedy: 'See docs/images.md for the limits. If the image exceeds them, pull it from a registry.',
})
