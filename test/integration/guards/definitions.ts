// The commands and their flags, read from the definitions that the command line itself is built from.
import { jsonFlag } from '../../../node/cli/verb.ts'
import { verbs } from '../../../node/cli/verbs/registry.ts'
import { required } from '../../../protocol/base/assert.ts'

/** A command, such as `volume move`. */
export interface Definition {
  readonly name: string
  /** Those that it cannot do without, such as `<host>`. */
  readonly arguments: readonly string[]
  /** Their long names. The shared `--json` is left out: it changes only how a result is printed. */
  readonly flags: readonly string[]
}

/** `--tail` for `-n, --tail <n>` and for `--tail=5`. */
export const flagIn = (text: string): string => /--[\w-]+/.exec(text)?.[0] ?? text

/** All commands, including hidden ones. */
export const commands: readonly Definition[] = verbs.map(({ usage, flags }) => ({
  name: usage.replace(/ [<[].*/, ''),
  arguments: usage.match(/<.*?>/g) ?? [],
  flags: flags.filter((flag) => flag !== jsonFlag).map(([syntax]) => flagIn(syntax)),
}))

/** The command of this name, which must exist. */
export const commandNamed = (name: string): Definition =>
  required(
    commands.find((command) => command.name === name),
    `a command named ${name}`,
  )
