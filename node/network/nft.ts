// One nftables transaction by a program of its own: all of it holds from then on, or nothing does. Whoever has many small changes
// keeps an nft that listens (proxy/nft-driver.ts).
import { WorkWatch } from '../base/progress/work-watch.ts'
import { runCommand } from '../platform/processes.ts'
import { type CommandResult, killedStatus } from '../platform/standing-shells.ts'
import { commandFailed } from './errors.ts'
import { commandTimeoutMs } from './limits.ts'
import { sharedRun } from './shared-run.ts'
import { ownTransactions } from './tables/own-transactions.ts'

/** This daemon's calls of nft, by kinds that can hang apart: the kernel lists rules without its lock for changes. */
export const nftWork = { reads: new WorkWatch(), transactions: new WorkWatch(), session: new WorkWatch() } as const

const watchedTransactionMaxChars = 256 * 1024

/** A refusal is an answer too. */
const hasAnswered = ({ status }: CommandResult): boolean => status !== killedStatus

const read = (args: readonly string[]): Promise<CommandResult> =>
  nftWork.reads.track(runCommand('nft', args, { timeoutMs: commandTimeoutMs }), hasAnswered)

/** By their arguments. One change of the ruleset makes many parts of the daemon ask the same, several times. */
const reads = new Map<string, () => Promise<CommandResult>>()

/** Runs `nft` with arguments that change nothing. The answer is never older than the call. */
function readRules(...args: readonly string[]): Promise<CommandResult> {
  const shared = reads.getOrInsertComputed(args.join(' '), () => sharedRun(() => read(args)))
  return shared()
}

/** All tables of nftables with their chains, without rules. All checks of the ruleset share this call. */
export const listChains = (): Promise<CommandResult> => readRules('list', 'chains')

/** The error for what nft said. */
export const nftRefused = (reason: string): ReturnType<typeof commandFailed.make> => commandFailed.make({ command: 'nft', reason: reason.trim().slice(0, 500) })

/** Runs one transaction; throws what nft said. */
export const transact = (script: string): Promise<void> => ownTransactions.count(script, () => runScript(script))

async function runScript(script: string): Promise<void> {
  const running = runCommand('nft', ['-f', '-'], { input: script, timeoutMs: commandTimeoutMs })
  // A large one takes long on any node.
  const isWatched = script.length <= watchedTransactionMaxChars
  const { status, stderr } = await (isWatched ? nftWork.transactions.track(running, hasAnswered) : running)
  if (status !== 0) throw nftRefused(stderr)
}

/** A table's rules with their handles; empty if it does not exist. Without the elements of sets: a block list can have a million. */
export async function listTable(table: string): Promise<string> {
  const { stdout } = await readRules('--terse', '--handle', 'list', 'table', ...table.split(' '))
  return stdout
}

/** What nft says against a transaction, in a line; undefined where it would take it. Changes nothing. */
export async function objection(script: string): Promise<string | undefined> {
  const { status, stderr } = await runCommand('nft', ['--check', '-f', '-'], { input: script, timeoutMs: commandTimeoutMs })
  return status === 0 ? undefined : /Error: (.+)/.exec(stderr)?.[1] ?? nftRefused(stderr).message
}
