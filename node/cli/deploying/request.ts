// What the command line asks of a deployment: which project, and what it adds to it. Reads the project's files, and
// nothing else.
import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import { imageProject, readProject } from '../../deploy/compose/project.ts'
import type { Project } from '../../deploy/compose/types.ts'
import type { ConvertOptions } from '../../deploy/convert/types.ts'
import { badArgument } from '../errors.ts'
import { type CliContext, givenFlags, integerFlag } from '../verb.ts'
import type { DeployFlags } from './flags.ts'

type Environment = CliContext['environment']

const callerPrefix = 'SHOAL_CALLER_'

/**
 * The variables as the user's shell had them: the launcher sets some for Node, and keeps what they were under other
 * names.
 */
export function callersEnvironment(environment: Environment): Environment {
  const entries = Object.entries(environment)
  const kept = entries
    .filter(([name]) => name.startsWith(callerPrefix))
    .map(([name, value]) => [name.slice(callerPrefix.length), value] as const)
  const untouched = entries.filter(([name]) => !name.startsWith(callerPrefix) && !kept.some(([own]) => own === name))
  return Object.fromEntries([...untouched, ...kept.filter(([, value]) => value !== '')])
}

/** No image's name begins with a dot or a slash, so such an argument is the project's folder. */
export const isPath = (argument: string): boolean => /^[./]|\.ya?ml$/.test(argument)

function folderOf(argument: string | undefined): string {
  const folder = resolve(argument ?? '.')
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() === true) return folder
  throw badArgument.make({
    argument: argument ?? folder,
    expected: 'an image or a folder; use -f for a compose file',
  })
}

/** Of the image or folder in `argument`, else of the folder in which the command runs. */
export function requestedProject(environment: Environment, argument: string | undefined, flags: DeployFlags): Project {
  const name = flags.projectName
  if (argument === undefined || isPath(argument)) {
    return readProject({
      folder: folderOf(argument),
      environment,
      name,
      files: flags.file,
      envFiles: flags.envFile,
      profiles: flags.profile,
    })
  }
  const [misplaced] = givenFlags(flags, ['file', 'envFile', 'profile'])
  if (misplaced === undefined) return imageProject(argument, name)
  throw badArgument.make({
    argument: misplaced,
    expected: 'a compose project; use -e to set variables for an image',
  })
}

/** The name and value that one `--env` gives. */
export function variableOf(given: string, environment: Environment): readonly [string, string] {
  const equals = given.indexOf('=')
  if (equals > 0) return [given.slice(0, equals), given.slice(equals + 1)]
  const value = equals < 0 && Object.hasOwn(environment, given) ? environment[given] : undefined
  if (value === undefined)
    throw badArgument.make({
      argument: `--env ${given}`,
      expected: 'NAME=VALUE, or the name of a variable that is set',
    })
  return [given, value]
}

/** `--host`, `--port` and `--env`. */
export function requestedOptions(environment: Environment, flags: DeployFlags): ConvertOptions {
  return {
    hosts: flags.host || undefined,
    port: flags.port === undefined ? undefined : integerFlag(flags, 'port', 0, 1, 65_535),
    environment: Object.fromEntries((flags.env ?? []).map((given) => variableOf(given, environment))),
  }
}
