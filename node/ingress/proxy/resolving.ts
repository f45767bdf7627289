// Finds the addresses of hosts outside the cluster, and remembers them for a short time. Backends are resolved as Pods
// resolve them, so that coredns-custom applies, and else with the node's resolver.
import type { LookupAddress } from 'node:dns'
import { lookup, Resolver } from 'node:dns/promises'
import type { LookupFunction } from 'node:net'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { ingressRemembered, ingressResolvedMs } from '../../network/limits.ts'
import { isForNodeAlone } from '../model/ingress/destinations.ts'
import { Recent } from './annotated/recent.ts'

type Addresses = Promise<readonly LookupAddress[]>

/** After this time without an answer from the cluster's DNS server, the node's resolver is asked. */
const clusterDnsTimeoutMs = 2_000
const clusterDnsKey = 'shoal.dev/cluster-dns'

/** Names the cluster's DNS server as `address:port`, for this thread and for those that it starts later. */
export const useClusterDns = (server: string | undefined): void => setEnvironmentData(clusterDnsKey, server)

function remembering(resolve: (host: string) => Addresses): (host: string) => Addresses {
  const resolved = new Recent<{ readonly untilMs: number; readonly addresses: Addresses }>(ingressRemembered)
  return (host) => {
    const known = resolved.get(host)
    if (known !== undefined && known.untilMs >= performance.now()) return known.addresses
    const addresses = resolve(host)
    resolved.set(host, { untilMs: performance.now() + ingressResolvedMs, addresses })
    return addresses
  }
}

/** By the node's resolver. A name that cannot be resolved has none, and the client is told that no server answers. */
export const addressesOf = remembering((host) => lookup(host, { all: true }).catch(() => []))

async function inClusterDns(host: string): Addresses {
  const server = getEnvironmentData(clusterDnsKey)
  if (typeof server !== 'string') return []
  const resolver = new Resolver({ timeout: clusterDnsTimeoutMs, tries: 1 })
  resolver.setServers([server])
  const [four, six] = await Promise.all([
    resolver.resolve4(host).catch(() => []),
    resolver.resolve6(host).catch(() => []),
  ])
  return [...four.map((address) => ({ address, family: 4 })), ...six.map((address) => ({ address, family: 6 }))]
}

const backendAddressesOf = remembering(async (host) => {
  const addresses = await inClusterDns(host)
  return addresses.length > 0 ? addresses : addressesOf(host)
})

/** For connections to a backend by name. It judges the very addresses that are dialled, since DNS may change. */
export const lookupBackend: LookupFunction = (host, options, found) => {
  void backendAddressesOf(host).then((all) => {
    const allowed = all.filter(({ address }) => !isForNodeAlone(address))
    const [first] = allowed
    if (first === undefined) found(new Error(`${host} has no address that may be published`), [])
    else found(null, options.all === true ? allowed : first.address, first.family)
  })
}
