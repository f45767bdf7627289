// Carries out the plans for one zone. Every record is noted in the status before it is written, so a peer that takes
// over knows all that the previous one may have left.
import { type ProviderFault, providerFailed } from './errors.ts'
import { type DnsSettings, zoneOf } from './model/settings.ts'
import { type Challenge, type DnsProblem, type HostEntry } from './model/status.ts'
import { failedTrial, providerProblem } from './problems.ts'
import { namesToRead, planRecords } from './record-plan.ts'
import type { StatusDraft } from './store.ts'
import type { Change, DnsRecord, Zone } from './types.ts'

/** What one zone is synchronized with. */
export interface ZoneJob {
  readonly name: string
  readonly zone: Zone
  readonly settings: DnsSettings
  readonly draft: StatusDraft
  /** Those that pending orders need, in all zones. */
  readonly challenges: readonly Challenge[]
  /** Counts a host that is to be added or removed. False if it must wait. */
  readonly admitHost: () => boolean
  /** Takes a problem that belongs to no single host. */
  readonly report: (problem: DnsProblem) => void
  readonly nowMs: number
}

/** Changes for one name, and what their outcome does to the draft. */
interface Update {
  readonly name: string
  readonly changes: readonly Change[]
  readonly succeeded: () => void
  readonly failed: (problem: DnsProblem) => void
}

/** Whether two records or challenges have the same name and value. */
export const isSameText = (a: Challenge, b: Challenge): boolean => a.name === b.name && a.value === b.value

/** Reserved for documentation (RFC 5737). */
const addressesAt = (name: string): readonly DnsRecord[] =>
  ['192.0.2.1', '192.0.2.2'].map((value) => ({ name, type: 'A', value }))

/** Each change is an update of its own, so the deletions also clean up after a failure or an interrupted trial. */
async function trial({ zone, draft }: ZoneJob, records: readonly DnsRecord[]): Promise<ProviderFault | undefined> {
  const additions = records.map((record): Change[] => [{ action: 'add', record }])
  // The last one goes first, which reveals a provider that always deletes the first of a set.
  const deletions = records.toReversed().map((record): Change[] => [{ action: 'delete', record }])
  await draft.announceWrite()
  const faults = await zone.apply([...additions, ...deletions])
  return faults.find((fault) => fault !== undefined)
}

/**
 * Tries new settings with test records. No visitor asks for their names, except for the bare domain, which gets an
 * extra TXT value.
 *
 * Rejects with `providerFailed` unless each domain takes two TXT records of one name. Other failures become warnings:
 * a key may be limited on purpose, such as to the records of DNS-01.
 */
export async function verifyZone(job: ZoneJob): Promise<readonly DnsProblem[]> {
  const { name: zone, settings, draft } = job
  const textsAt = (name: string, numbers: readonly number[]): readonly DnsRecord[] =>
    numbers.map((number) => ({ name, type: 'TXT', value: `${draft.status.cluster}-${number}` }))
  const warnings: DnsProblem[] = []
  const warn = (feature: string, fault: ProviderFault | undefined): void => {
    if (fault !== undefined) warnings.push(failedTrial(feature, fault))
  }
  for (const domain of settings.domains.filter((one) => zoneOf(one, settings) === zone)) {
    // This proves that a write keeps the other values of a name, before one is made beside the owner's SPF record.
    const fault = await trial(job, textsAt(`_shoal-check.${domain}`, [1, 2]))
    if (fault !== undefined) throw providerFailed.make(fault)
    const wildcardFault = await trial(job, addressesAt(`*.shoal-check.${domain}`))
    warn(`a wildcard in ${domain}`, wildcardFault)
    if (wildcardFault !== undefined)
      warn(`two addresses for a host in ${domain}`, await trial(job, addressesAt(`shoal-check.${domain}`)))
    if (domain === zone) warn(`the bare domain ${zone}`, await trial(job, textsAt(zone, [1])))
  }
  return warnings
}

function hostUpdates(job: ZoneJob, hosts: readonly HostEntry[], records: readonly DnsRecord[]): readonly Update[] {
  const { name: zone, settings, draft, nowMs } = job
  const world = { ...draft.status, zone, settings, records, nowMs }
  const put = (entry: HostEntry): void =>
    draft.set({ hosts: draft.status.hosts.map((one) => (one.host === entry.host ? entry : one)) })
  // A failover goes first.
  const ordered = hosts.toSorted((a, b) => Number(b.state === 'managed') - Number(a.state === 'managed'))
  return ordered.flatMap((entry): readonly Update[] => {
    const { changes, after } = planRecords(entry, world)
    if (changes.length === 0) {
      put(after)
      return []
    }
    if (after.state !== entry.state && !job.admitHost()) return []
    const deleted = changes.filter(({ action, record }) => action === 'delete' && record.name === entry.host)
    const addresses = [...entry.addresses, ...after.addresses, ...deleted.map(({ record }) => record.value)]
    const during = { ...entry, addresses: [...new Set(addresses)] }
    put(during)
    return [
      { name: entry.host, changes, succeeded: () => put(after), failed: (problem) => put({ ...during, problem }) },
    ]
  })
}

function challengeUpdate(
  { draft, challenges, report }: ZoneJob,
  challenge: Challenge,
  records: readonly DnsRecord[],
): Update {
  const { name, value } = challenge
  const isWanted = challenges.some((one) => isSameText(one, challenge))
  const present = records.filter((record) => isSameText(record, challenge))
  const additions: Change[] = present.length === 0 ? [{ action: 'add', record: { name, type: 'TXT', value } }] : []
  const published = isWanted ? [{ name, value, isPublished: true }] : []
  return {
    name,
    changes: isWanted ? additions : present.map((record) => ({ action: 'delete', record })),
    succeeded: () =>
      draft.set({
        challenges: draft.status.challenges.flatMap((one) => (isSameText(one, challenge) ? published : one)),
      }),
    failed: report,
  }
}

/**
 * Brings the zone in line with the draft. Returns whether all updates succeeded, and rejects with `providerFailed` if
 * the zone is unavailable.
 */
export async function syncZone(job: ZoneJob): Promise<boolean> {
  const { name, zone, settings, draft } = job
  const hosts = draft.status.hosts
    .filter(({ host }) => zoneOf(host, settings) === name)
    .filter(({ scope, addresses }) => scope !== 'none' || addresses.length > 0)
  const challenges = draft.status.challenges.filter((one) => zoneOf(one.name, settings) === name)
  const names = [name, ...hosts.flatMap(({ host }) => namesToRead(host, name)), ...challenges.map((one) => one.name)]
  const records = await zone.read([...new Set(names)])
  const all = [...hostUpdates(job, hosts, records), ...challenges.map((one) => challengeUpdate(job, one, records))]
  for (const update of all) if (update.changes.length === 0) update.succeeded()
  const updates = all.filter(({ changes }) => changes.length > 0)
  if (updates.length === 0) return true
  await draft.announceWrite()
  const faults = await zone.apply(updates.map(({ changes }) => changes))
  for (const [index, update] of updates.entries()) {
    const fault = faults[index]
    if (fault === undefined) update.succeeded()
    else update.failed(providerProblem(update.name, fault))
  }
  return faults.every((fault) => fault === undefined)
}
