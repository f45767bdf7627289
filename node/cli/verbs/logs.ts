// The verb that shows what a peer's daemon has said: its lines are JSON, for collectors, and are shown here as people
// read them. Those of `shoal up` lie in files, those of an installed daemon in the journal; the system's own programs
// follow both. The logs of services are in ../running/logs.ts.
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { badArgument, programMissing } from '../errors.ts'
import { readYardConfig } from '../machines/yard-process.ts'
import { daemonLogCommand } from '../running/daemon-log.ts'
import { requireOwnMachine } from '../target.ts'
import type { Flags, Verb } from '../verb.ts'
import { projectFlags } from './deploy.ts'

const levels: ReadonlyMap<unknown, string> = new Map([
  [20, 'debug'],
  [30, 'info'],
  [40, 'warn'],
  [50, 'error'],
])

/** One line for people; what is no JSON of ours stays as it is. Pure. */
export function describeLine(line: string): string {
  let fields: unknown
  try {
    fields = JSON.parse(line)
  } catch {
    // Programs that the daemon starts write into the same log.
    return line
  }
  if (typeof fields !== 'object' || fields === null || !('msg' in fields)) return line
  const { level, time, zone, msg, ...rest }: { readonly [field: string]: unknown } = { ...fields }
  const more = Object.entries(rest).map(
    ([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`,
  )
  return [
    String(time).replace('T', ' ').slice(0, 23),
    (levels.get(level) ?? String(level)).padEnd(5),
    String(zone ?? '').padEnd(9),
    String(msg),
    ...more,
  ]
    .join(' ')
    .trimEnd()
}

const serviceFlags = [
  ['--since <time>', 'lines since then, such as 12h or 2026-01-31T14:05, also of Pods that are gone'],
  ['--until <time>', 'only lines before then'],
  ['-t, --timestamps', 'show the time of each line'],
  ['--index <n>', 'only this replica, counted from 1 in the order of `shoal ps`'],
  ['--no-log-prefix', 'leave out the name of the Pod'],
  ['--no-color', 'do not colour the names'],
  ...projectFlags.map(([flag, help]) => [flag.replace(/^-f, /, ''), help] as const),
] as const

const serviceFlagNames = serviceFlags.map(([flag]) => /--(?:no-)?([\w-]+)/.exec(flag)?.[1] ?? '')

function rejectFlags(flags: Flags, names: readonly string[], expected: string): void {
  // A flag with `--no-` is true unless it is given.
  const given = names.find((name) => flags[name] !== (['color', 'log-prefix'].includes(name) ? true : undefined))
  if (given !== undefined)
    throw badArgument.make({ argument: `--${flags[given] === false ? 'no-' : ''}${given}`, expected })
}

export const logsVerb: Verb = {
  usage: 'logs [service...]',
  summary: "show the logs of services; without a service or -p, those of this machine's daemon",
  flags: [
    ['-f, --follow', 'go on with new lines, also across restarts and deployments'],
    ['-n, --tail <n>', 'how many of the last lines (default: all of each container, 200 of a daemon)'],
    ['--lines <n>', 'the same as --tail'],
    ...serviceFlags,
    ['--json', "a daemon's lines as it wrote them"],
    ['--peer <n>', 'the daemon of which peer of `shoal up` (default 1)'],
    ['--home <folder>', 'of `shoal up`'],
  ],
  examples: ['shoal logs -f web worker', 'shoal logs -p shop --since 10m', 'shoal logs --peer 2 --lines 20'],
  run: async (context, services, flags, lists = {}) => {
    if (services.length > 0 || flags['project-name'] !== undefined) {
      rejectFlags(flags, ['json', 'peer'], 'no service and no -p, since it is for the log of a daemon')
      return (await import('../running/logs.ts')).runLogs(context, services, flags, lists)
    }
    rejectFlags(flags, serviceFlagNames, 'a service or -p with it')
    if (readYardConfig(context.home) === undefined)
      requireOwnMachine(context, flags, 'logs', '`shoal logs SERVICE` shows the logs of a service')
    if (process.platform !== 'linux')
      throw badArgument.make({ argument: 'logs', expected: 'a service; a daemon runs only on Linux' })
    const [program, ...rest] = daemonLogCommand(context, flags)
    const child = spawn(program, rest, { stdio: ['ignore', 'pipe', 'inherit'] })
    const ended = new Promise<number>((resolve, reject) => {
      child.once('error', () =>
        reject(programMissing.make({ program, package: program === 'tail' ? 'coreutils' : 'systemd' })),
      )
      child.once('close', (status) => resolve(status ?? 0))
    })
    createInterface({ input: child.stdout }).on('line', (line) =>
      context.out(flags['json'] === true ? line : describeLine(line)),
    )
    return ended
  },
}
