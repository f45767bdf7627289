// What a verb of the command is: its call, its help, and the function that does it. Verbs live in verbs/, by subject, and
// have a line each in verbs/registry.ts.
import { secondsOrDurationMs } from '../base/durations.ts'
import type { OptionSpec } from '../base/options.ts'
import { badArgument } from './errors.ts'

/** What a verb may use of the process it runs in. */
export interface CliContext {
  readonly out: (line: string) => void
  readonly err: (line: string) => void
  /** Whether a person watches `err`, and not a script. */
  readonly isWatched?: boolean
  /** Tells the user which cluster is about to be changed. */
  readonly nameCluster?: (description: string) => void
  /** Width of help texts; that of the terminal when absent. */
  readonly columns?: number
  /** Folder of `shoal up`. */
  readonly home: string
  /** The Node binary and the script that run this command. */
  readonly node: string
  readonly main: string
  readonly environment: { readonly [name: string]: string | undefined }
  /** The options of a daemon, as its zones declare them. */
  readonly options: readonly OptionSpec[]
  /** Runs a daemon in this process until it is stopped; calls `started` once it runs. Handed in, since the command does not reach into the daemon. */
  readonly runDaemon: (options: GivenOptions, first: FirstStep, started: () => void) => Promise<number>
}

/** What a daemon does when its data directory is fresh. */
export type FirstStep = { readonly kind: 'wait' } | { readonly kind: 'init' } | { readonly kind: 'join'; readonly invitation: string }

/** The daemon's options that were given as flags, by the names of the options. */
export type GivenOptions = { readonly [name: string]: string | undefined }

/** A flag in commander's syntax, and its help. A repeatable flag keeps all of its values; a function checks each value. */
export type Flag = readonly [syntax: string, help: string, values?: 'repeatable' | ((value: string) => void)]

type CamelCase<Name extends string> = Name extends `${infer Head}-${infer Rest}` ? `${Head}${Capitalize<CamelCase<Rest>>}` : Name

/** The key under which commander stores a flag: `dryRun` for `--dry-run`, `open` for `--no-open`. */
type KeyOf<Syntax extends string> =
  Syntax extends `${infer Names} ${'<' | '['}${string}` ? KeyOf<Names>
  : Syntax extends `${string}--no-${infer Name}` ? CamelCase<Name>
  : Syntax extends `${string}--${infer Name}` ? CamelCase<Name>
  : Syntax extends `-${infer Letter}` ? Letter
  : never

type ValueOf<Declared extends Flag> =
  Declared extends readonly [string, string, 'repeatable'] ? readonly string[]
  : Declared[0] extends `${string}>` ? string
  : Declared[0] extends `${string}]` ? string | true
  : Declared[0] extends `${string}--no-${string}` ? false
  : true

/** The values of these flags. A flag that was not given is undefined, and one that begins with `--no-` gives false. */
export type Flags<Declared extends readonly Flag[]> = {
  readonly [One in Declared[number] as KeyOf<One[0]>]?: ValueOf<One> | undefined
}

/** The arguments of a usage such as `volume backup <claim> [target]`. */
export type Args<Usage extends string> =
  Usage extends `${infer Word} ${infer Rest}` ? readonly [...Args<Word>, ...Args<Rest>]
  : Usage extends `<${string}...>` ? readonly [string, ...string[]]
  : Usage extends `[${string}...]` ? readonly string[]
  : Usage extends `<${string}>` ? readonly [string]
  : Usage extends `[${string}]` ? readonly [string?]
  : readonly []

/** What a verb does. Answers the exit status. */
export type Action<Arguments, Values> = (context: CliContext, args: Arguments, flags: Values, options: GivenOptions) => Promise<number>

/** Of verbs that can print for scripts. */
export const jsonFlag = ['--json', 'print JSON'] as const
/** Its value. */
export type JsonFlag = Flags<[typeof jsonFlag]>

/** The flags that mean the same to every verb that has them. */
export type CommonFlags = Flags<[['--home <folder>', string], ['--dry-run', string], ['--yes', string]]>

/** One verb: how it is called, what it says of itself, and what it does. */
export interface Verb<Arguments = readonly string[], Values = object> {
  /** As in `token create <name>`: words, then arguments. */
  readonly usage: string
  readonly summary: string
  /** Sentences that follow the summary in its own help, but not in the list of commands. */
  readonly details?: string
  readonly flags: readonly Flag[]
  /** It changes a cluster, unless with --dry-run, and so names that cluster when it connects. */
  readonly changes?: boolean | ((flags: Values) => boolean)
  /** It deletes something, so it asks which of two clusters is meant. Verbs with `yesFlag` or --peer do so anyway. */
  readonly destroys?: boolean
  /** It deletes data, and no script of 0.3.0 has a target to keep. So a script must say which of two it means. */
  readonly neverGuesses?: true
  /** Whether this run uses no cluster, so that none is selected. */
  readonly isOffline?: (args: Arguments, flags: Values) => boolean
  /** Takes the daemon's options as flags, too. */
  readonly takesOptions?: boolean
  readonly examples: readonly string[]
  /** Not shown in the help. */
  readonly hidden?: boolean
  /** Its flags end at the first argument: what follows is a command with flags of its own. */
  readonly takesCommand?: boolean
  /** Flags that people know from another program and that cannot be honoured. They are not shown in the help. */
  readonly refusedFlags?: readonly (readonly [flag: string, reason: string])[]
  readonly run: Action<Arguments, Values>
}

/** Declares a verb. The types of its arguments and flags follow from `usage` and `flags`. */
export function defineVerb<const Usage extends string, const Declared extends readonly Flag[]>(
  verb: { readonly usage: Usage; readonly flags: Declared } & Verb<NoInfer<Args<Usage>>, NoInfer<Flags<Declared>>>,
): Verb
/** The verb's own types end here: commander parses a command line by the same `usage` and `flags`. */
export function defineVerb(verb: Verb<never, never>): Verb<never, never> {
  return verb
}

/** A flag as it is typed: `--dry-run` for the key `dryRun`. */
export const flagName = (key: string): string => `--${key.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`

/** Which of these flags were given, as they were typed. */
export function givenFlags<Values>(flags: Values, keys: readonly (keyof Values & string)[]): readonly string[] {
  return keys.filter((key) => flags[key] !== undefined).map((key) => flagName(flags[key] === false ? `no-${key}` : key))
}

/** What the list of commands shows of a verb. */
export type VerbHeading = Pick<Verb, 'usage' | 'summary' | 'details' | 'hidden'>

/** Verbs under one heading of `shoal --help`. */
export interface VerbGroup<Entry = Verb> {
  readonly title: string
  readonly verbs: readonly Entry[]
  /** The summaries of first words that only lead to other verbs, such as `volume`. */
  readonly parents?: { readonly [word: string]: string }
}

/** Whole seconds from a flag that has a number of seconds or a duration such as `1h30m`, within bounds. */
export function secondsFlag<Values>(flags: Values, name: keyof Values & string, fallback: number, least: number, most: number): number {
  if (flags[name] === undefined) return fallback
  const text = String(flags[name])
  const seconds = (secondsOrDurationMs(text) ?? Number.NaN) / 1_000
  if (Number.isInteger(seconds) && seconds >= least && seconds <= most) return seconds
  throw badArgument.make({
    argument: `${flagName(name)} ${text}`,
    expected: `from ${least} to ${most} whole seconds, as a number or as a duration such as 1h30m`,
  })
}

/** A whole number from a flag, within bounds. */
export function integerFlag<Values>(flags: Values, name: keyof Values & string, fallback: number, least: number, most: number): number {
  const raw = flags[name]
  if (raw === undefined) return fallback
  const value = Number(raw)
  if (!Number.isInteger(value) || value < least || value > most) throw badArgument.make({ argument: `${flagName(name)} ${String(raw)}`, expected: `a whole number from ${least} to ${most}` })
  return value
}
