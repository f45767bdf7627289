// Files of variables, as `fileKeyRef` reads them: lines of `NAME='value'`, which mean the same to a shell. Nothing in
// the quotes is special, and a value may go over several lines. Pure. Source: Kubernetes documentation, Define
// Environment Variable Values Using An Init Container; KEP-3721.
import { containerConfigFailed } from '../errors.ts'

const nothing = /[ \t]*(?:#[^\n]*)?(?:\n|$)/y
/** A value in quotes, or a blank for an empty one; then at most a comment. */
const assignment = /[ \t]*([^=\s](?:[^=\n]*[^=\s])?)=(?:'([^']*)'|(?=[ \t]))(?:[ \t]+(?:#[^\n]*)?)?(?:\n|$)/y

/** What is wrong with the text that begins here. It never repeats the text, which may be a secret. */
function mistakeIn(rest: string): string {
  const [line = ''] = rest.split('\n', 1)
  const equals = line.indexOf('=')
  if (line.includes('\0')) return 'it is not text in UTF-8'
  if (equals < 0) return "missing '='"
  const name = line.slice(0, equals)
  if (name.trim() === '') return 'empty variable name'
  if (name !== name.trimEnd()) return "whitespace before '=' is not allowed"
  if (line[equals + 1] !== "'") return 'value must be enclosed in single quotes'
  return rest.includes("'", equals + 2) ? 'unexpected content after closing quote' : 'unclosed single quote'
}

/**
 * The first value of `key`; undefined if the file has none. Throws containerConfigFailed for a wrong line before it.
 */
export function valueInEnvFile(saved: string, key: string, path: string): string | undefined {
  const text = saved.replace(/^\uFEFF/, '').replaceAll('\r\n', '\n')
  const matchAt = (pattern: RegExp, at: number): RegExpExecArray | null => {
    pattern.lastIndex = at
    return pattern.exec(text)
  }
  for (let at = 0; at < text.length;) {
    const found = matchAt(nothing, at) ?? matchAt(assignment, at)
    if (found === null) {
      const line = text.slice(0, at).split('\n').length
      throw containerConfigFailed.make({
        reason: `invalid environment variable format at line ${line} of "${path}": ${mistakeIn(text.slice(at))}`,
      })
    }
    if (found[1] === key) return found[2] ?? ''
    at += found[0].length
  }
  return undefined
}
