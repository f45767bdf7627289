// What can go wrong when files are listed or extracted from a backup or a volume copy.
import { defineError } from '../../base/errors.ts'

export const noSuchFile = defineError<{ readonly path: string }>({
  code: 'SHOAL_NO_SUCH_SAVED_FILE',
  message: ({ path }) => `${path} is not in this backup or copy`,
  remedy: 'List its contents with `shoal backups files` or `shoal volume files`, or choose an earlier one with --at.',
})

export const notExtracted = defineError<{ readonly target: string; readonly reason: string }>({
  code: 'SHOAL_NOT_EXTRACTED',
  message: ({ target, reason }) => `cannot write ${target}: ${reason}`,
  remedy: 'Name another folder as the last argument. Existing files are never overwritten.',
})

export const resticNeeded = defineError<{ readonly state: string }>({
  code: 'SHOAL_RESTIC_NEEDED',
  message: ({ state }) => `restic on this machine is ${state}`,
  remedy: 'Install restic 0.14 or later: `apt install restic`, `brew install restic`, or from https://restic.net.',
})

export const filesUnreadable = defineError<{ readonly reason: string }>({
  code: 'SHOAL_SAVED_FILES_UNREADABLE',
  message: ({ reason }) => `the files cannot be read: ${reason}`,
  remedy: 'Fix the cause, or choose an earlier time with --at. A backup file needs the `volumes` folder next to it.',
})
