// Reads and checks the command line of `shoal run`.
import { readText } from '../../deploy/compose/disk.ts'
import { parseEnvFile } from '../../deploy/compose/dotenv.ts'
import { splitWords } from '../../deploy/compose/values.ts'
import type { SecurityContext } from '../../objects/generated/core-v1.ts'
import { callersEnvironment } from '../deploying/request.ts'
import { badArgument } from '../errors.ts'
import type { CliContext } from '../verb.ts'
import { commandIn, givenVariables } from './commands.ts'
import type { RunFlags } from './flags.ts'

const pullPolicies = new Map([
  ['always', 'Always'],
  ['missing', 'IfNotPresent'],
  ['never', 'Never'],
  ['policy', undefined],
])

/** What the user wants to run. */
export interface RunRequest {
  readonly service: string
  readonly command: readonly string[]
  /** Empty: the command runs without the image's entrypoint. */
  readonly entrypoint: readonly string[] | undefined
  readonly variables: ReadonlyMap<string, string>
  readonly annotations: Readonly<Record<string, string>>
  readonly security: SecurityContext
  /** A user whose number only the image knows. The container starts as root. */
  readonly userName: string | undefined
  readonly imagePullPolicy: string | undefined
}

function variablesIn(context: CliContext, file: string): ReadonlyMap<string, string> {
  const text = readText(file, file)
  if (text === undefined)
    throw badArgument.make({ argument: `--env-from-file ${file}`, expected: 'a file that exists' })
  const environment = new Map(Object.entries(callersEnvironment(context.environment)))
  const onUnset = (name: string, line: number): void => context.err(`warning: ${file}:${line}: ${name} is not set`)
  return parseEnvFile({ file, text, lookUp: (name) => environment.get(name), onUnset })
}

function entrypointOf(text: string | undefined, command: readonly string[]): readonly string[] | undefined {
  if (text === undefined) return undefined
  const split = splitWords(text)
  if (split !== undefined && split.endedBy === undefined && split.words.length + command.length > 0) return split.words
  throw badArgument.make({
    argument: `--entrypoint ${text}`,
    expected: 'a program with its arguments, or "" and a command',
  })
}

function securityOf(flags: RunFlags): Pick<RunRequest, 'security' | 'userName'> {
  const [add, drop] = [flags.capAdd, flags.capDrop].map((names) =>
    names?.map((name) => name.toUpperCase().replace(/^CAP_/, '')),
  )
  const capabilities = { add, drop }
  const user = flags.user
  if (user === undefined) return { security: { capabilities }, userName: undefined }
  const [, uid, gid] = /^(\d+)(?::(\d+))?$/.exec(user.replaceAll(/\broot\b/g, '0')) ?? []
  const security = {
    capabilities,
    runAsUser: Number(uid ?? 0),
    runAsGroup: gid === undefined ? undefined : Number(gid),
  }
  return { security, userName: uid === undefined ? user : undefined }
}

/** Throws SHOAL_BAD_ARGUMENT and SHOAL_FLAG_UNSUPPORTED. */
export function runRequest(
  context: CliContext,
  [service, ...words]: readonly [string, ...string[]],
  flags: RunFlags,
): RunRequest {
  const pull = flags.pull ?? 'policy'
  if (!pullPolicies.has(pull))
    throw badArgument.make({ argument: `--pull ${pull}`, expected: 'always, missing or never' })
  const command = commandIn(words)
  const fromFiles = (flags.envFromFile ?? []).flatMap((file) => [...variablesIn(context, file)])
  const labels = (flags.label ?? []).map((label) => label.split('='))
  return {
    service,
    command,
    entrypoint: entrypointOf(flags.entrypoint, command),
    variables: new Map([...fromFiles, ...givenVariables(context, flags)]),
    annotations: Object.fromEntries(labels.map(([key = '', ...value]) => [key, value.join('=')])),
    imagePullPolicy: pullPolicies.get(pull),
    ...securityOf(flags),
  }
}
