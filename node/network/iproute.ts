// Runs `ip` and `bridge` of iproute2 and throws what they refuse; whoever asks whether something is there runs them
// itself.
import { parseIfIntact } from '../platform/files/damaged.ts'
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

/** The entries that a `show` command lists. Output that is no list is an error, not an empty list. */
export async function listed<Entry>(program: 'ip' | 'bridge', ...args: readonly string[]): Promise<readonly Entry[]> {
  const entries = parseIfIntact<readonly Entry[]>(await run(program, ['-json', ...args]))
  if (entries === undefined || !Array.isArray(entries))
    throw commandFailed.make({ command: `${program} ${args.join(' ')}`, reason: 'its output is not a JSON list' })
  // Some versions print an empty object for each entry that the command filters out.
  return entries.filter((entry) => Object.keys(entry).length > 0)
}

/** A device with all its details, on one line. Other output is an error, and never means that the device is wrong. */
export async function linkDetails(device: string): Promise<string> {
  const shown = await ip('-d', '-o', 'link', 'show', 'dev', device)
  if (shown.includes(`: ${device}`)) return shown
  throw commandFailed.make({ command: `ip link show dev ${device}`, reason: 'its output does not name the device' })
}

/** Runs these lines of `ip` or `bridge`, all of them though one fails, and throws if one did. */
export async function batch(program: 'ip' | 'bridge', lines: readonly string[]): Promise<void> {
  if (lines.length > 0) await run(program, ['-force', '-batch', '-'], `${lines.join('\n')}\n`)
}
