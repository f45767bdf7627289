// The errors of the scheduler's part for devices. They become events of the Pod.
import { defineError } from '../../base/errors.ts'

/** The devices that were chosen for a Pod could not be reserved for it, or did not become ready. */
export const devicesNotBound = defineError<{ readonly reason: string }>({
  code: 'SHOAL_DEVICES_NOT_BOUND',
  message: ({ reason }) => reason,
  remedy: "Check the Pod's ResourceClaims and their driver's log. The scheduler retries automatically.",
})
