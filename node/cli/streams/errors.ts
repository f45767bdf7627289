// What goes wrong on a stream to a container.
import { defineError } from '../../base/errors.ts'

export const streamLost = defineError<{ readonly pod: string }>({
  code: 'SHOAL_STREAM_LOST',
  message: ({ pod }) => `the connection to ${pod} was lost`,
  remedy:
    'Its output may be incomplete, and the command may still be running. Check with `shoal ps --all` before you repeat it.',
  exitStatus: 125,
})

export const commandNotStarted = defineError<{ readonly pod: string; readonly reason: string }>({
  code: 'SHOAL_COMMAND_NOT_STARTED',
  message: ({ pod, reason }) => `the command could not be run in ${pod}: ${reason}`,
  remedy: 'Check that the image has the program. For pipes and variables, use `sh -c "…"`.',
  exitStatus: 127,
})
