// The command: every verb with its arguments, its help and an example, in one table that commander reads.
// Verbs live in verbs/, by subject; what only one of them needs and is slow to load it loads when it runs.
import { Command, CommanderError, Option } from 'commander'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { ShoalError } from '../base/errors.ts'
import { flagOf } from '../config/read.ts'
import { ownVersion } from '../platform/files/version.ts'
import { commandPartOf } from '../platform/linked-program.ts'
import { keepCompiledCode } from '../platform/linked/kept-code.ts'
import { flagUnsupported } from './errors.ts'
import { otherWaysBack, waysBackAfter } from './going-back.ts'
import { namingOnce } from './remote/naming.ts'
import type { CliContext, CommonFlags, Flag, GivenOptions, Verb, VerbGroup, VerbHeading } from './verb.ts'
import { daemonVerb } from './verbs/run-daemon.ts'

/** Default folder of `shoal up`. */
export function defaultHome(environment: { readonly [name: string]: string | undefined }): string {
  if (environment['SHOAL_HOME'] !== undefined && environment['SHOAL_HOME'] !== '') return environment['SHOAL_HOME']
  if (process.getuid?.() === 0) return '/var/opt/shoal'
  return join(environment['XDG_DATA_HOME'] ?? join(environment['HOME'] ?? '/tmp', '.local/share'), 'shoal')
}

/** Adds the flags. Answers their values, which fill while the command line is parsed. */
function addFlags(command: Command, flags: readonly Flag[]): CommonFlags {
  const given: { [key: string]: unknown } = {}
  for (const [syntax, help, values] of flags) {
    const option = new Option(syntax, help)
    const key = option.attributeName()
    const all: string[] = []
    command.addOption(option).on(`option:${option.name()}`, (value: string) => {
      if (typeof values === 'function') values(value)
      all.push(value)
      // Commander's own value would also be true for a `--no-` flag that was not given. A list outweighs its `--no-` flag.
      if (!Array.isArray(given[key])) given[key] = values === 'repeatable' ? all : command.getOptionValue(key)
    })
  }
  return given
}

/** The same for the daemon's options. */
function addOptions(command: Command, options: CliContext['options']): GivenOptions {
  const given: { [name: string]: string } = {}
  for (const option of options.filter(({ hidden }) => hidden !== true)) {
    command.option(...flagOf(option)).on(`option:${option.name}`, (value: string) => (given[option.name] = value))
  }
  return given
}

function refuseFlag(command: Command, option: Option, reason: string): void {
  command.addOption(option.hideHelp()).on(`option:${option.name()}`, () => {
    throw flagUnsupported.make({ flag: `--${option.name()}`, reason })
  })
}

/** `docker compose` takes these before the verb. After it, `-f` can mean --follow. */
const leadingFlag = /^(-p|-f|--project-name|--file|--env-file|--context)(=|$)/

/** Makes `logs -p shop web` of `-p shop logs web`. */
function withVerbFirst(argv: readonly string[]): readonly string[] {
  const rest = [...argv]
  const flags: string[] = []
  while (leadingFlag.test(rest[0] ?? '')) {
    const flag = rest.shift() ?? ''
    flags.push(flag === '-f' ? '--file' : flag, ...rest.splice(0, flag.includes('=') ? 0 : 1))
  }
  return [...rest.slice(0, 1), ...flags, ...rest.slice(1)]
}

const seeHelp = '(see `shoal --help`)'

/** Prints the error of a command, and answers the exit status. */
function report(context: CliContext, error: unknown, command = ''): number {
  const { lines, status } = describeError(error)
  for (const line of [...lines, ...waysBackAfter(command, error)]) context.err(line)
  return status
}

const isArgument = (word: string): boolean => /^[<[]/.test(word)
const namesOf = ({ usage }: VerbHeading): readonly string[] => usage.split(' ').filter((word) => !isArgument(word))

/** Adds the verb to the list of commands. */
function addHeading(parent: Command, verb: VerbHeading): Command {
  const names = namesOf(verb)
  let command = parent
  for (const name of names) {
    const existing = command.commands.find((c) => c.name() === name)
    command = existing ?? command.command(name, verb.hidden === true && name === names.at(-1) ? { hidden: true } : {})
  }
  const description = verb.details === undefined ? verb.summary : `${verb.summary}\n\n${verb.details}`
  return command.summary(verb.summary).description(description)
}

function attach(command: Command, verb: Verb, context: CliContext, finish: (status: number) => void): void {
  const names = namesOf(verb)
  for (const argument of verb.usage.split(' ').filter(isArgument)) command.argument(argument)
  const flags = addFlags(command, verb.flags)
  const options = addOptions(command, verb.takesOptions === true ? context.options : [])
  if (verb.examples.length > 0) command.addHelpText('after', `\nExamples:\n${verb.examples.map((example) => `  ${example}`).join('\n')}`)
  const waysBack = otherWaysBack(names.join(' ')).join('\n')
  if (waysBack !== '') command.addHelpText('after', `\n${waysBack}`).showHelpAfterError(`${seeHelp}\n${waysBack}`)
  if (verb.takesCommand === true) command.passThroughOptions()
  for (const [flag, reason] of verb.refusedFlags ?? []) refuseFlag(command, new Option(flag), reason)
  command.action(async () => {
    const home = flags.home ?? context.home
    try {
      finish(await verb.run(namingOnce({ ...context, home }, verb, flags), command.args, flags, options))
    } catch (error) {
      finish(report(context, error, names.join(' ')))
    }
  })
}

/** Prints an error as people read it: what is wrong, then what to do. */
export function describeError(error: unknown): { readonly lines: readonly string[]; readonly status: number } {
  if (error instanceof ShoalError) return { lines: [`shoal: ${error.message}`, `  ${error.remedy} (${error.code})`], status: error.exitStatus }
  if (error instanceof Error) return { lines: [`shoal: ${error.message}`, error.stack ?? ''], status: 70 }
  return { lines: [`shoal: ${String(error)}`], status: 70 }
}

/** The verb, so that it selects its cluster first if it takes a kubeconfig. */
function selecting(verb: Verb): Verb {
  if (!verb.flags.some(([syntax]) => syntax.startsWith('--kubeconfig '))) return verb
  const run: Verb['run'] = async (context, args, flags, options) => {
    if (verb.isOffline?.(args, flags) === true) return verb.run(context, args, flags, options)
    const { selectCluster } = await import('./remote/selection.ts')
    return verb.run(context, args, await selectCluster(context, verb, flags), options)
  }
  return { ...verb, run }
}

/** The verbs that this command line can mean. Loading all of them takes longer than most commands do. */
async function verbsFor(argv: readonly string[]): Promise<readonly VerbGroup<Verb | VerbHeading>[]> {
  const only = (...verbs: readonly Verb[]): readonly VerbGroup[] => [{ title: 'Commands', verbs }]
  if (argv[0] === daemonVerb.usage) return only(daemonVerb)
  const part = commandPartOf(argv)
  if (part === 'deploy') return only((await import('./verbs/deploy.ts')).deployVerb)
  if (part === 'services') return only(...(await import('./verbs/services/verbs.ts')).serviceVerbs)
  if (part === 'help') return (await import('./verbs/help/outline.ts')).outline
  if (part === 'version') return []
  return (await import('./verbs/registry.ts')).verbGroups
}

/** Runs the command line; answers the exit status. */
export async function runCli(argv: readonly string[], context: CliContext): Promise<number> {
  let status = 0
  const program = new Command('shoal')
  program.description('Kubernetes without masters: every node runs the same daemon.')
  program.enablePositionalOptions().exitOverride().showHelpAfterError(seeHelp)
  program.configureOutput({ writeOut: (text) => context.out(text.trimEnd()), writeErr: (text) => context.err(text.trimEnd()), ...(context.columns === undefined ? {} : { getOutHelpWidth: () => context.columns ?? 0 }) })
  program.version(`shoal ${ownVersion}`, '-V, --version', 'print the version')
  for (const { title, verbs, parents = {} } of await verbsFor(argv)) {
    program.commandsGroup(`${title}:`)
    for (const verb of verbs) {
      const command = addHeading(program, verb)
      if ('run' in verb) attach(command, selecting(verb), context, (s) => (status = s))
    }
    for (const [word, summary] of Object.entries(parents)) program.commands.find((command) => command.name() === word)?.description(summary)
  }
  program.helpCommand(true)
  // With their arguments the names would leave no room for the summaries.
  program.configureHelp({ subcommandTerm: (command) => command.name() })
  try {
    await program.parseAsync(isDeepStrictEqual(argv, []) ? ['--help'] : withVerbFirst(argv), { from: 'user' })
    return status
  } catch (error) {
    if (!(error instanceof CommanderError)) return report(context, error)
    // Commander ends the help and the version by an error too.
    if (['help', 'version'].includes(commandPartOf(argv) ?? '')) keepCompiledCode()
    return error.exitCode === 0 ? 0 : 2
  }
}
