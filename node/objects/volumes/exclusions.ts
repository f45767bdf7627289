// Patterns for the files of one volume or host folder that a backup leaves out. `/a/b` is a path from the root of the
// volume, and a pattern without a slash is a name at any depth. `*` and `?` match within a name, and a backslash
// escapes. A folder is left out with all that is in it. Pure.
import { segmentsOf } from './host-folders.ts'

const wildcards: { readonly [character: string]: string } = { '*': '[^/]*', '?': '[^/]' }

function expressionOf(pattern: string): string {
  return pattern.replace(/\*+|\\?./gsu, (token) => {
    const literal = token.replace(/^\\(?=.)/s, '')
    return wildcards[token.charAt(0)] ?? literal.replace(/[\\^$.*+?()[\]{}|]/, '\\$&')
  })
}

/** The pattern that matches only this path. */
export const literalPattern = (path: string): string => path.replace(/[\\*?[]/g, '\\$&')

/** Makes the test of whether a path such as `a/b`, relative to the root of the volume, is left out. */
export function excluding(patterns: readonly string[]): (path: string) => boolean {
  if (patterns.length === 0) return () => false
  const choices = patterns.map((pattern) => (pattern.startsWith('/') ? '^' : '/') + expressionOf(pattern))
  const expression = new RegExp(`(?:${choices.join('|')})(?:/|$)`, 'u')
  return (path) => expression.test(`/${path}`)
}

/** The patterns as they apply within a subfolder that is not left out itself. */
export function patternsWithin(patterns: readonly string[], folder: string): readonly string[] {
  const path = segmentsOf(folder)
  return patterns.flatMap((pattern) => {
    if (!pattern.startsWith('/')) return [pattern]
    const segments = segmentsOf(pattern)
    const [head, rest] = [segments.slice(0, path.length), segments.slice(path.length)]
    const leadsThere = rest.length > 0 && excluding([`/${head.join('/')}`])(path.join('/'))
    return leadsThere ? [`/${rest.join('/')}`] : []
  })
}
