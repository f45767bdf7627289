// `shoal exec`: a command in a running container of a service.
import { badArgument } from '../errors.ts'
import type { CommandStreams } from '../streams/remote-command.ts'
import { execCommand } from '../streams/wrapper.ts'
import type { CliContext, FlagLists, Flags } from '../verb.ts'
import { asUser, commandIn, givenVariables, ownStreams, shellCommand } from './commands.ts'
import { chosenReplica, textFlag, withProject } from './project.ts'

const inFolderScript = 'cd -- "$1" || exit 126; shift; exec "$@"'
const detachedScript = `command -v "$1" >/dev/null || { echo "$1: not found" >&2; exit 127; }
"$@" </dev/null >/dev/null 2>&1 &`

/** The API takes only a command, so each flag puts a program before it. */
function wrappersOf(context: CliContext, flags: Flags, lists: FlagLists): readonly string[] {
  const user = textFlag(flags, 'user')
  const folder = textFlag(flags, 'workdir')
  const variables = givenVariables(context, lists).map(([name, value]) => `${name}=${value}`)
  return [
    ...(user === undefined ? [] : asUser(user)),
    ...(folder === undefined ? [] : shellCommand(inFolderScript, folder)),
    ...(variables.length === 0 ? [] : ['env', '--', ...variables]),
    ...(flags['detach'] === true ? shellCommand(detachedScript) : []),
  ]
}

/** Answers the command's exit status. */
export function runExec(
  context: CliContext,
  [service = '', ...words]: readonly string[],
  flags: Flags,
  lists: FlagLists,
): Promise<number> {
  const command = commandIn(words)
  if (command[0]?.startsWith('-') !== false)
    throw badArgument.make({ argument: words.join(' '), expected: 'a command; flags of shoal go before the service' })
  const wrapped = [...wrappersOf(context, flags, lists), ...command]
  const streams: CommandStreams = flags['detach'] === true ? { stderr: process.stderr } : ownStreams(flags)
  return withProject(context, flags, lists, async (project) => {
    try {
      return await execCommand(project.access, await chosenReplica(project, service, flags), wrapped, streams)
    } finally {
      // An open input would keep the process alive.
      streams.stdin?.destroy()
    }
  })
}
