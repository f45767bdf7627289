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
    `only ${peer} has ${images.join(', ')}, and no other full peer took a copy: ${reason}`,
  remedy:
    'Bring back another full peer, or make room on its disk. With --force the peer leaves anyway, and the images must be deployed again.',
})
