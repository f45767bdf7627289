// What can go wrong with a project's history, and with a rollback.
import { defineError } from '../../base/errors.ts'

export const historyUnreadable = defineError<{ readonly namespace: string; readonly object: string }>({
  code: 'SHOAL_HISTORY_UNREADABLE',
  message: ({ namespace, object }) =>
    `${object} in the project ${namespace} is damaged, or was written by a newer version of Shoal`,
  remedy: 'Use the version of `shoal` that last deployed the project, or delete the object and lose that history.',
})

export const noSuchRevision = defineError<{
  readonly project: string
  readonly wanted: string
  readonly kept: readonly number[]
}>({
  code: 'SHOAL_NO_SUCH_REVISION',
  message: ({ project, wanted, kept }) => `${project} has no ${wanted}; its revisions: ${kept.join(', ') || 'none'}`,
  remedy: '`shoal history` lists the revisions. To return to any other version, deploy it from its sources.',
})

export const revisionIncomplete = defineError<{ readonly revision: number; readonly missing: readonly string[] }>({
  code: 'SHOAL_REVISION_INCOMPLETE',
  message: ({ revision, missing }) => `revision ${revision} needs objects that were deleted: ${missing.join(', ')}`,
  remedy: 'Choose another revision, or deploy that version from its sources. Nothing was changed.',
})

export const revisionUsesOtherData = defineError<{ readonly revision: number; readonly changes: readonly string[] }>({
  code: 'SHOAL_REVISION_USES_OTHER_DATA',
  message: ({ revision, changes }) => [`revision ${revision} would not see the current data:`, ...changes].join('\n  '),
  remedy: 'If that is what you want, run `shoal rollback` with --yes. No volume is deleted. Nothing was changed.',
})
