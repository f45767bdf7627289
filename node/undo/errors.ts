// What can go wrong when somebody asks for past changes.
import { defineError } from '../base/errors.ts'

export const noSuchChange = defineError<{ readonly id: string }>({
  code: 'SHOAL_NO_SUCH_CHANGE',
  message: ({ id }) => `the journal of this peer has no change ${id}`,
  remedy:
    '`shoal diff --since 24h` lists changes with their numbers. Another peer may know older ones: `shoal status` there says how far its journal reaches.',
})

export const noSuchKind = defineError<{ readonly word: string }>({
  code: 'SHOAL_NO_SUCH_KIND',
  message: ({ word }) => `there is no kind of object called "${word}"`,
  remedy: 'Name an object as KIND/NAME, such as deployment/web, or a change by its number.',
})

export const nothingChanged = defineError<{ readonly what: string; readonly namespace: string }>({
  code: 'SHOAL_NOTHING_CHANGED',
  message: ({ what, namespace }) =>
    `the journal of this peer has no change of a person${what === '' ? '' : ` to ${what}`}${namespace === '' ? '' : ` in the namespace ${namespace}`}`,
  remedy:
    'Changes of programs are taken back by their number: `shoal diff --since 24h` lists all, and `shoal status` says how far back the journal reaches.',
})

export const ambiguousObject = defineError<{ readonly what: string; readonly places: readonly string[] }>({
  code: 'SHOAL_AMBIGUOUS_OBJECT',
  message: ({ what, places }) =>
    `${what} can mean ${places.slice(0, 5).join(', ')}${places.length > 5 ? ' and others' : ''}`,
  remedy: 'Name one object as KIND/NAME, and its namespace with --namespace.',
})

export const undoBrokeOff = defineError<{
  readonly done: number
  readonly all: number
  readonly changes: readonly string[]
  readonly reason: string
}>({
  code: 'SHOAL_UNDO_BROKE_OFF',
  message: ({ done, all, changes, reason }) =>
    `taking back ${changes.length === 1 ? `change ${changes[0] ?? ''}` : `${changes.length} changes`} ended after ${done} of ${all} objects: ${reason}`,
  remedy:
    'Mend the cause, and go on with `shoal undo` and the number of the change; what is done already is not done again.',
})

export const noJournal = defineError<{ readonly name: string }>({
  code: 'SHOAL_NO_JOURNAL',
  message: ({ name }) => `${name} keeps no journal of changes`,
  remedy: 'Start its daemon with a --journal-size above 0, or ask another peer.',
})

export const writerStays = defineError<{ readonly object: string }>({
  code: 'SHOAL_UNDO_WRITER_STAYS',
  message: ({ object }) => `${object} is still terminating, and its files must not get a second writer`,
  remedy: '`shoal why` says what holds it. Run the undo again when it is gone.',
})

export const undoBlocked = defineError<{ readonly reason: string }>({
  code: 'SHOAL_UNDO_BLOCKED',
  message: ({ reason }) => reason,
  remedy: 'Nothing was undone. Remove the cause and try again, or skip this check with --force.',
})
