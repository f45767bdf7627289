// The program in few large files in place of 1,800: what `shoal up`, `shoal install` and `./shoal prepare` link of the
// sources and packages, since loading a thousand modules costs a daemon more than anything that it does then
// (node/cli/installing/linking.ts links them). Here is where it lies, and whether it still is what the sources say: if
// one of them has changed, nobody runs it.
import { ifMissing } from './failures.ts'

// Every command begins here, and an `import` would load all that these export, such as Node's streams.
const { readFileSync, statSync } = process.getBuiltinModule('node:fs')
const { join } = process.getBuiltinModule('node:path')
const { pathToFileURL } = process.getBuiltinModule('node:url')

/** The parts of the command that people wait for many times a day. Each loads alone, and is linked into a script. */
export type CommandPart = 'deploy' | 'services' | 'help' | 'version'

const serviceVerbNames = ['ls', 'ps', 'logs', 'exec', 'run', 'restart', 'stop', 'start', 'scale', 'cp', 'port-forward']

/** The part that is enough for this command line; undefined if it needs all verbs. */
export function commandPartOf([first = '--help', ...rest]: readonly string[]): CommandPart | undefined {
  if (first === 'deploy') return 'deploy'
  if (serviceVerbNames.includes(first)) return 'services'
  if (rest.length > 0) return undefined
  if (['--help', '-h', 'help'].includes(first)) return 'help'
  return ['--version', '-V'].includes(first) ? 'version' : undefined
}

/** What `current.json` says. */
export interface LinkedProgram {
  /** Folder of the files, beside `current.json`. */
  readonly folder: string
  /** What they were made of, by path from the project's top, each with its size and the second of its last change. */
  readonly inputs: { readonly [path: string]: string }
  /** Those of the inputs that each part of the command was made of. 0.3.0 did not write this. */
  readonly parts?: { readonly [part: string]: readonly string[] }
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
  const stat = statSync(`${project}/${path}`, { throwIfNoEntry: false })
  return stat === undefined ? 'missing' : `${stat.size} ${Math.floor(stat.mtimeMs / 1000)}`
}

/**
 * The linked program of a project; undefined when there is none, or when a source or a package has changed since. With
 * `part` only its own sources count: looking at all of them takes as long as Node takes to start.
 */
export function linkedProgram(project: string, part?: CommandPart): LinkedProgram | undefined {
  let program: LinkedProgram
  try {
    program = JSON.parse(readFileSync(join(project, linkedFolder, 'current.json'), 'utf8'))
  } catch (error) {
    // A power cut may have left the file empty.
    return error instanceof SyntaxError ? undefined : ifMissing(undefined)(error)
  }
  const paths = part === undefined ? Object.keys(program.inputs) : program.parts?.[part]
  return paths?.every((path) => program.inputs[path] === stateOf(project, path)) === true ? program : undefined
}

/**
 * The address at which a daemon, a part of the command or the whole command begins, if it is linked and up to date.
 * `true` stands for the part `deploy`.
 */
export function linkedStart(project: string, isDaemon: boolean, wanted?: CommandPart | boolean): string | undefined {
  const part = wanted === true ? 'deploy' : wanted || undefined
  const program = linkedProgram(project, part)
  const command = part === undefined ? 'start.js' : `${part}.cjs`
  return program === undefined
    ? undefined
    : pathToFileURL(join(project, linkedFolder, program.folder, isDaemon ? 'daemon.cjs' : command)).href
}
