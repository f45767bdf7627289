// The verb that shows what a peer's daemon has said: its lines are JSON, for collectors, and are shown here as people
// read them. Those of `shoal up` lie in files, those of an installed daemon in the journal; the system's own programs
// follow both. The logs of services are in ../running/logs.ts.
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { badArgument, programMissing } from '../errors.ts'
import { readYardConfig } from '../machines/yard-process.ts'
import { daemonLogCommand } from '../running/daemon-log.ts'
import { logsFlags, type LogsFlags } from '../running/flags.ts'
import { requireOwnMachine } from '../target.ts'
import { defineVerb, givenFlags } from '../verb.ts'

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

const serviceOnly = [
  'since',
  'until',
  'timestamps',
  'index',
  'logPrefix',
  'color',
  'projectName',
  'file',
  'envFile',
  'kubeconfig',
  'context',
  'server',
  'dataDir',
] as const

function rejectFlags(flags: LogsFlags, keys: readonly (keyof LogsFlags)[], expected: string): void {
  const [argument] = givenFlags(flags, keys)
  if (argument !== undefined) throw badArgument.make({ argument, expected })
}

export const logsVerb = defineVerb({
  usage: 'logs [service...]',
  summary: "show the logs of services, or of this node's daemon if you give no service and no -p",
  isOffline: (services, flags) => services.length === 0 && flags.projectName === undefined,
  flags: logsFlags,
  examples: ['shoal logs -f web worker', 'shoal logs -p shop --since 10m', 'shoal logs --peer 2 --lines 20'],
  run: async (context, services, flags) => {
    if (services.length > 0 || flags.projectName !== undefined) {
      rejectFlags(flags, ['json', 'peer'], 'no service and no -p, because this flag applies to the daemon log')
      return (await import('../running/logs.ts')).runLogs(context, services, flags)
    }
    rejectFlags(flags, serviceOnly, 'a service or -p as well')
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
      context.out(flags.json === true ? line : describeLine(line)),
    )
    return ended
  },
})
