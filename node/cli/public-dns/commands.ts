// What the `shoal dns` commands do. They use only the API: the peer that runs the controllers talks to the provider, so
// a setup tests the path that later updates will take.
import type { Client } from '../../client/client.ts'
import { ifNotFound, isConflict } from '../../client/errors.ts'
import { configMaps, secrets } from '../../client/resource-types.ts'
import type { ConfigMap, Secret } from '../../objects/generated/core-v1.ts'
import { dnsLabel, dnsSubdomain } from '../../objects/names.ts'
import { testedProviders } from '../../public-dns/model/lexicon.ts'
import {
  type DnsSettings,
  readDnsSettings,
  rfc2136,
  settingsData,
  settingsMistake,
} from '../../public-dns/model/settings.ts'
import {
  dnsName,
  dnsNamespace,
  dnsProblemText,
  type DnsStatus,
  domainOf,
  type HostEntry,
  readDnsStatus,
  servingAddresses,
  statusData,
} from '../../public-dns/model/status.ts'
import { confirmed, type YesFlag } from '../confirming.ts'
import { warnOfDropped } from '../settings/dropped.ts'
import { badArgument } from '../errors.ts'
import type { ClientCall } from '../kube-client.ts'
import { poll, pollUntil } from '../polling.ts'
import { table } from '../table.ts'
import type { JsonFlag } from '../verb.ts'
import { dnsNotChanged, dnsNotSetUp } from './errors.ts'
import type { DnsSetupFlags } from './flags.ts'
import { asDnsName, droppedFromDns, settingsFromFlags } from './settings.ts'

const waiting = { everyMs: 200, timeoutMs: 90_000 }
/** The tests of a domain take ten writes, and some providers need several seconds for each. */
const trialMs = 60_000

const secretIn = (client: Client): Promise<Secret | undefined> =>
  client.resource(secrets).get(dnsName, dnsNamespace).catch(ifNotFound(undefined))
const configMapIn = (client: Client): Promise<ConfigMap | undefined> =>
  client.resource(configMaps).get(dnsName, dnsNamespace).catch(ifNotFound(undefined))

async function requiredSecret(client: Client): Promise<Secret> {
  const secret = await secretIn(client)
  if (secret === undefined) throw dnsNotSetUp.make({})
  return secret
}

function statusWhen(
  client: Client,
  holds: (status: DnsStatus) => boolean,
  extraMs = 0,
): Promise<DnsStatus | undefined> {
  return poll(
    async () => {
      const status = readDnsStatus(await configMapIn(client))
      return status !== undefined && holds(status) ? status : undefined
    },
    { ...waiting, timeoutMs: waiting.timeoutMs + extraMs },
  )
}

function statusText({ hosts, nodes, problem, warnings = [] }: DnsStatus): string {
  const listed = (addresses: readonly string[]): string => addresses.join(', ') || '-'
  const stateOf = ({ state, unusedSinceMs }: HostEntry): string => (unusedSinceMs === undefined ? state : 'unused')
  const nodeRows = nodes.map((node) => [node.name, node.state, listed(node.public), listed(node.private)])
  const hostRows = hosts.map((entry) => [entry.host, entry.namespace, stateOf(entry), listed(entry.addresses)])
  const problems = [problem, ...[...nodes, ...hosts].map((one) => one.problem)].filter((one) => one !== undefined)
  const isLanOnly = nodes.some((node) => node.private.some((address) => node.public.includes(address)))
  return [
    table([['NODE', 'STATE', 'PUBLIC', 'PRIVATE'], ...nodeRows]).join('\n'),
    ...(hosts.length === 0 ? [] : [table([['HOST', 'NAMESPACE', 'STATE', 'ADDRESSES'], ...hostRows]).join('\n')]),
    ...(isLanOnly ? [lanOnlyNote] : []),
    ...problems.map(dnsProblemText),
    ...warnings.map((warning) => `warning: ${dnsProblemText(warning)}`),
  ].join('\n\n')
}

const lanOnlyNote =
  'No node has a public address, so hosts get LAN addresses. If a router forwards ports 80 and 443 to a node, run ' +
  '`kubectl annotate node NAME shoal.dev/public-address=ADDRESS`.'

/** Stores the settings and waits for the cluster to test them. If they fail, the previous ones are put back. */
async function change(client: Client, before: Secret | undefined, settings: DnsSettings): Promise<void> {
  const api = client.resource(secrets)
  const data = settingsData(settings)
  const metadata = { namespace: dnsNamespace, name: dnsName }
  const written = await (before === undefined ? api.create({ metadata, data }) : api.update({ ...before, data }))
  const status = await statusWhen(
    client,
    ({ revision }) => revision === settings.revision,
    settings.domains.length * trialMs,
  )
  if (status?.verifiedRevision === settings.revision) return
  if (before === undefined) await api.delete(dnsName, dnsNamespace)
  else await api.update({ ...written, data: before.data })
  const silence = 'no node tested them. Check with `shoal status` that all nodes are up and run this version'
  if (status?.problem === undefined) throw dnsNotChanged.make({ reason: silence })
  // Without previous settings there is nothing to resume.
  const isFirstAlarm = before === undefined && status.alarm !== undefined
  const remedy = isFirstAlarm ? 'Restore these records, unless you changed them yourself.' : status.problem.remedy
  throw dnsNotChanged.make({ reason: dnsProblemText({ ...status.problem, remedy }) })
}

/** `shoal dns setup`. */
export async function setup({ context, client, flags }: ClientCall<readonly [], DnsSetupFlags>): Promise<number> {
  const secret = await secretIn(client)
  const before = readDnsSettings(secret)
  const settings = await settingsFromFlags(context, flags, before)
  const mistake = settingsMistake(settings)
  if (mistake !== undefined) throw dnsNotChanged.make({ reason: mistake })
  if (![rfc2136, ...testedProviders].includes(settings.provider))
    context.err(`warning: Shoal has not been tested with ${settings.provider}. Keep an export of your zone.`)
  await change(client, secret, settings)
  warnOfDropped(context, droppedFromDns(before, settings))
  for (const domain of before.domains.filter((one) => domainOf(one, settings.domains) === undefined))
    context.err(`warning: the records in ${domain} are no longer updated. To keep a domain, repeat its --domain.`)
  context.out(`Shoal now manages the DNS records of hosts in ${settings.domains.join(', ')}.`)
  const isDecided = ({ state, problem }: HostEntry): boolean => state !== 'pending' || problem !== undefined
  const isSettled = ({ domains, hosts, problem }: DnsStatus): boolean =>
    problem !== undefined || (domains.join() === settings.domains.join() && hosts.every(isDecided))
  const settled = await statusWhen(client, isSettled)
  if (settled !== undefined) context.out(`\n${statusText(settled)}`)
  return settled?.alarm === undefined ? 0 : 1
}

/** `shoal dns status`. */
export async function status({ context, client, flags }: ClientCall<readonly [], JsonFlag>): Promise<number> {
  const { provider, domains, zones, ttlSeconds, allow, assignments } = readDnsSettings(await requiredSecret(client))
  const found = readDnsStatus(await configMapIn(client))
  if (flags.json === true) {
    const { nodes = [], hosts = [], problem, warnings } = found ?? {}
    const settings = { provider, domains, zones, ttlSeconds, allow, assignments: Object.fromEntries(assignments) }
    context.out(JSON.stringify({ settings, problem, warnings, nodes, hosts }, null, 2))
    return 0
  }
  const facts = table([
    ['provider', provider],
    ['domains', domains.join(', ')],
    ['TTL', `${ttlSeconds} s`],
    ['allow', `${allow} names`],
    ...[...assignments].map(([host, namespace]) => ['assigned', `${host} to ${namespace}`]),
  ])
  context.out(`${facts.join('\n')}\n\n${found === undefined ? 'No node has reported yet.' : statusText(found)}`)
  return 0
}

/** `shoal dns assign`. */
export async function assign({
  context,
  client,
  args: [typed, namespace],
}: ClientCall<readonly [string, string]>): Promise<number> {
  const secret = await requiredSecret(client)
  const settings = readDnsSettings(secret)
  const host = asDnsName(typed)
  if (dnsSubdomain(host.replace(/^\*\./, '')).length > 0 || domainOf(host, settings.domains) === undefined)
    throw badArgument.make({ argument: typed, expected: `a host or wildcard in ${settings.domains.join(', ')}` })
  if (dnsLabel(namespace).length > 0) throw badArgument.make({ argument: namespace, expected: 'a namespace' })
  await writeAssignments(client, secret, new Map(settings.assignments).set(host, namespace))
  context.out(`${host} is assigned to the namespace ${namespace}.`)
  return 0
}

/** `shoal dns unassign`. */
export async function unassign({ context, client, args: [typed] }: ClientCall<readonly [string]>): Promise<number> {
  const secret = await requiredSecret(client)
  const assignments = new Map(readDnsSettings(secret).assignments)
  if (!assignments.delete(asDnsName(typed))) throw badArgument.make({ argument: typed, expected: 'an assigned host' })
  await writeAssignments(client, secret, assignments)
  context.out(`${typed} is no longer assigned. Its records and certificates are not deleted.`)
  return 0
}

/** It does not wait for the provider: a permission can be withdrawn while that is down. */
async function writeAssignments(
  client: Client,
  secret: Secret,
  assignments: DnsSettings['assignments'],
): Promise<void> {
  await client.resource(secrets).update({ ...secret, data: settingsData({ ...readDnsSettings(secret), assignments }) })
}

/** Returns false if the controller has written in between. */
async function editStatus(client: Client, edit: (found: DnsStatus) => DnsStatus): Promise<boolean> {
  const configMap = await configMapIn(client)
  const found = readDnsStatus(configMap)
  if (configMap === undefined || found === undefined) throw dnsNotSetUp.make({})
  try {
    await client.resource(configMaps).update({ ...configMap, data: statusData(edit(found)) })
    return true
  } catch (error) {
    if (isConflict(error)) return false
    throw error
  }
}

function markedForAdoption(found: DnsStatus, chosen: readonly HostEntry[]): DnsStatus {
  const isChosen = (entry: HostEntry) =>
    chosen.some((one) => one.host === entry.host && one.namespace === entry.namespace)
  return { ...found, hosts: found.hosts.map((entry) => (isChosen(entry) ? { ...entry, adopt: true } : entry)) }
}

/** `shoal dns adopt`. */
export async function adopt({ context, client, args, flags }: ClientCall<readonly string[], YesFlag>): Promise<number> {
  await requiredSecret(client)
  const { hosts = [], nodes = [] } = readDnsStatus(await configMapIn(client)) ?? {}
  const names = args.map(asDnsName)
  const chosen = names.map((host) => {
    const entry = hosts.find((one) => one.host === host && one.unusedSinceMs === undefined)
    if (entry === undefined || entry.scope === 'none')
      throw badArgument.make({ argument: host, expected: 'a host in `shoal dns status` that has not opted out' })
    const addresses = servingAddresses(nodes, entry.scope).join(', ') || 'the addresses of the nodes'
    context.out(
      `${host} (namespace ${entry.namespace}): all A, AAAA and CNAME records will be replaced by ${addresses}.`,
    )
    return entry
  })
  if (!(await confirmed(flags, 'dns adopt', 'adopt'))) return 1
  await pollUntil(() => editStatus(client, (found) => markedForAdoption(found, chosen)), waiting)
  const entriesIn = (found: DnsStatus) => found.hosts.filter(({ host }) => names.includes(host))
  const done = await statusWhen(client, (found) => entriesIn(found).every((entry) => entry.adopt === undefined))
  if (done === undefined) {
    context.err('The records are not replaced yet. Shoal keeps trying; `shoal dns status` shows why.')
    return 1
  }
  for (const { host, state, problem } of entriesIn(done)) {
    if (state === 'managed') context.out(`Shoal now manages ${host}.`)
    if (problem !== undefined) context.err(dnsProblemText(problem))
  }
  return entriesIn(done).every(({ state }) => state === 'managed') ? 0 : 1
}

/** `shoal dns resume`. */
export async function resume({ context, client, flags }: ClientCall<readonly [], YesFlag>): Promise<number> {
  await requiredSecret(client)
  const alarm = readDnsStatus(await configMapIn(client))?.alarm
  if (alarm === undefined) {
    context.out('DNS updates are not stopped.')
    return 0
  }
  context.out(`Shoal does not restore these records, and will forget them: ${alarm.detail}`)
  if (!(await confirmed(flags, 'dns resume', 'resume'))) return 1
  await pollUntil(() => editStatus(client, (found) => ({ ...found, alarm: undefined })), waiting)
  // The problem stays until the controller has made its next attempt.
  const tried = await statusWhen(client, (found) => found.alarm !== undefined || found.problem?.reason !== alarm.reason)
  if (tried === undefined || tried.problem !== undefined) {
    const silence = 'No node has updated the records yet. Check `shoal dns status`.'
    context.err(tried?.problem === undefined ? silence : dnsProblemText(tried.problem))
    return 1
  }
  context.out(`DNS updates have resumed.\n\n${statusText(tried)}`)
  return 0
}

/** `shoal dns remove`. */
export async function remove({ context, client, flags }: ClientCall<readonly [], YesFlag>): Promise<number> {
  await requiredSecret(client)
  context.out(
    'The records will stay, but no longer follow the nodes. Certificates that need DNS-01 will not be renewed.',
  )
  if (!(await confirmed(flags, 'dns remove', 'remove'))) return 1
  await client.resource(secrets).delete(dnsName, dnsNamespace).catch(ifNotFound(undefined))
  await client.resource(configMaps).delete(dnsName, dnsNamespace).catch(ifNotFound(undefined))
  context.out('The DNS provider is removed. Revoke its token if you no longer need it.')
  return 0
}
