// Waits for a backup that the cluster makes by its policy: the first after a change, or one on request.
import { backupUnfinished, noPolicy, policyTooEarly } from '../../backup/errors.ts'
import { stalledAfterMs } from '../../backup/limits.ts'
import { heldText, type PolicyView, versioningText } from '../../backup/model/policy.ts'
import type { PolicyFields } from '../../backup/policy.ts'
import type { BackupStatus } from '../../base/control.ts'
import { controlRoutes } from '../../control/routes.ts'
import { unknownRouteCode } from '../control-client.ts'
import { badArgument, notReady, requestRefused } from '../errors.ts'
import { poll } from '../polling.ts'
import type { TargetFlags } from '../remote/flags.ts'
import { sizeText } from '../sizes.ts'
import { askDaemon } from '../target.ts'
import type { CliContext } from '../verb.ts'

/** A large first backup to a slow place takes longer, and goes on without the command. */
const firstTimeoutMs = 300_000
/** A requested backup may have to wait for a running one, and each has deadlines of its own. */
const requestedTimeoutMs = 24 * 3_600_000
const pollMs = 500

/** The stored policy, if there is one. Throws SHOAL_BACKUP_POLICY_TOO_EARLY. */
export async function readPolicy(context: CliContext, flags: TargetFlags): Promise<PolicyView | undefined> {
  try {
    return (await askDaemon(context, flags, controlRoutes.backupPolicy.request())).policy
  } catch (error) {
    if (!requestRefused.is(error) || error.details.code !== unknownRouteCode) throw error
    throw policyTooEarly.make({ what: 'this command' }, error)
  }
}

function reportSaved(context: CliContext, status: BackupStatus): void {
  const { name, sizeBytes = 0, volumes, uncovered, skipped = [], unthinned } = status
  const data = volumes === undefined ? '' : `, with the data of ${volumes} ${volumes === 1 ? 'volume' : 'volumes'}`
  context.out(`${name} is there (${sizeText(sizeBytes)})${data}`)
  if (volumes === undefined)
    context.err('These backups lack volumes, and built or loaded images. --volumes includes them.')
  if (uncovered !== undefined) context.err(`These backups lack ${uncovered}`)
  for (const claim of skipped) context.err(`These backups leave out ${claim}`)
  if (unthinned !== undefined) context.err(`Older backups stay: ${unthinned}`)
}

/** Only for the backup that has noticed it. */
function warnOfVersioning(context: CliContext, { to, keepsDeleted }: BackupStatus, before?: BackupStatus): void {
  const wasKnown = before?.to === to && before.keepsDeleted === true
  if (keepsDeleted === true && !wasKnown) context.err(`warning: ${versioningText(to)}`)
}

/** Waits for the first backup with these settings, and throws unless it is complete. It works with older daemons. */
export async function awaitFirstBackup(
  context: CliContext,
  flags: TargetFlags,
  fields: PolicyFields,
  before?: BackupStatus,
): Promise<void> {
  const first = await poll(
    async () => {
      const { backup } = await askDaemon(context, flags, controlRoutes.status.request())
      return backup?.to === fields['to'] && backup?.every === fields['every'] ? backup : undefined
    },
    { everyMs: pollMs, timeoutMs: firstTimeoutMs },
  )
  const which = before?.saved === undefined ? 'the first backup' : 'the backup'
  if (first === undefined)
    throw notReady.make({
      what: `${which} did not finish`,
      seconds: firstTimeoutMs / 1000,
      hint: 'it continues in the background; `shoal status` shows the result',
    })
  if (first.failed !== undefined)
    throw requestRefused.make({
      message: `${which} failed: ${first.reason}. It will be retried; see \`shoal status\``,
    })
  if (fields['volumes'] === 'true' && first.volumes === undefined)
    throw requestRefused.make({
      message: `${which} has no volumes: a node runs an older Shoal. Run \`shoal upgrade\``,
    })
  reportSaved(context, first)
  warnOfVersioning(context, first, before)
}

/** Waits until the request is answered. A step that has stalled, or a lost quorum, ends the wait if it lasts. */
async function awaitAnswer(context: CliContext, flags: TargetFlags): Promise<PolicyView | undefined> {
  let progressMs = performance.now()
  const look = async (): Promise<PolicyView | undefined> => {
    const policy = await readPolicy(context, flags)
    if (policy === undefined) throw noPolicy.make({})
    if (!policy.isRequested) return policy
    if (policy.stalled === undefined) progressMs = performance.now()
    if (performance.now() - progressMs < stalledAfterMs) return undefined
    throw backupUnfinished.make({ what: `the backup is not finished: ${policy.stalled}` })
  }
  return poll(look, { everyMs: pollMs, timeoutMs: requestedTimeoutMs })
}

/**
 * Runs the policy now, and waits for the backup. Throws SHOAL_BACKUP_UNFINISHED unless it has all that the policy
 * selects, and SHOAL_NO_BACKUP_POLICY. `needsData` refuses a policy without volumes.
 */
export async function backUpNow(context: CliContext, flags: TargetFlags, needsData = false): Promise<void> {
  const policy = await readPolicy(context, flags)
  if (policy === undefined) throw noPolicy.make({})
  if (needsData && policy.fields['volumes'] !== 'true')
    throw badArgument.make({
      argument: '--backup',
      expected: "a policy that has the project's data: run `shoal backups policy --volumes`",
    })
  await askDaemon(context, flags, controlRoutes.backUpNow.request())
  context.err(`Backing up to ${policy.fields['to']}`)
  const { status, held = [] } = (await awaitAnswer(context, flags)) ?? {}
  if (status === undefined) throw backupUnfinished.make({ what: 'the backup is not finished, and goes on' })
  if (status.failed !== undefined) throw backupUnfinished.make({ what: `the backup failed: ${status.reason}` })
  reportSaved(context, status)
  warnOfVersioning(context, status, policy.status)
  for (const one of held) context.err(heldText(one))
}

/** The same before a deployment, whose standard output has only addresses. */
export const backUpFirst = (context: CliContext, flags: TargetFlags, hasData: boolean): Promise<void> =>
  backUpNow({ ...context, out: context.err }, flags, hasData)
