// Changes in words, as `shoal diff` and `shoal undo` print them. Pure.
import type {
  ChangedObject,
  ChangesView,
  ChangeView,
  FieldChange,
  JournalStatus,
  UndoLeft,
  UndoStep,
  UndoView,
} from '../base/control.ts'
import { table } from './table.ts'

const namedMost = 3
const valueMost = 100

type Named = Pick<ChangedObject, 'kind' | 'namespace' | 'name'>

/** `Deployment shop/web`. */
export const objectWords = ({ kind, namespace, name }: Named): string =>
  `${kind} ${namespace === '' ? name : `${namespace}/${name}`}`

/** `2026-01-31 14:05:09`, where the reader is. */
function timeWords(time: string): string {
  const at = new Date(time)
  const two = (value: number): string => String(value).padStart(2, '0')
  return `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())} ${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())}`
}

const mebibyte = 1024 * 1024

/** How far back a peer can tell, for `shoal status`. */
export function journalWords({ since, sizeBytes, mostBytes }: JournalStatus): string {
  const size = `${(sizeBytes / mebibyte).toFixed(1)} of ${Math.round(mostBytes / mebibyte)} MiB`
  return since === undefined
    ? 'shoal diff and shoal undo: nothing was changed yet'
    : `shoal diff and shoal undo reach back to ${timeWords(since)} (${size})`
}

const whoWords = ({ user, by }: ChangeView): string =>
  user === '' ? 'the cluster' : by === '' || by === user ? user : `${user} (${by})`

/** What was done, in one line. */
function deedWords(objects: readonly ChangedObject[]): string {
  const done = objects.filter(({ verb }) => verb !== 'passing')
  const own = done.filter(({ follows }) => !follows)
  const shown = own.length === 0 ? done : own
  const verbs = (['created', 'changed', 'deleted'] as const).flatMap((verb) => {
    const same = shown.filter((object) => object.verb === verb)
    if (same.length === 0) return []
    const names = same.slice(0, namedMost).map(objectWords).join(', ')
    return [`${verb} ${names}${same.length > namedMost ? ` and ${same.length - namedMost} more` : ''}`]
  })
  const followed = done.length - shown.length
  return verbs.length === 0
    ? 'nothing that is left'
    : verbs.join('; ') + (followed === 0 ? '' : `, and ${followed} ${followed === 1 ? 'object' : 'objects'} with it`)
}

function valueWords(value: unknown): string {
  const text = value === undefined ? '(nothing)' : JSON.stringify(value)
  return text.length > valueMost ? `${text.slice(0, valueMost)}…` : text
}

const fieldWords = ({ path, before, after, hidden }: FieldChange): string =>
  `${path}: ${hidden === true ? '(secret)' : `${valueWords(before)} -> ${valueWords(after)}`}`

const fieldLines = (fields: readonly FieldChange[] | undefined): readonly string[] =>
  (fields ?? []).map((field) => `      ${fieldWords(field)}`)

/** One change with all of its objects and fields. */
function wholeChange(change: ChangeView): readonly string[] {
  return [
    `change ${change.id}  ${timeWords(change.time)}  ${whoWords(change)}`,
    ...change.objects.flatMap((object) => [
      `  ${object.verb === 'passing' ? 'created and deleted' : object.verb} ${objectWords(object)}${object.follows ? ' (because of it)' : ''}`,
      ...fieldLines(object.fields),
    ]),
  ]
}

/** What `shoal diff` prints. */
export function diffLines({ changes, missed, journal, peer }: ChangesView, isDetailed: boolean): readonly string[] {
  const rows = changes.map((change) => [change.id, timeWords(change.time), whoWords(change), deedWords(change.objects)])
  const list = isDetailed ? changes.flatMap(wholeChange) : table([['CHANGE', 'TIME', 'WHO', 'WHAT'], ...rows])
  return [
    ...(changes.length === 0
      ? [
          `Nobody has changed that${journal.since === undefined ? '' : `; the journal of ${peer} begins at ${timeWords(journal.since)}`}.`,
        ]
      : list),
    ...missed.map(({ from, to }) =>
      Date.parse(from) === 0
        ? `${peer} joined at ${timeWords(to)}: other nodes know what was before.`
        : `${peer} was away from ${timeWords(from)} to ${timeWords(to)}: other nodes know what was changed then.`,
    ),
  ]
}

const stepVerbs: { readonly [verb in UndoStep['verb']]: string } = {
  create: 'create',
  change: 'change',
  delete: 'delete',
}
const doneVerbs: { readonly [verb in UndoStep['verb']]: string } = {
  create: 'created',
  change: 'changed',
  delete: 'deleted',
}

function stepLines(step: UndoStep, isDone: boolean): readonly string[] {
  const { verb, note, error, fields } = step
  if (error !== undefined) return [`  failed to ${stepVerbs[verb]} ${objectWords(step)}: ${error}`]
  return [
    `  ${isDone ? doneVerbs[verb] : stepVerbs[verb]} ${objectWords(step)}${note === undefined ? '' : ` (${note})`}`,
    ...(isDone ? [] : fieldLines(fields)),
  ]
}

const leftLines = (title: string, left: readonly UndoLeft[]): readonly string[] =>
  left.length === 0 ? [] : [title, ...left.map((one) => `  ${objectWords(one)}: ${one.why}`)]

/** What `shoal undo` would do, or has done. */
export function undoLines({ changes, steps, conflicts, left }: UndoView, isDone: boolean): readonly string[] {
  const undone = changes.map(
    (change) => `  ${change.id}  ${timeWords(change.time)}  ${whoWords(change)}: ${deedWords(change.objects)}`,
  )
  if (isDone) return ['Done:', ...steps.flatMap((step) => stepLines(step, true))]
  return [
    ...[changes.length === 1 ? 'This undoes:' : `This undoes ${changes.length} changes:`, ...undone],
    ...(steps.length === 0
      ? [
          'There is nothing to do: everything is unchanged, or the cluster recreates it automatically. For earlier changes: shoal diff',
        ]
      : ['To do that:', ...steps.flatMap((step) => stepLines(step, false))]),
    ...leftLines('These cannot be restored:', left),
    ...leftLines('These are skipped because they were changed later (--force undoes them too):', conflicts),
  ]
}
