// Runs `ip` and `bridge` of iproute2 and throws what they refuse; whoever asks whether something is there runs them
// itself.
import { runCommand } from '../platform/processes.ts'
import { commandFailed } from './errors.ts'
import { commandTimeoutMs } from './limits.ts'

async function run(program: 'ip' | 'bridge', args: readonly string[], input?: string): Promise<string> {
  const { status, stdout, stderr } = await runCommand(program, args, {
    timeoutMs: commandTimeoutMs,
    ...(input === undefined ? {} : { input }),
  })
  if (status !== 0) throw commandFailed.make({ command: `${program} ${args.join(' ')}`, reason: stderr.trim() })
  return stdout
}

/** Runs one `ip` command; answers what it says. */
export const ip = (...args: readonly string[]): Promise<string> => run('ip', args)

/** Runs these lines of `ip` or `bridge`, all of them though one fails, and throws if one did. */
export async function batch(program: 'ip' | 'bridge', lines: readonly string[]): Promise<void> {
  if (lines.length > 0) await run(program, ['-force', '-batch', '-'], `${lines.join('\n')}\n`)
}
