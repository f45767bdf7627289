// Searches what a machine has on its disk for words that should be there, or should not.
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** The files under a directory in which these bytes are. */
export function filesWith(word: string, directory: string): readonly string[] {
  const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((name) => join(directory, name))
  return paths.filter((path) => statSync(path).isFile() && readFileSync(path).includes(word))
}
