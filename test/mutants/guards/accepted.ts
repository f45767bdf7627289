// Reads the survivors that are accepted, from accepted/AREA.txt:
//
//     node/copies/rounds/round.ts
//       # The reason, which holds for the lines below it.
//       run: ready.length > 0 -> true
//       nameOfAFunction: *
//
// An entry is what a run prints behind the file and line of a survivor.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** The ids in such a text. Throws if one has no reason. */
export function parseAccepted(text: string): readonly string[] {
  const ids: string[] = []
  let file = ''
  let hasReason = false
  for (const line of text.split(/\r?\n/).filter((one) => one.trim() !== '')) {
    if (!line.startsWith(' ')) [file, hasReason] = [line, false]
    else if (/^ +# \S/.test(line)) hasReason = true
    else if (hasReason) ids.push(`${file} ${line.trim()}`)
    else throw new Error(`${file} ${line.trim()} is accepted without a reason`)
  }
  return ids
}

/** The accepted survivors of an area. */
export function acceptedIn(area: string): readonly string[] {
  const path = join(import.meta.dirname, 'accepted', `${area}.txt`)
  return existsSync(path) ? parseAccepted(readFileSync(path, 'utf8')) : []
}

/** Whether an entry stands for this mutant. `FUNCTION: *` stands for all in that function. */
export const accepts = (entry: string, id: string): boolean =>
  entry.endsWith(': *') ? id.startsWith(entry.slice(0, -1)) : id === entry
