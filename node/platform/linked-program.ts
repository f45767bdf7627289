// The program in few large files in place of 1,800: what `shoal up`, `shoal install` and `./shoal prepare` link of the
// sources and packages, since loading a thousand modules costs a daemon more than anything that it does then
// (node/cli/installing/linking.ts links them). Here is where it lies, and whether it still is what the sources say: if
// one of them has changed, nobody runs it.
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { ifMissing } from './failures.ts'

/** What `current.json` says. */
export interface LinkedProgram {
  /** Folder of the files, beside `current.json`. */
  readonly folder: string
  /** What they were made of, by path from the project's top, each with its size and the second of its last change. */
  readonly inputs: { readonly [path: string]: string }
}

/** Where linked programs are kept, from the project's top. */
export const linkedFolder = '.cache/program'

/** Stands for the packages: npm writes it anew whenever it has changed one. */
export const installedPackages = 'node_modules/.package-lock.json'

/**
 * Tells one state of a file from another; 'missing' when there is none. Archives keep times by the second. Whoever
 * links a program waits until its sources are older than that, so that no later change has the same time.
 */
export function stateOf(project: string, path: string): string {
  const stat = statSync(join(project, path), { throwIfNoEntry: false })
  return stat === undefined ? 'missing' : `${stat.size} ${Math.floor(stat.mtimeMs / 1000)}`
}

/** The linked program of a project; undefined when there is none, or when a source or a package has changed since. */
export function linkedProgram(project: string): LinkedProgram | undefined {
  let program: LinkedProgram
  try {
    program = JSON.parse(readFileSync(join(project, linkedFolder, 'current.json'), 'utf8'))
  } catch (error) {
    // A power cut may have left the file empty.
    return error instanceof SyntaxError ? undefined : ifMissing(undefined)(error)
  }
  for (const path in program.inputs) if (program.inputs[path] !== stateOf(project, path)) return undefined
  return program
}

/**
 * The address at which the linked program begins, if it is there and not out of date: a daemon and `shoal deploy` are
 * other files than the rest of the command.
 */
export function linkedStart(project: string, isDaemon: boolean, isDeploy = false): string | undefined {
  const program = linkedProgram(project)
  const command = isDeploy ? 'deploy.cjs' : 'start.js'
  return program === undefined
    ? undefined
    : pathToFileURL(join(project, linkedFolder, program.folder, isDaemon ? 'daemon.cjs' : command)).href
}
