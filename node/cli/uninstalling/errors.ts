// Errors of `shoal uninstall`, each with its remedy.
import { defineError } from '../../base/errors.ts'

/** Removing Shoal now could cost the cluster its quorum or data. */
export const cannotLeave = defineError<{ reason: string }>({
  code: 'SHOAL_CANNOT_LEAVE',
  message: ({ reason }) => `Shoal was not removed, because this node could not leave its cluster: ${reason}`,
  remedy:
    'Fix the cause and try again. With --force, the node is uninstalled without handing over its vote or its volumes.',
})

/** A step has failed. */
export const uninstallFailed = defineError<{ step: string; reason: string }>({
  code: 'SHOAL_UNINSTALL_FAILED',
  message: ({ step, reason }) => `could not ${step}: ${reason}`,
  remedy: 'Fix the cause, then run `shoal uninstall` again.',
})
