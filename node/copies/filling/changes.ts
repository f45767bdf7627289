// What turns a folder that holds one snapshot into one that holds another, from the output of
// `restic diff --json --metadata`. Restic before 0.17 restores only whole files and deletes nothing, so what differs is
// removed and then restored. Pure.
import { stringIn } from '../../objects/access.ts'
import { jsonIn } from '../model/stored.ts'

/** Restic compares each path with each pattern: beyond so many, restoring everything is quicker. */
const changesMost = 2000

export interface Changes {
  /** Paths of the first snapshot, none below another, so none leads through a link. */
  readonly remove: readonly string[]
  /** For `restic restore --include`, in their order. */
  readonly patterns: readonly string[]
}

/** A pattern of restic that matches only this path. */
export const escaped = (path: string): string => path.replace(/[\\*?[]/g, '\\$&')

/** The changes; undefined if the whole snapshot must be restored. */
export function changesIn(diff: string): Changes | undefined {
  const lines = diff
    .split('\n')
    .filter((line) => line !== '')
    .map(jsonIn)
  // The last line shows that none is missing.
  if (stringIn(lines.at(-1), 'message_type') !== 'statistics') return undefined
  const remove: string[] = []
  const patterns: string[] = []
  let whole: string | undefined
  for (const line of lines.slice(0, -1)) {
    const [listed, modifier] = [stringIn(line, 'path'), stringIn(line, 'modifier')]
    // JSON has lost the bytes of a name that is not UTF-8.
    if (listed.includes('\uFFFD') || !isPlain(listed)) return undefined
    // A folder is followed by what is in it.
    if (whole !== undefined && listed.startsWith(`${whole}/`)) continue
    const path = listed.replace(/\/$/, '')
    if (path !== listed && modifier === 'U') {
      // Its owner, mode and times, without all that is in it.
      patterns.push(escaped(path), `!${escaped(path)}/*`)
      continue
    }
    whole = path
    if (modifier !== '+') remove.push(path)
    if (modifier !== '-') patterns.push(escaped(path))
  }
  return remove.length + patterns.length > changesMost ? undefined : { remove, patterns }
}

/** A guest writes the snapshots of its volumes, with any names in them. */
function isPlain(path: string): boolean {
  const [first, ...names] = path.replace(/\/$/, '').split('/')
  return (
    first === '' && names.length > 0 && names.every((name) => !['', '.', '..'].includes(name) && !name.includes('\0'))
  )
}
