// Starts the resolver (entry.ts) of a Pod that has DNS servers of its own.
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type Clock, delay } from '../../base/clock.ts'
import { containerConfigFailed } from '../../kubelet/errors.ts'
import { resolverName, type ResolverSettings } from '../../objects/docker/network-settings.ts'
import { inNetworkOf, programAt, startDetached } from '../../platform/detached/program.ts'
import { ifMissing } from '../../platform/failures.ts'
import { putBehind } from '../../platform/priority.ts'
import { hasEnded } from '../../platform/process-table.ts'

/** After this time the container's start fails, and is tried again. */
const startTimeoutMs = 60_000
const startPollMs = 50

const isAnswering = async ({ sandboxPid }: ResolverSettings): Promise<boolean> =>
  (await readFile(`/proc/${sandboxPid}/net/unix`, 'latin1').catch(ifMissing(''))).includes(`@${resolverName}`)

const failed = (cause: string): Error =>
  containerConfigFailed.make({ reason: `the resolver for its DNS servers does not start: ${cause}` })

/** Resolves when the Pod has a resolver, whose errors go to a file in `folder`. Throws containerConfigFailed. */
export async function ensureResolver(settings: ResolverSettings, folder: string, clock: Clock): Promise<void> {
  if (await isAnswering(settings)) return
  const resolver = await programAt(new URL(import.meta.resolve('./entry.ts')), [JSON.stringify(settings)])
  const inPod = inNetworkOf(settings.sandboxPid, resolver)
  const errorFile = join(folder, 'resolver.log')
  await rm(errorFile, { force: true })
  const { status, stdout, stderr } = await startDetached(inPod, errorFile)
  if (status !== 0) throw failed(stderr.trim())
  const pid = Number(stdout)
  putBehind(pid)
  const untilMs = clock.bootMs() + startTimeoutMs
  while (!(await isAnswering(settings))) {
    if (hasEnded(pid) || clock.bootMs() > untilMs) throw failed(`see ${errorFile} on its node`)
    await delay(clock, startPollMs)
  }
}
