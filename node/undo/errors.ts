// What can go wrong when somebody asks for past changes.
import { defineError } from '../base/errors.ts'

export const noSuchChange = defineError<{ readonly id: string }>({
  code: 'SHOAL_NO_SUCH_CHANGE',
  message: ({ id }) => `this node's journal has no change ${id}`,
  remedy:
    '`shoal diff --since 24h` lists changes with their numbers. Another node may have older ones: `shoal status` shows how far back its journal goes.',
})

export const noSuchKind = defineError<{ readonly word: string }>({
  code: 'SHOAL_NO_SUCH_KIND',
  message: ({ word }) => `unknown object kind "${word}"`,
  remedy: 'Specify an object as KIND/NAME, such as deployment/web, or a change by its number.',
})

export const nothingChanged = defineError<{ readonly what: string; readonly namespace: string }>({
  code: 'SHOAL_NOTHING_CHANGED',
  message: ({ what, namespace }) =>
    `this node's journal has no change by a user${what === '' ? '' : ` to ${what}`}${namespace === '' ? '' : ` in the namespace ${namespace}`}`,
  remedy:
    'To undo a change made by a program, specify its number from `shoal diff --since 24h`. `shoal status` shows how far back the journal goes.',
})

export const ambiguousObject = defineError<{ readonly what: string; readonly places: readonly string[] }>({
  code: 'SHOAL_AMBIGUOUS_OBJECT',
  message: ({ what, places }) =>
    `${what} is ambiguous: it matches ${places.slice(0, 5).join(', ')}${places.length > 5 ? ' and others' : ''}`,
  remedy: 'Specify one object as KIND/NAME, and its namespace with --namespace.',
})

export const undoBrokeOff = defineError<{
  readonly done: number
  readonly all: number
  readonly changes: readonly string[]
  readonly reason: string
}>({
  code: 'SHOAL_UNDO_BROKE_OFF',
  message: ({ done, all, changes, reason }) =>
    `undoing ${changes.length === 1 ? `change ${changes[0] ?? ''}` : `${changes.length} changes`} stopped after ${done} of ${all} objects: ${reason}`,
  remedy: "Fix the cause, then run `shoal undo` with the change's number to resume.",
})

export const noJournal = defineError<{ readonly name: string }>({
  code: 'SHOAL_NO_JOURNAL',
  message: ({ name }) => `${name} keeps no journal of changes`,
  remedy: 'Start its daemon with a --journal-size above 0, or use another node.',
})

export const writerStays = defineError<{ readonly object: string }>({
  code: 'SHOAL_UNDO_WRITER_STAYS',
  message: ({ object }) => `${object} is still terminating, and may still be writing to its files`,
  remedy: 'Run the undo again when it is gone. `shoal why` shows what blocks the deletion.',
})

export const undoBlocked = defineError<{ readonly reason: string }>({
  code: 'SHOAL_UNDO_BLOCKED',
  message: ({ reason }) => reason,
  remedy: 'Nothing was undone. Fix the cause and try again, or skip this check with --force.',
})
