// The steps by which a restored cluster takes over from the original: it looks whether that still responds, ends the
// rehearsal, and adopts the DNS names.
import { nodesPrefix, objectsUnder, rehearsalIn } from '../../backup/state/objects.ts'
import type { Origin, OriginReport, PendingHost } from '../../base/restoring/status.ts'
import type { Client } from '../../client/client.ts'
import { ifNotFound, isConflict } from '../../client/errors.ts'
import { configMaps, namespaces } from '../../client/resource-types.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import { rehearsalAnnotation, rehearsalNamespace } from '../../objects/returning/rehearsal.ts'
import { tryPort } from '../../platform/refusal.ts'
import {
  dnsName,
  dnsNamespace,
  dnsProblemText,
  type HostEntry,
  readDnsStatus,
  statusData,
} from '../../public-dns/model/status.ts'
import { otherCluster } from '../../public-dns/problems.ts'
import type { StateReader } from '../../store/types.ts'

const connectTimeoutMs = 2_000

/** An endpoint of the original that accepts connections. A reinstalled server has its old address, and does not count. */
export async function respondingEndpoint(store: StateReader, { endpoints }: Origin): Promise<string | undefined> {
  const own = objectsUnder<Node>(store, nodesPrefix).flatMap(({ status }) => status?.addresses ?? [])
  const responds = async (endpoint: string): Promise<boolean> => {
    const [, host, port] = /^(.+):(\d+)$/.exec(endpoint) ?? []
    if (host === undefined || own.some(({ address }) => address === host)) return false
    return (await tryPort(host, Number(port), connectTimeoutMs)) === 'open'
  }
  const results = await Promise.all(endpoints.map(responds))
  return endpoints[results.indexOf(true)]
}

/** Starts a rehearsal, or ends it if there is no origin. */
export async function setRehearsal(client: Client, origin: Origin | undefined): Promise<void> {
  const annotations = { [rehearsalAnnotation]: origin === undefined ? null : JSON.stringify(origin) }
  await client.resource(namespaces).patch(rehearsalNamespace, undefined, { metadata: { annotations } })
}

/** The rehearsal that is in progress, if any. */
export async function describeRehearsal(store: StateReader): Promise<OriginReport | undefined> {
  const origin = rehearsalIn(store)
  return origin && { ...origin, isRehearsal: true, respondsAt: await respondingEndpoint(store, origin) }
}

/** Records that somebody has set by hand since the backup are not the original's. */
const isOfOtherCluster = ({ host, problem }: HostEntry): boolean => problem?.reason === otherCluster(host).reason

/** Those of the hosts that this cluster does not manage yet. With `adopts`, it asks for those of another cluster. */
export async function pendingHosts(
  client: Client,
  hosts: readonly string[],
  adopts: boolean,
): Promise<readonly PendingHost[]> {
  const api = client.resource(configMaps)
  const configMap = await api.get(dnsName, dnsNamespace).catch(ifNotFound(undefined))
  const status = readDnsStatus(configMap)
  if (configMap === undefined || status === undefined) return hosts.map((host) => ({ host }))
  const isDue = (entry: HostEntry): boolean =>
    hosts.includes(entry.host) && isOfOtherCluster(entry) && entry.adopt !== true
  if (adopts && status.hosts.some(isDue)) {
    const marked = status.hosts.map((entry): HostEntry => (isDue(entry) ? { ...entry, adopt: true } : entry))
    await api.update({ ...configMap, data: statusData({ ...status, hosts: marked }) }).catch((error: unknown) => {
      // The controller has written meanwhile. The hosts stay pending, so the command asks again.
      if (!isConflict(error)) throw error
    })
  }
  return hosts.flatMap((host) => {
    const entry = status.hosts.find((one) => one.host === host)
    if (entry?.state === 'managed') return []
    const problem = status.problem ?? entry?.problem
    return { host, problem: problem && dnsProblemText(problem) }
  })
}
