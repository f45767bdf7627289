// Paths and patterns of a saved folder as `restic backup` takes and reports them. Pure.
import { basename, dirname } from 'node:path'
import { stringIn } from '../../objects/access.ts'
import { literalPattern } from '../../objects/volumes/exclusions.ts'
import { jsonIn } from '../model/stored.ts'

/** Restic would also give a meaning to `**` and brackets. */
const inResticSyntax = (pattern: string): string =>
  pattern.replace(/\*+|\\.?|\[/gsu, (token) => {
    if (token.startsWith('*')) return '*'
    return token.length === 1 ? `\\${token}` : token
  })

/** Restic matches absolute paths, so each pattern is tied to the folder: it must not match a directory above that. */
export function excludeOptions(folder: string, patterns: readonly string[]): readonly string[] {
  const root = literalPattern(folder)
  return patterns.map(
    (pattern) => `--exclude=${root}${pattern.startsWith('/') ? '' : '/**/'}${inResticSyntax(pattern)}`,
  )
}

/**
 * The paths that restic has failed on, beginning with the folder's name, as Latin-1. Where a name is not known exactly,
 * the directory above it stands in.
 */
export function unreadPaths(folder: string, stderr: string): readonly string[] {
  const [above, name] = [`${dirname(folder)}/`, basename(folder)]
  const errors = stderr
    .split('\n')
    .map(jsonIn)
    .filter((line) => stringIn(line, 'message_type') === 'error')
  return errors.map((error) => {
    const item = stringIn(error, 'item')
    const path = item.startsWith(above) ? item.slice(above.length) : item.replace(/^\//, '')
    // JSON has lost the bytes of a name that is not UTF-8.
    const known = path.replace(/\/[^/]*\uFFFD.*/s, '').replace(/\/$/, '')
    return known.startsWith(`${name}/`) ? Buffer.from(known).toString('latin1') : name
  })
}
