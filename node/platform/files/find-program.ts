// Finds a program on the PATH without starting it.
import { existsSync, statSync } from 'node:fs'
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
