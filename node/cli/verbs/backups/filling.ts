// `shoal restore` ends when the claims have their data, not when they were promised it. The peers go on without the
// command, unless it serves the backup's folder to them.
import { setTimeout as sleep } from 'node:timers/promises'
import type { FillingVolume } from '../../../base/control.ts'
import { controlRoutes } from '../../../control/routes.ts'
import { isMachineVolume } from '../../../objects/volumes/host-folders.ts'
import type { TargetFlags } from '../../remote/flags.ts'
import { askDaemon } from '../../target.ts'
import type { CliContext } from '../../verb.ts'

const lookMs = 500
/**
 * A claim whose Pod has found no machine after so long waits for something that people have to do, such as adding one.
 */
const placingMs = 60_000
/** Longer than a peer waits before it tries a volume again. */
const folderPatienceMs = 90_000

/** Why the command waits for a claim no longer; undefined while it does. Pure. */
export function whyLeft({ claim, peer, failure }: FillingVolume, waitedMs: number): string | undefined {
  if (failure !== undefined) return `${claim} does not have its data yet; it is tried again on ${peer}. ${failure}`
  if (peer !== undefined || waitedMs < placingMs) return undefined
  return (
    `${claim} gets its data when its container has a node; \`shoal why\` says what that waits for. ` +
    'Keep the backup where it is until then'
  )
}

/** Waits for these claims, and says what became of each; answers whether all have their data. */
export async function awaitData(
  context: CliContext,
  flags: TargetFlags,
  claims: readonly string[],
  folderIdleMs?: () => number,
): Promise<boolean> {
  const awaited = new Set(claims)
  const startMs = performance.now()
  let isComplete = true
  const needsCommand = folderIdleMs !== undefined
  const advice = needsCommand ? 'Leave this command running.' : 'This continues if you stop the command.'
  if (awaited.size > 0) context.out(`The volumes are being filled, and their containers wait for that. ${advice}`)
  while (awaited.size > 0) {
    const filling = await askDaemon(context, flags, controlRoutes.fillingVolumes.request())
    for (const claim of awaited) {
      const volume = filling.find((one) => one.claim === claim)
      // A failure may be that of an earlier run, which was interrupted.
      if (volume !== undefined && needsCommand && folderIdleMs() < folderPatienceMs) continue
      const said = volume === undefined ? `${claim} has its data` : whyLeft(volume, performance.now() - startMs)
      if (said === undefined) continue
      if (volume !== undefined || !isMachineVolume(claim)) context.out(said)
      awaited.delete(claim)
      isComplete &&= volume === undefined
    }
    if (awaited.size > 0) await sleep(lookMs)
  }
  if (isComplete || !needsCommand) return isComplete
  context.out('The nodes can read the backup only while this command runs. Run it again for the remaining volumes.')
  return false
}
