// Why one project is not restored, or did not start.
import { defineError } from '../../base/errors.ts'

/** The project's data and objects are as they were. */
export const restoreRefused = defineError<{ namespace: string; reasons: readonly string[] }>({
  code: 'SHOAL_RESTORE_REFUSED',
  message: ({ namespace, reasons }) => `cannot restore ${namespace}: ${reasons.join('\n  ')}`,
  remedy: 'Its data was not changed. To get files without starting the project, use `shoal backups extract`.',
})

/** The project is held between its old and its new state. */
export const switchUnfinished = defineError<{ namespace: string; reason: string }>({
  code: 'SHOAL_SWITCH_UNFINISHED',
  message: ({ namespace, reason }) => `${namespace} is partly restored, and stays stopped: ${reason}`,
  remedy: 'Fix the cause, and run the command again with the same backup.',
})

/** The clone of a trial had no room, or did not become ready. */
export const trialNotStarted = defineError<{ project: string; reason: string }>({
  code: 'SHOAL_TRIAL_NOT_STARTED',
  message: ({ project, reason }) => `${project} did not start: ${reason}`,
  remedy: 'To investigate, start a clone with `shoal restore LOCATION --namespace PROJECT --as NAME`.',
})
