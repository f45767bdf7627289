// Finds the log of a daemon on this machine: a file for `shoal up`, and the journal for an installed one.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { badArgument } from '../errors.ts'
import { machineLayout } from '../machines/layout.ts'
import { readYardConfig } from '../machines/yard-process.ts'
import { type CliContext, integerFlag } from '../verb.ts'
import type { LogsFlags } from './flags.ts'

/** The command that prints the log, by the flags of `shoal logs`. */
export function daemonLogCommand(context: CliContext, flags: LogsFlags): readonly [string, ...string[]] {
  const lines = String(integerFlag(flags, flags.tail === undefined ? 'lines' : 'tail', 200, 1, 1_000_000))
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
      ...(flags.follow === true ? ['--follow'] : []),
    ]
  const log = join(
    machineLayout(config.home, config.subnet, integerFlag(flags, 'peer', 1, 1, config.peers)).log,
    'daemon.log',
  )
  if (!existsSync(log))
    throw badArgument.make({ argument: `--peer ${flags.peer ?? 1}`, expected: 'a node that has been started before' })
  return ['tail', '-n', lines, ...(flags.follow === true ? ['-F'] : []), log]
}
