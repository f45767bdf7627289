// What the command says when a volume is not deleted.
import { defineError } from '../../../base/errors.ts'

/** A claim that is deleted under a Pod stays until the Pod ends, and then vanishes by surprise. */
export const volumeInUse = defineError<{ claim: string; pods: readonly string[] }>({
  code: 'SHOAL_VOLUME_STILL_USED',
  message: ({ claim, pods }) => `${claim} is used by ${pods.join(', ')}`,
  remedy: 'It was not deleted. Stop the service with `shoal stop`, or deploy it without the volume.',
})
