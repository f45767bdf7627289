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
  readonly runDaemon: (flags: { readonly [name: string]: string | boolean | undefined }, first: FirstStep, started: () => void) => Promise<number>
}

/** What a daemon does when its data directory is fresh. */
export type FirstStep = { readonly kind: 'wait' } | { readonly kind: 'init' } | { readonly kind: 'join'; readonly invitation: string }

/** A flag's values as commander parsed them. */
export type Flags = { readonly [name: string]: string | boolean | undefined }

/** Every value of the flags that were given, in their order, for those that may be repeated. `Flags` has the last one. */
export type FlagLists = { readonly [name: string]: readonly string[] | undefined }

/** One verb: how it is called, what it says of itself, and what it does. */
export interface Verb {
  /** As in `token create <name>`: words, then arguments. */
  readonly usage: string
  readonly summary: string
  readonly flags: readonly (readonly [flag: string, help: string])[]
  /** It changes a cluster, unless with --dry-run, and so names that cluster when it connects. */
  readonly changes?: boolean | ((flags: Flags) => boolean)
  /** Takes the daemon's options as flags, too. */
  readonly takesOptions?: boolean
  readonly examples: readonly string[]
  /** Not shown in the help. */
  readonly hidden?: boolean
  /** Flags that are not declared here are passed on as they are. */
  readonly passThrough?: boolean
  /** Its flags end at the first argument: what follows is a command with flags of its own. */
  readonly takesCommand?: boolean
  /** Flags that people know from another program and that cannot be honoured. They are not shown in the help. */
  readonly refusedFlags?: readonly (readonly [flag: string, reason: string])[]
  /** Answers the exit status. */
  readonly run: (context: CliContext, args: readonly string[], flags: Flags, lists?: FlagLists) => Promise<number>
}

/** Verbs under one heading of `shoal --help`. */
export interface VerbGroup {
  readonly title: string
  readonly verbs: readonly Verb[]
}

/** Whole seconds from a flag that has a number of seconds or a duration such as `1h30m`, within bounds. */
export function secondsFlag(flags: Flags, name: string, fallback: number, least: number, most: number): number {
  if (flags[name] === undefined) return fallback
  const text = String(flags[name])
  const seconds = (secondsOrDurationMs(text) ?? Number.NaN) / 1_000
  if (Number.isInteger(seconds) && seconds >= least && seconds <= most) return seconds
  throw badArgument.make({
    argument: `--${name} ${text}`,
    expected: `from ${least} to ${most} whole seconds, as a number or as a duration such as 1h30m`,
  })
}

/** A whole number from a flag, within bounds. */
export function integerFlag(flags: Flags, name: string, fallback: number, least: number, most: number): number {
  const raw = flags[name]
  if (raw === undefined) return fallback
  const value = Number(raw)
  if (!Number.isInteger(value) || value < least || value > most) throw badArgument.make({ argument: `--${name} ${String(raw)}`, expected: `a whole number from ${least} to ${most}` })
  return value
}
