// Carries out the plans for one zone. Every record is noted in the status before it is written, so a peer that takes
// over knows all that the previous one may have left.
import { providerFailed } from './errors.ts'
import { type DnsSettings, zoneOf } from './model/settings.ts'
import { type Challenge, type DnsProblem, type HostEntry } from './model/status.ts'
import { providerProblem } from './problems.ts'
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

/** Writes, reads and deletes test records in each domain of the zone. Rejects with `providerFailed`. */
export async function verifyZone({ name, zone, settings, draft }: ZoneJob): Promise<void> {
  // Two of one name: a provider that keeps only one could not list several nodes.
  const values = [1, 2].map((number) => `${draft.status.cluster}-${number}`)
  const tests = settings.domains
    .filter((domain) => zoneOf(domain, settings) === name)
    .flatMap((domain) => values.map((value): DnsRecord => ({ name: `_shoal-check.${domain}`, type: 'TXT', value })))
  const isAmong = (records: readonly DnsRecord[], one: DnsRecord) => records.some((other) => isSameText(one, other))

  async function apply(action: Change['action'], records: readonly DnsRecord[]) {
    await draft.announceWrite()
    const faults = await zone.apply(records.map((record) => [{ action, record }]))
    return faults.find((fault) => fault !== undefined)
  }

  // Adding fails at some providers if an interrupted test has left its record, so the listing decides.
  const addFault = await apply('add', tests)
  const listed = await zone.read([...new Set(tests.map((test) => test.name))]).catch((error: unknown) => {
    throw addFault === undefined ? error : providerFailed.make(addFault, error)
  })
  const written = listed.filter((record) => isAmong(tests, record))
  const deleteFault = written.length === 0 ? undefined : await apply('delete', written)
  if (!tests.every((test) => isAmong(written, test)))
    throw providerFailed.make(addFault ?? { reason: 'ProviderFailed', detail: 'a test record did not appear' })
  if (deleteFault !== undefined) throw providerFailed.make(deleteFault)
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
