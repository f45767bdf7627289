// Searches what a machine has on its disk for words that should be there, or should not.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** The machine runs during the search, and may delete a file or folder that was just listed. */
function unlessDeleted<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined
    throw error
  }
}

/** The files under a directory in which these bytes are. The directory itself must exist. */
export function filesWith(word: string, directory: string): readonly string[] {
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name)
    if (entry.isDirectory()) return unlessDeleted(() => filesWith(word, path)) ?? []
    const content = entry.isFile() ? unlessDeleted(() => readFileSync(path)) : undefined
    return content?.includes(word) === true ? [path] : []
  })
}
