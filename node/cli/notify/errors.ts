// What can go wrong with `shoal notify` and `shoal why --since`.
import { defineError } from '../../base/errors.ts'

/** The settings are not valid, the name is taken, or there are too many. */
export const receiverRefused = defineError<{ readonly reason: string }>({
  code: 'SHOAL_RECEIVER_REFUSED',
  message: ({ reason }) => `the receiver was not added: ${reason}`,
  remedy: '`shoal notify add --help` has examples, and `shoal notify list` shows the existing receivers.',
})

/** Without a name: the cluster has none at all. */
export const noSuchReceiver = defineError<{ readonly name: string | undefined }>({
  code: 'SHOAL_NO_SUCH_RECEIVER',
  message: ({ name }) => `the cluster has no receiver${name === undefined ? '' : ` named ${name}`}`,
  remedy: '`shoal notify list` shows the receivers, and `shoal notify add URL` adds one.',
})

/** A peer of an earlier version would neither record nor send anything. */
export const problemsNotTracked = defineError<object>({
  code: 'SHOAL_PROBLEMS_NOT_TRACKED',
  message: () => 'some nodes run a version of Shoal that has no notifications and no problem history',
  remedy: 'Upgrade all nodes with `shoal upgrade`.',
})
