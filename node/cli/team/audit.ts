// `shoal audit`: switches the audit log on and off, and reads it from all peers.
import { delay } from '../../base/clock.ts'
import { someOf } from '../../base/many.ts'
import { stringsIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { type AuditFilter, auditFilterFields } from '../../objects/team/audit-filter.ts'
import { auditSetting, teamPaths } from '../../objects/team/settings.ts'
import { usualAuditPolicy } from '../../objects/team/usual-audit-policy.ts'
import type { Connection } from '../deploying/connection.ts'
import { badArgument } from '../errors.ts'
import { pastTime } from '../past-time.ts'
import { type CliContext, integerFlag } from '../verb.ts'
import { auditHeading, auditLine } from './audit-lines.ts'
import { noAuditPolicy } from './errors.ts'
import type { AuditLogFlags, AuditSetupFlags } from './flags.ts'
import { lastByTime, mergedByTime, PeerLog } from './peer-logs.ts'
import { askNewPath, readSetting, removeSetting, textOfFile, writeSetting } from './settings.ts'

const { name: settingName, file: fileKey, megabytes: sizeKey } = auditSetting
const usualTail = 50
const followEveryMs = 1_000

/** Which machines keep a log. */
const askKeepers = ({ transport }: Connection): ReturnType<typeof askNewPath> =>
  askNewPath(transport, teamPaths.audit, 'audit log')
const askPeers = async (connection: Connection): Promise<readonly string[]> =>
  stringsIn(await askKeepers(connection), 'peers')

/** Puts a policy into force: that of the file, else the present one, else the usual one. */
export async function setUpAudit(
  context: CliContext,
  connection: Connection,
  file: string | undefined,
  flags: AuditSetupFlags,
): Promise<void> {
  const given = file === undefined ? undefined : textOfFile(file)
  await askPeers(connection)
  const present = await readSetting(connection.client, settingName)
  const size = flags.megabytes ?? present?.[sizeKey]
  await writeSetting(
    connection.client,
    settingName,
    { [fileKey]: given ?? present?.[fileKey] ?? usualAuditPolicy, [sizeKey]: size },
    file ?? 'the setting',
  )
  context.out(
    'All nodes record requests now. `shoal audit log` reads them, and `shoal audit policy` prints what is recorded.',
  )
}

/** Prints the policy as it was written. */
export async function showPolicy(context: CliContext, { client }: Connection): Promise<void> {
  const text = (await readSetting(client, settingName))?.[fileKey]
  if (text === undefined) throw noAuditPolicy.make({})
  context.out(text.trimEnd())
}

/** Takes the policy away. */
export async function switchAuditOff(context: CliContext, { client }: Connection): Promise<void> {
  const wasOn = await removeSetting(client, settingName)
  context.out(
    wasOn
      ? 'No more requests are recorded. What has been recorded can still be read.'
      : 'The audit log is off already.',
  )
}

function filterOf(flags: AuditLogFlags, nowMs: number): AuditFilter {
  const values = auditFilterFields.flatMap((field) =>
    flags[field] !== undefined ? [[field, flags[field]] as const] : [],
  )
  const times = (['since', 'until'] as const).flatMap((flag) =>
    flags[flag] !== undefined ? [[flag, String(pastTime(flags[flag], nowMs, flag))] as const] : [],
  )
  return { ...Object.fromEntries([...values, ...times]), ...(flags.failed === true ? { failed: 'true' } : {}) }
}

const formerText = (names: readonly string[]): string =>
  `${someOf(names)} held the state earlier. What was recorded then is not shown here: it lies in /var/lib/shoal/audit on each of them`

const missingText = ({ name, failure }: PeerLog): string =>
  `${name} did not answer, so events of that node are missing: ${failure}`

/**
 * Prints what comes, until the command is ended. Each peer is asked by itself, so one that is silent holds up no other.
 */
async function follow(
  { err }: CliContext,
  connection: Connection,
  logs: readonly PeerLog[],
  logOf: (name: string) => PeerLog,
  print: (event: JsonObject) => void,
): Promise<never> {
  const followed = new Map(logs.map((log) => [log.name, log]))
  const busy = new Set<PeerLog>()
  const broken = Promise.withResolvers<never>()
  const catchUp = async (log: PeerLog): Promise<void> => {
    const wasAway = log.failure !== undefined
    busy.add(log)
    for await (const event of log.unread()) print(event)
    busy.delete(log)
    if (wasAway !== (log.failure !== undefined)) err(wasAway ? `${log.name} answers again` : missingText(log))
  }
  // This transport waits out an outage of the peer that it speaks to.
  const patient = { ...connection, transport: connection.client.transport }
  for (;;) {
    await Promise.race([delay(connection.clock, followEveryMs), broken.promise])
    for (const name of await askPeers(patient)) {
      const log = followed.getOrInsertComputed(name, () => logOf(name))
      if (!busy.has(log)) catchUp(log).catch(broken.reject)
    }
  }
}

/** Prints the events that the flags ask for; answers whether all peers have answered. */
export async function showAuditLog(
  context: CliContext,
  connection: Connection,
  flags: AuditLogFlags,
): Promise<boolean> {
  if (flags.follow === true && flags.until !== undefined)
    throw badArgument.make({ argument: 'audit log', expected: 'either --follow or --until' })
  const nowMs = connection.clock.wallMs()
  const filter = filterOf(flags, nowMs)
  const tail =
    flags.tail === undefined && filter.since !== undefined
      ? undefined
      : integerFlag(flags, 'tail', usualTail, 0, 100_000)
  const logOf = (name: string): PeerLog => new PeerLog(connection.transport, name, filter)
  const keepers = await askKeepers(connection)
  const logs = stringsIn(keepers, 'peers').map(logOf)
  let printed = 0
  const print = (event: JsonObject): void => {
    if (printed++ === 0 && flags.json !== true) context.out(auditHeading)
    context.out(flags.json === true ? JSON.stringify(event) : auditLine(event))
  }
  for await (const event of tail === undefined ? mergedByTime(logs) : await lastByTime(logs, tail, nowMs)) print(event)
  const missing = logs.filter(({ failure }) => failure !== undefined)
  for (const log of missing) context.err(missingText(log))
  const former = stringsIn(keepers, 'formerPeers')
  if (former.length > 0) context.err(formerText(former))
  if (flags.follow === true) await follow(context, connection, logs, logOf, print)
  if (printed === 0)
    context.err('No event matches. `shoal audit policy` shows whether requests are recorded, and which.')
  return missing.length === 0
}
