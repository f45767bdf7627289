// What can be wrong with the description of an uploaded image.
import { defineError } from '../../base/errors.ts'

/** Index, manifests and configurations do not make an image that the cluster takes. */
export const badImage = defineError<{ readonly reason: string }>({
  code: 'SHOAL_BAD_IMAGE',
  message: ({ reason }) => `the cluster cannot keep this image: ${reason}`,
  remedy: 'See the reason; docs/images.md has the limits. An image beyond them can be pulled from a registry.',
})
