// What keeps the DNS records of hosts from following the nodes, as node/public-dns has noted it. Pure.
import type { FindingCode } from '../../base/findings/codes.ts'
import { hasTopic } from '../../base/findings/event-topics.ts'
import { about, broken } from '../../base/findings/finding.ts'
import { dnsLabel, dnsName, dnsNamespace, type DnsProblem, readDnsStatus } from '../../public-dns/model/status.ts'
import type { Answer, Cause } from '../answer.ts'
import { type Item, kinds } from '../kinds.ts'
import { oncePerWorld, type World } from '../world.ts'

/** Undefined if the cluster has no DNS provider, or the user may not know. */
export const dnsStatusIn = oncePerWorld((world) =>
  readDnsStatus(world.marked(kinds.configMaps, dnsNamespace, dnsLabel)?.[0]),
)

function causesOf(problem: DnsProblem | undefined, code: FindingCode = 'dns-record'): readonly Cause[] {
  if (problem === undefined) return []
  const { level: severity, what: cause, remedy, detail } = problem
  return [{ code, severity, cause, remedy, ...(detail === undefined ? {} : { figures: [detail] }) }]
}

/** What is wrong with the records of one host. */
export function recordCauses(host: string, world: World): readonly Cause[] {
  const status = dnsStatusIn(world)
  const entry = status?.hosts.find((one) => one.host === host)
  if (entry?.problem !== undefined) return causesOf(entry.problem)
  return entry?.state === 'pending' ? causesOf(status?.problem, 'dns-updates') : []
}

/** The same from the events of its Ingress, for users who may not read the status. Undefined if there are none. */
export function recordCausesByEvents(host: string, owner: Item, world: World): readonly Cause[] | undefined {
  const last = world
    .eventsOf(owner, 'DnsPublished')
    .findLast((event) => event.source?.component === 'public-dns' && hasTopic(event, host))
  return last && (last.type === 'Warning' ? [broken('dns-record', `${host} has a problem in DNS`, last.message)] : [])
}

/** The provider, and each host of the surveyed namespaces. */
export function whyPublicDns(world: World): readonly Answer[] {
  const status = dnsStatusIn(world)
  if (status === undefined) return []
  const hosts = status.hosts.filter((one) => one.unusedSinceMs === undefined && world.surveys(one.namespace))
  const general = [status, ...status.nodes].flatMap(({ problem }) => problem ?? [])
  const causes = [
    ...general.flatMap((problem) => causesOf(problem, 'dns-updates').map((cause) => about(problem.reason, cause))),
    ...hosts.flatMap(({ host, problem }) => causesOf(problem).map((cause) => about(host, cause))),
  ]
  const subject = { kind: { ...kinds.configMaps, kind: 'DNS records' }, namespace: dnsNamespace, name: dnsName }
  return [{ subject, causes, well: '' }]
}
