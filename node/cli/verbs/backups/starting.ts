// `shoal restore` succeeds only if the restored workloads can start, so it waits for their containers.
import { setTimeout as sleep } from 'node:timers/promises'
import type { PendingWorkload } from '../../../base/restoring/status.ts'
import { controlRoutes } from '../../../control/routes.ts'
import type { TargetFlags } from '../../remote/flags.ts'
import { askDaemon } from '../../target.ts'
import type { CliContext } from '../../verb.ts'

const lookMs = 500
/** How long each state is waited for after the last workload has started. A large image takes minutes. */
const patienceMs = { held: 0, blocked: 30_000, initializing: 30_000, starting: 600_000 }
/** Keeps a request below the daemon's limit. */
const keysPerRequest = 2_000

async function pendingOf(
  context: CliContext,
  flags: TargetFlags,
  all: readonly string[],
): Promise<readonly PendingWorkload[]> {
  const pending: PendingWorkload[] = []
  for (let at = 0; at < all.length; at += keysPerRequest) {
    const keys = all.slice(at, at + keysPerRequest)
    pending.push(...(await askDaemon(context, flags, controlRoutes.pendingWorkloads.request({ body: { keys } }))))
  }
  return pending
}

/** An init container may rightly wait for a long time, such as for a database to recover. */
const canRun = ({ state }: PendingWorkload): boolean => state === 'held' || state === 'initializing'

function lineOf(workload: PendingWorkload): string {
  const { namespace, name, reason } = workload
  if (canRun(workload)) return `${name} in ${namespace} is not started: ${reason}`
  return `cannot run: ${name} in ${namespace}: ${reason}\n  For details, run \`shoal why ${name} -n ${namespace}\`.`
}

/** Waits for the workloads with these keys, and names those that do not start. Returns whether all can run. */
export async function awaitWorkloads(
  context: CliContext,
  flags: TargetFlags,
  keys: readonly string[],
): Promise<boolean> {
  let pending = await pendingOf(context, flags, keys)
  let progressMs = performance.now()
  const isAwaited = ({ state }: PendingWorkload): boolean => performance.now() - progressMs < patienceMs[state]
  if (pending.some(isAwaited)) context.out('Waiting for the workloads to start.')
  while (pending.some(isAwaited)) {
    await sleep(lookMs)
    const awaited = pending.map(({ key }) => key)
    pending = await pendingOf(context, flags, awaited)
    if (pending.length < awaited.length) progressMs = performance.now()
  }
  for (const workload of pending) context.out(lineOf(workload))
  return pending.every(canRun)
}
