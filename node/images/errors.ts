// Errors of uploading images and keeping their second copies.
import { defineError } from '../base/errors.ts'

/** A peer that wants to leave could not hand its images over. */
export const peerHoldsImages = defineError<{
  readonly peer: string
  readonly images: readonly string[]
  readonly reason: string
}>({
  code: 'SHOAL_PEER_HOLDS_IMAGES',
  message: ({ peer, images, reason }) =>
    `only ${peer} has ${images.join(', ')}, and copying to another full peer failed: ${reason}`,
  remedy:
    'Start another full peer, or free space on its disk. With --force, the node leaves anyway, and you must deploy the images again.',
})
