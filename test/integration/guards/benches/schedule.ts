// Runs the controller of scheduled backups on the node of a bench, without the pauses that a daemon makes.
import { setTimeout as delay } from 'node:timers/promises'
import { silentLogger } from '../../../../node/base/logger.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { scheduledBackup } from '../../../../node/works/scheduled-backup.ts'
import type { NodeBench } from './node.ts'

const lookMs = 20

/** Makes the backups that are due while `work` runs. The reasons of their events are added to `reasons`. */
export async function withSchedule<T>(
  { self, client }: NodeBench,
  work: () => Promise<T>,
  reasons: string[] = [],
): Promise<T> {
  const { store, peer } = self
  const summaryOf = () => Promise.reject(new Error('the bench has no kubelet'))
  const parts = { store, peer, clock: systemClock(), logger: silentLogger, summaryOf }
  const event = (_object: unknown, _type: string, reason: string): void => void reasons.push(reason)
  const controller = scheduledBackup(parts)({ client, events: () => ({ event }) })
  const ended = new AbortController()
  async function run(): Promise<void> {
    for (; !ended.signal.aborted; await delay(lookMs)) await controller.reconcile('backup', ended.signal)
  }
  const [result] = await Promise.all([work().finally(() => ended.abort()), run()])
  return result
}
