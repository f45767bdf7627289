// Regular expressions of routes: RE2, whose time is linear in the length of the text, so that no request can keep the
// proxy busy.
import { RE2JS } from 're2js'

/** What tells whether a text matches as a whole; undefined if the expression is none. */
export function patternOf(expression: string): ((text: string) => boolean) | undefined {
  try {
    const pattern = RE2JS.compile(expression)
    return (text) => pattern.matches(text)
  } catch {
    // What it throws says only what the caller tells people: that this is no expression.
    return undefined
  }
}

export const isPattern = (expression: string): boolean => patternOf(expression) !== undefined

/** What every text begins with that an expression may mean, even one of a dialect that RE2 does not know. */
export function beginningOf(expression: string): string {
  if (expression.includes('|')) return ''
  const [, plain = '', next = ''] = /^\^?([\w/-]*)(.?)/.exec(expression) ?? []
  return /[?*{]/.test(next) ? plain.slice(0, -1) : plain
}
