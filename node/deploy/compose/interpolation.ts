// Replaces `$NAME` and `${NAME}` with its modifiers in a text (Compose Specification, "Interpolation"). Pure.
import { maxDepth, maxValueLength } from './limits.ts'

/** Where variables come from, and who hears of trouble. */
export interface Substitution {
  readonly lookUp: (name: string) => string | undefined
  /** A variable without a default is not set, and counts as empty. */
  readonly onUnset: (name: string) => void
  /** Makes the error that is thrown. */
  readonly mistake: (text: string) => Error
}

const reference = /\$(?:\$|\{|([A-Za-z_]\w*))/g
const braced = /^([A-Za-z_]\w*)(?:(:?)([-+?])(.*))?$/s

/**
 * The index of the brace that closes the one at `open`. A default may hold braces of its own; if they are not paired,
 * the last one ends it.
 */
function closingBrace(text: string, open: number): number {
  let depth = 0
  for (let at = open; at < text.length; at++) {
    if (text[at] === '{') depth++
    if (text[at] === '}' && --depth === 0) return at
  }
  return text.lastIndexOf('}')
}

function plainValue(name: string, { lookUp, onUnset }: Substitution): string {
  const value = lookUp(name)
  if (value === undefined) onUnset(name)
  return value ?? ''
}

function bracedValue(inside: string, how: Substitution, depth: number): string {
  const [, name, colon, operator, argument = ''] = braced.exec(inside) ?? []
  if (name === undefined) throw how.mistake('"${" begins no variable: write ${NAME}, or $$ for a dollar sign')
  if (operator === undefined) return plainValue(name, how)
  const value = how.lookUp(name)
  const isGiven = value !== undefined && (colon === '' || value !== '')
  if (operator === '+') return isGiven ? interpolate(argument, how, depth + 1) : ''
  if (isGiven) return value
  const otherwise = interpolate(argument, how, depth + 1)
  if (operator === '-') return otherwise
  throw how.mistake(
    `the variable ${name} needs a value, from the shell or from .env${otherwise === '' ? '' : `: ${otherwise}`}`,
  )
}

/** The text with its variables replaced. Their values are not looked at again. */
export function interpolate(text: string, how: Substitution, depth = 0): string {
  if (depth > maxDepth) throw how.mistake(`variables are nested deeper than ${maxDepth} levels`)
  let result = ''
  let done = 0
  for (const { 0: found, 1: name, index } of text.matchAll(reference)) {
    if (index < done) continue
    result += text.slice(done, index)
    done = index + found.length
    if (name !== undefined) result += plainValue(name, how)
    else if (found === '$$') result += '$'
    else {
      const close = Math.max(done, closingBrace(text, index + 1))
      result += bracedValue(text.slice(done, close), how, depth)
      done = close + 1
    }
    if (result.length > maxValueLength) throw how.mistake(`a value grows beyond ${maxValueLength} characters`)
  }
  return result + text.slice(done)
}
