// Runs the programs that make the networks of `shoal up`, here or in the network namespace of another process. A
// failure names the command.
import { type ChildProcess, spawn } from 'node:child_process'
import { runCommand } from '../../platform/processes.ts'
import { yardFailed } from '../errors.ts'

/** A network namespace, by a process that is in it; undefined for the caller's own. */
export type Namespace = number | undefined

/** Runs a command to its end, and answers its output. Throws SHOAL_UP_FAILED. */
export async function runIn(namespace: Namespace, command: readonly string[], input?: string): Promise<string> {
  const enter = namespace === undefined ? [] : ['nsenter', '-t', String(namespace), '-n']
  const [file = '', ...args] = [...enter, ...command]
  const { status, stdout, stderr } = await runCommand(file, args, input === undefined ? {} : { input })
  if (status !== 0)
    throw yardFailed.make({ step: `run ${command.join(' ')}`, reason: `${stderr.trim()}\n${input ?? ''}`.trim() })
  return stdout
}

/** Runs commands of `ip`, one after the other, until one fails. */
export async function ip(namespace: Namespace, ...commands: readonly string[]): Promise<void> {
  await runIn(namespace, ['ip', '-batch', '-'], `${commands.join('\n')}\n`)
}

/** Applies rules of nftables. */
export async function nft(namespace: Namespace, rules: string): Promise<void> {
  await runIn(namespace, ['nft', '-f', '-'], rules)
}

/**
 * Starts a program that stays, and resolves when it prints something to say that it is ready. Throws SHOAL_UP_FAILED if
 * it ends before.
 */
export function startUntilReady(step: string, file: string, args: readonly string[]): Promise<ChildProcess> {
  return new Promise((resolve, reject) => {
    const child = spawn(file, [...args], { stdio: ['ignore', 'pipe', 'inherit'] })
    child.stdout.once('data', () => resolve(child))
    child.once('error', (error) => reject(yardFailed.make({ step, reason: error.message }, error)))
    child.once('exit', (status) =>
      reject(yardFailed.make({ step, reason: `its process exited with status ${status}; see yard.log` })),
    )
  })
}
