// Programs of conda-forge for tests that run against the real other side. The runner installs them ahead, where it has
// a network.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'

/** The path of a program of the packages that test/conda-programs.sh lists, or of one that it installs `apart`. */
export function condaProgram(name: string, ...apart: readonly string[]): string {
  const folder = execFileSync(join(import.meta.dirname, '../conda-programs.sh'), apart, { encoding: 'utf8' })
  return join(folder.trim(), name)
}
