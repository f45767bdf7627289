// Which name servers Pods get that are to resolve names as the machine does. It is read for each Pod, as DHCP and VPNs
// change it. Many machines ask a program of their own at a loopback address (systemd-resolved, dnsmasq,
// NetworkManager), which no Pod can reach: these keep the servers behind them in a file, and without one the cluster's
// DNS asks in the Pod's place.
import { readFile } from 'node:fs/promises'
import { ifMissing } from '../platform/failures.ts'
import { parseResolverConfig, withoutLoopback } from './spec/dns.ts'
import type { ResolverConfig } from './spec/dns.ts'

const ownFile = '/etc/resolv.conf'
const filesBehind = [
  '/run/systemd/resolve/resolv.conf',
  '/run/NetworkManager/no-stub-resolv.conf',
  '/run/dnsmasq/resolv.conf',
] as const

export interface ResolverOptions {
  /** Containers in the machine's network reach its loopback addresses. */
  readonly inHostNetwork: boolean
  /** Servers that can be reached if the machine names none. */
  readonly otherwise: readonly string[]
  /** Where files lie; for tests. */
  readonly root?: string
}

/** What a Pod's resolver is to be told of the machine's. */
export async function readResolver({ inHostNetwork, otherwise, root = '' }: ResolverOptions): Promise<ResolverConfig> {
  const read = async (path: string): Promise<ResolverConfig> =>
    parseResolverConfig(await readFile(`${root}${path}`, 'utf8').catch(ifMissing('')))
  const own = await read(ownFile)
  if (inHostNetwork) return own
  for (const path of [ownFile, ...filesBehind]) {
    const found = withoutLoopback(await read(path))
    if (found.servers.length > 0) return found
  }
  return { ...own, servers: otherwise }
}
