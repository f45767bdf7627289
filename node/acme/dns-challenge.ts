// The DNS-01 challenge (RFC 8555, 8.4): which hosts may use it, and when its records can be validated. An order only
// lists the records that it needs. node/public-dns writes them, and deletes them when the order ends.
import { Resolver } from 'node:dns/promises'
import { failureCode } from '../platform/failures.ts'
import { type DnsSettings, isAllowed, isAssigned, zoneOf } from '../public-dns/model/settings.ts'
import { type Challenge, type DnsStatus, domainOf } from '../public-dns/model/status.ts'
import { lookupTimeoutMs } from './limits.ts'

/** The cluster's public DNS. Without a provider, the settings have no domains. */
export interface PublicDns {
  readonly settings: DnsSettings
  readonly status: DnsStatus | undefined
}

/**
 * Whether a namespace may prove a host by DNS: only if the host is assigned to it, or if Shoal manages the records for
 * it. Otherwise a tenant could get a certificate for any name in the zone.
 */
export function mayUseDns(host: string, namespace: string, { settings, status }: PublicDns): boolean {
  if (isAssigned(host, namespace, settings)) return true
  if (domainOf(host, settings.domains) === undefined || !isAllowed(host, namespace, settings)) return false
  const entry = status?.hosts.find((one) => one.host === host)
  return entry?.state === 'managed' && entry.namespace === namespace && entry.problem?.level !== 'broken'
}

/** Whether the address records of a host may be about to be created. */
export function awaitsRecords(host: string, { settings, status }: PublicDns): boolean {
  if (host.startsWith('*') || domainOf(host, settings.domains) === undefined) return false
  const { state = 'pending', problem } = status?.hosts.find((one) => one.host === host) ?? {}
  return state === 'pending' && (status?.problem ?? problem) === undefined
}

function resolverAt(servers: readonly string[]): Resolver {
  const resolver = new Resolver({ timeout: lookupTimeoutMs, tries: 1 })
  if (servers.length > 0) resolver.setServers(servers)
  return resolver
}

/** Whether the server has the record; undefined if it cannot be asked. */
async function hasRecord(resolver: Resolver, { name, value }: Challenge): Promise<boolean | undefined> {
  try {
    return (await resolver.resolveTxt(name)).some((parts) => parts.join('') === value)
  } catch (error) {
    return ['ENOTFOUND', 'ENODATA'].includes(failureCode(error) ?? '') ? false : undefined
  }
}

async function fulfilled(lookups: readonly Promise<string[]>[]): Promise<readonly string[]> {
  return (await Promise.allSettled(lookups)).flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
}

/** Asks the zone's own servers, since a resolver would cache that the record is missing. It is the last resort. */
async function isVisible(challenge: Challenge, zone: string, resolver: Resolver): Promise<boolean> {
  const names = await fulfilled([resolver.resolveNs(zone)])
  const addresses = await fulfilled(names.map((name) => resolver.resolve4(name)))
  const answers = await Promise.all(addresses.map((address) => hasRecord(resolverAt([address]), challenge)))
  if (answers.includes(false)) return false
  return answers.includes(true) || (await hasRecord(resolver, challenge)) === true
}

/** Whether all records are written and have reached the name servers. `resolvers` replace the machine's own. */
export async function havePropagated(
  challenges: readonly Challenge[],
  { settings, status }: PublicDns,
  resolvers: readonly string[],
): Promise<boolean> {
  const published = status?.challenges.filter(({ isPublished }) => isPublished).map(({ value }) => value) ?? []
  if (!challenges.every(({ value }) => published.includes(value))) return false
  const checks = challenges.map((one) => isVisible(one, zoneOf(one.name, settings) ?? one.name, resolverAt(resolvers)))
  return (await Promise.all(checks)).every(Boolean)
}
