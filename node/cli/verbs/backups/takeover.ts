// How a cluster takes over from the one that made its backup: at the end of `shoal restore`, or, after a rehearsal,
// with `shoal promote`.
import type { Origin, OriginReport, PendingHost } from '../../../base/restoring/status.ts'
import { controlRoutes } from '../../../control/routes.ts'
import { forShell } from '../../../public-dns/problems.ts'
import { confirmed, type YesFlag, yesFlag } from '../../confirming.ts'
import { pollUntil } from '../../polling.ts'
import { type TargetFlags, targetFlags } from '../../remote/flags.ts'
import { askDaemon } from '../../target.ts'
import { type CliContext, defineVerb } from '../../verb.ts'
import { rehearsalNote } from './notes.ts'

/** A new cluster first tests the provider, which can take a minute. */
const adoption = { everyMs: 500, timeoutMs: 180_000 }

/** What it means if both clusters run. */
export const bothActive = 'Both clusters will run CronJobs, send pings and notifications, and write backups.'

const aliveWarning = (endpoint: string): string =>
  `warning: the original cluster seems to be running: ${endpoint} responds. ${bothActive}`

const adoptCommand = (hosts: readonly string[]): string => `\`shoal dns adopt ${hosts.map(forShell).join(' ')}\``

/** Whether a person is there to answer questions. */
export const isAsked = ({ yes }: YesFlag): boolean => yes !== true && process.stdin.isTTY

async function adoptHosts(context: CliContext, flags: TargetFlags, hosts: readonly string[]): Promise<boolean> {
  if (hosts.length === 0) return true
  context.out(`Pointing the DNS records of ${hosts.join(', ')} to this cluster.`)
  let pending: readonly PendingHost[] = []
  const isDone = await pollUntil(async () => {
    pending = await askDaemon(context, flags, controlRoutes.pendingHosts.request({ body: { hosts, adopt: true } }))
    return pending.length === 0
  }, adoption)
  for (const { host, problem = '`shoal dns status` shows why.' } of pending)
    context.out(`${host} does not point to this cluster. ${problem}\n  To try again, run ${adoptCommand([host])}.`)
  return isDone
}

function listTasks(context: CliContext, { tasks }: Origin): void {
  for (const task of tasks) context.out(task)
}

/**
 * Ends the restore of another cluster's backup. `isComplete`: its data is back and its workloads run. Returns false if
 * DNS still points to a cluster that is lost or was to be replaced.
 */
export async function takeOver(
  context: CliContext,
  flags: TargetFlags & YesFlag & { readonly replace?: boolean | undefined },
  origin: OriginReport,
  isComplete: boolean,
): Promise<boolean> {
  const { isRehearsal, respondsAt } = origin
  const replaces = flags.replace === true
  if (isRehearsal) {
    context.out(rehearsalNote(origin.made))
    return !replaces
  }
  listTasks(context, origin)
  const pending = await askDaemon(context, flags, controlRoutes.pendingHosts.request({ body: { hosts: origin.hosts } }))
  const hosts = pending.map(({ host }) => host)
  if (hosts.length === 0) return true
  const isLost = respondsAt === undefined
  // Visitors are not sent from a cluster that serves them to one that cannot.
  if (replaces && (isLost || isComplete)) return adoptHosts(context, flags, hosts)
  context.out(
    `DNS still points ${hosts.join(', ')} to the original cluster${isLost ? ', which does not respond' : ''}.`,
  )
  if (isLost && isAsked(flags)) {
    context.out('If it is lost, this cluster can adopt these records now.')
    if (await confirmed(flags, 'restore', 'adopt')) return adoptHosts(context, flags, hosts)
  }
  context.out(`To point them to this cluster, run ${adoptCommand(hosts)}.`)
  return !isLost && !replaces
}

/** Warns if the restore makes a second active cluster. */
export function warnOfOriginal(context: CliContext, origin: OriginReport | undefined): void {
  if (origin?.respondsAt === undefined) return
  context.err(`${aliveWarning(origin.respondsAt)} To test a backup, use --rehearse.`)
}

/** `shoal promote`. */
export const promoteVerb = defineVerb({
  usage: 'promote',
  summary: 'end the rehearsal of a restore, and make this cluster replace the original',
  changes: true,
  flags: [yesFlag, ...targetFlags],
  examples: ['shoal promote'],
  run: async (context, _args, flags) => {
    const { origin } = await askDaemon(context, flags, controlRoutes.rehearsal.request())
    if (origin === undefined) {
      context.out('This cluster is not a rehearsal. `shoal dns status` shows whether its hosts point to it.')
      return 0
    }
    context.out(`This cluster has the data of ${origin.made}, and all changes made during the rehearsal.`)
    context.out('It will act as the original did. Each CronJob that was due since then runs once.')
    if (origin.hosts.length > 0) context.out(`It will adopt the DNS records of ${origin.hosts.join(', ')}.`)
    if (origin.respondsAt !== undefined) context.err(aliveWarning(origin.respondsAt))
    if (!(await confirmed(flags, 'promote', 'promote'))) return 1
    await askDaemon(context, flags, controlRoutes.promote.request())
    context.out('The rehearsal has ended.')
    listTasks(context, origin)
    return (await adoptHosts(context, flags, origin.hosts)) ? 0 : 1
  },
})
