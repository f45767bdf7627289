// What `shoal exec` and `shoal run` share: the command, its variables, its user and its streams.
import { callersEnvironment, variableOf } from '../deploying/request.ts'
import { badArgument } from '../errors.ts'
import type { CommandStreams } from '../streams/remote-command.ts'
import type { CliContext } from '../verb.ts'
import type { CommandFlags } from './flags.ts'

/** Kubernetes cannot set the user of a command, or look one up by name, so a program of the image does. */
const asUserScript = `user=$1; shift
if [ "$user" = "$(id -u)" ] || [ "$user" = "$(id -un 2>/dev/null)" ]; then exec "$@"; fi
if [ "$(id -u)" != 0 ]; then
  echo "shoal: --user needs a container that runs as root; try shoal run --user" >&2; exit 126
fi
for tool in gosu su-exec; do
  if command -v $tool >/dev/null; then exec $tool "$user" "$@"; fi
done
case $user in [0-9]*|*:*) exec chroot --skip-chdir --userspec="$user" / "$@" ;; esac
if command -v runuser >/dev/null; then exec runuser -u "$user" -- "$@"; fi
exec su -s /bin/sh -c 'PATH=$0; exec "$@"' -- "$user" "$PATH" "$@"`

/** A shell script with its arguments, which the shell does not interpret. */
export const shellCommand = (script: string, ...args: readonly string[]): readonly string[] => [
  'sh',
  '-c',
  script,
  'sh',
  ...args,
]

/** Goes before a command that is to run as this user. */
export const asUser = (user: string): readonly string[] => shellCommand(asUserScript, user)

/** People who know kubectl put `--` before the command. */
export const commandIn = (words: readonly string[]): readonly string[] => (words[0] === '--' ? words.slice(1) : words)

/** The variables of `--env`. */
export function givenVariables(
  { environment }: CliContext,
  flags: CommandFlags,
): readonly (readonly [string, string])[] {
  return (flags.env ?? []).map((given) => variableOf(given, callersEnvironment(environment)))
}

/** A terminal changes line ends, so the command gets one only if neither input nor output is redirected. */
export function ownStreams(flags: CommandFlags): CommandStreams {
  const { stdin, stdout, stderr } = process
  const isTerminal = stdin.isTTY === true && stdout.isTTY === true
  if (flags.t === true && !isTerminal)
    throw badArgument.make({ argument: '-t', expected: 'a terminal as input and output' })
  const tty = isTerminal && flags.tty !== false && flags.TTY !== false
  return { stdin: flags.interactive === false ? undefined : stdin, stdout, stderr, tty }
}
