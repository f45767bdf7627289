// The verb that shows what a peer's daemon has said: its lines are JSON, for collectors, and are shown here as people
// read them. Those of `shoal up` lie in files, those of an installed daemon in the journal; the system's own programs
// follow both.
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { badArgument, programMissing } from '../errors.ts'
import { machineLayout } from '../machines/layout.ts'
import { readYardConfig } from '../machines/yard-process.ts'
import { type CliContext, type Flags, integerFlag, type Verb } from '../verb.ts'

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

/** The program that reads the log. */
function reader(context: CliContext, flags: Flags): readonly [string, ...string[]] {
  const lines = String(integerFlag(flags, 'lines', 200, 1, 1_000_000))
  const config = readYardConfig(context.home)
  if (config === undefined)
    return [
      'journalctl',
      '--unit',
      'shoal',
      '--output',
      'cat',
      '--no-pager',
      '--lines',
      lines,
      ...(flags['follow'] === true ? ['--follow'] : []),
    ]
  const log = join(
    machineLayout(config.home, config.subnet, integerFlag(flags, 'peer', 1, 1, config.peers)).log,
    'daemon.log',
  )
  if (!existsSync(log))
    throw badArgument.make({ argument: `--peer ${String(flags['peer'] ?? 1)}`, expected: 'a peer that has run' })
  return ['tail', '-n', lines, ...(flags['follow'] === true ? ['-F'] : []), log]
}

export const logsVerb: Verb = {
  usage: 'logs',
  summary: "what a peer's daemon has said; the logs of Pods are those of kubectl",
  flags: [
    ['--follow', 'go on with new lines'],
    ['--lines <n>', 'how many of the last lines (default 200)'],
    ['--json', 'as the daemon wrote them'],
    ['--peer <n>', 'which peer of `shoal up` (default 1)'],
    ['--home <folder>', 'of `shoal up`'],
  ],
  examples: ['shoal logs --follow', 'shoal logs --peer 2 --lines 20'],
  run: async (context, _args, flags) => {
    const [program, ...rest] = reader(context, flags)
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
