// Finds a program on the PATH without starting it.
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { delimiter, join } from 'node:path'

/** A program's file. */
export interface FoundProgram {
  readonly path: string
  /** Changes when the file is replaced. */
  readonly identity: string
}

/** The first program that has one of these names. */
export function findProgram(names: readonly string[]): FoundProgram | undefined {
  const folders = process.env['PATH']?.split(delimiter) ?? []
  const path = names.flatMap((name) => folders.map((folder) => join(folder, name))).find((file) => existsSync(file))
  if (path === undefined) return undefined
  const { ino, ctimeMs } = statSync(path)
  return { path, identity: `${path} ${ino} ${ctimeMs}` }
}

const namesIn = (folder: string, start: string): readonly string[] =>
  existsSync(folder) ? readdirSync(folder).filter((name) => name.startsWith(start)) : []

/** The name `DISTRIBUTION-VERSION.dist-info`. apt, pip and pipx all keep that folder under the program's prefix. */
export function findPythonMetadata({ path }: FoundProgram, distribution: string): string | undefined {
  const lib = join(realpathSync(path), '../../lib')
  return namesIn(lib, 'python3')
    .flatMap((python) => [join(lib, python, 'site-packages'), join(lib, python, 'dist-packages')])
    .flatMap((folder) => namesIn(folder, `${distribution}-`))[0]
}
