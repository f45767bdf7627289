// How an unexpected exception is put to people: the same in its event, in `shoal doctor` and in `shoal why`.
import type { ExceptionReport } from './exceptions.ts'

/** The reason of its event. */
export const exceptionReason = 'InternalError'

/** It is shown for so long after it last happened: longer than any loop waits before a retry. */
export const exceptionShownMs = 20 * 60_000

/** What a person can do about it. */
export const exceptionRemedy = 'This is a bug in Shoal; other objects are not affected. '
  + 'Change or recreate the object, and report the bug with the stack trace in that daemon\'s log.'

const maxLength = 400

/** One line of bounded length: messages of errors may quote objects, and guests write events too. */
export const oneLine = (text: string): string => text.slice(0, maxLength).replace(/\p{Cc}+/gu, ' ')

/** `Internal error in scheduler (Node box): TypeError: …` */
export function describeException({ loop, item, object, error }: ExceptionReport): string {
  const key = [object?.metadata.namespace, object?.metadata.name].filter(Boolean).join('/')
  const subject = object === undefined ? item : `${object.kind ?? 'object'} ${key}`
  return oneLine(`Internal error in ${loop}${subject === undefined ? '' : ` (${subject})`}: ${String(error)}`)
}
