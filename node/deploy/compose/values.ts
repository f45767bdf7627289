// The small languages inside values: durations, sizes, and commands that are written as one string. Pure.
import { durationMs } from '../../base/durations.ts'

/** `1m30s` in seconds; undefined if it is no duration. */
export function parseDuration(text: string): number | undefined {
  const ms = durationMs(text)
  return ms === undefined ? undefined : ms / 1_000
}

/** `512m` or `1.5GB` in bytes, by powers of 1024; undefined if it is no size. */
export function parseSize(text: string): number | undefined {
  const [, amount, unit] = /^(\d+(?:\.\d+)?) ?(?:([kmgtp])i?)?b?$/i.exec(text) ?? []
  if (amount === undefined) return undefined
  const power = unit === undefined ? 0 : 'kmgtp'.indexOf(unit.toLowerCase()) + 1
  const bytes = Math.floor(Number(amount) * 1024 ** power)
  return Number.isSafeInteger(bytes) ? bytes : undefined
}

/** A command as its words. */
export interface Words {
  readonly words: readonly string[]
  /** The operator of a shell, such as `&`, at which the command ends. Docker Compose drops what follows it. */
  readonly endedBy: string | undefined
}

/** Quoted text, an escaped character, a substitution that stays as it is, or plain text. */
const wordPart = /'([^']*)'|"((?:\\.|[^\\"])*)"|(\\.)|(\$\([^)]*\)|`[^`]*`|[^ \t\r\n'"\\;&|<>()`$]+|\$)/sy

const unescaped = (pair: string): string => ({ '\\n': '\n', '\\t': '\t' })[pair] ?? pair.slice(1)

/**
 * Splits a command as Docker Compose does: quotes and backslashes count, and nothing is expanded. Undefined if a quote
 * is not closed.
 */
export function splitWords(text: string): Words | undefined {
  const words: string[] = []
  let word: string | undefined
  let at = 0
  while (at < text.length) {
    wordPart.lastIndex = at
    const [whole, single, double, escaped, plain] = wordPart.exec(text) ?? []
    if (whole !== undefined) {
      word = (word ?? '') + (single ?? (double ?? escaped)?.replaceAll(/\\./gs, unescaped) ?? plain)
      at += whole.length
      continue
    }
    const character = text.charAt(at++)
    const isRedirected = character === '>' && /^\d/.test(word ?? '')
    if (word !== undefined && !isRedirected) words.push(word)
    word = undefined
    if (';&|<>'.includes(character)) return { words, endedBy: character }
    if (!' \t\r\n'.includes(character)) return undefined
  }
  return { words: word === undefined ? words : [...words, word], endedBy: undefined }
}
