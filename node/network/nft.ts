// One nftables transaction by a program of its own: all of it holds from then on, or nothing does. Whoever has many small changes
// keeps an nft that listens (proxy/nft-driver.ts).
import { runCommand } from '../platform/processes.ts'
import { commandFailed } from './errors.ts'
import { commandTimeoutMs } from './limits.ts'

/** The error for what nft said. */
export const nftRefused = (reason: string): ReturnType<typeof commandFailed.make> => commandFailed.make({ command: 'nft', reason: reason.trim().slice(0, 500) })

/** Runs one transaction; throws what nft said. */
export async function transact(script: string): Promise<void> {
  const { status, stderr } = await runCommand('nft', ['-f', '-'], { input: script, timeoutMs: commandTimeoutMs })
  if (status !== 0) throw nftRefused(stderr)
}

/** A table's rules with their handles; empty if it does not exist. Without the elements of sets: a block list can have a million. */
export async function listTable(table: string): Promise<string> {
  const { stdout } = await runCommand('nft', ['--terse', '--handle', 'list', 'table', ...table.split(' ')], { timeoutMs: commandTimeoutMs })
  return stdout
}

/** What nft says against a transaction, in a line; undefined where it would take it. Changes nothing. */
export async function objection(script: string): Promise<string | undefined> {
  const { status, stderr } = await runCommand('nft', ['--check', '-f', '-'], { input: script, timeoutMs: commandTimeoutMs })
  return status === 0 ? undefined : /Error: (.+)/.exec(stderr)?.[1] ?? nftRefused(stderr).message
}
