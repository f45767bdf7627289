// `shoal exec`: a command in a running container of a service.
import { badArgument } from '../errors.ts'
import type { CommandStreams } from '../streams/remote-command.ts'
import { execCommand } from '../streams/wrapper.ts'
import type { CliContext } from '../verb.ts'
import { asUser, commandIn, givenVariables, ownStreams, shellCommand } from './commands.ts'
import type { ExecFlags } from './flags.ts'
import { chosenReplica, withProject } from './project.ts'

const inFolderScript = 'cd -- "$1" || exit 126; shift; exec "$@"'
const detachedScript = `command -v "$1" >/dev/null || { echo "$1: not found" >&2; exit 127; }
"$@" </dev/null >/dev/null 2>&1 &`

/** The API takes only a command, so each flag puts a program before it. */
function wrappersOf(context: CliContext, flags: ExecFlags): readonly string[] {
  const user = flags.user
  const folder = flags.workdir
  const variables = givenVariables(context, flags).map(([name, value]) => `${name}=${value}`)
  return [
    ...(user === undefined ? [] : asUser(user)),
    ...(folder === undefined ? [] : shellCommand(inFolderScript, folder)),
    ...(variables.length === 0 ? [] : ['env', '--', ...variables]),
    ...(flags.detach === true ? shellCommand(detachedScript) : []),
  ]
}

/** Answers the command's exit status. */
export function runExec(
  context: CliContext,
  [service, ...words]: readonly [string, ...string[]],
  flags: ExecFlags,
): Promise<number> {
  const command = commandIn(words)
  if (command[0]?.startsWith('-') !== false)
    throw badArgument.make({ argument: words.join(' '), expected: "a command; put Shoal's flags before the service" })
  const wrapped = [...wrappersOf(context, flags), ...command]
  const streams: CommandStreams = flags.detach === true ? { stderr: process.stderr } : ownStreams(flags)
  return withProject(context, flags, async (project) => {
    try {
      return await execCommand(project.access, await chosenReplica(project, service, flags), wrapped, streams)
    } finally {
      // An open input would keep the process alive.
      streams.stdin?.destroy()
    }
  })
}
