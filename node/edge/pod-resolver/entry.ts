// A process that answers at 127.0.0.11 in a Pod with DNS servers of its own, as Docker's embedded server does. It asks
// them from the Pod's network namespace, so that the Pod's routes, VPN and network policies apply to its queries. It
// outlives the daemon and ends with the sandbox. Its argument is its settings as JSON.
import { once } from 'node:events'
import { createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { assert } from '../../../protocol/base/assert.ts'
import { silentLogger } from '../../base/logger.ts'
import { noMetrics } from '../../base/metrics.ts'
import { DnsServer } from '../../network/dns/server.ts'
import { ZoneCopy } from '../../network/dns/zone-copy.ts'
import { transact } from '../../network/nft.ts'
import { dockerResolverAddress as address } from '../../objects/docker/annotations.ts'
import { resolverName, type ResolverSettings } from '../../objects/docker/network-settings.ts'
import { systemClock } from '../../platform/clock.ts'
import { hasEnded } from '../../platform/process-table.ts'
import { runCommand } from '../../platform/processes.ts'
import { keepThreadPoolAwake } from '../../platform/thread-pool.ts'

const checkEveryMs = 2_000

const { sandboxPid, podAddress, clusterDns, servers }: ResolverSettings = JSON.parse(process.argv[2] ?? '')

/** The server has another port than 53, which a program of the Pod may need on all addresses. */
const rulesFor = (port: number): string => `table ip shoal_own_resolver
delete table ip shoal_own_resolver
table ip shoal_own_resolver {
  chain output {
    type nat hook output priority -101
    ip daddr ${address} meta l4proto { tcp, udp } th dport 53 dnat to ${address}:${port}
  }
}`

/** Binds an abstract socket. Rejects if another resolver in this Pod has it. */
async function holdName(name: string): Promise<void> {
  await once(createServer((socket) => socket.destroy()).listen(`\0${name}`), 'listening')
}

process.title = resolverName
keepThreadPoolAwake()
const { stdout: found } = await runCommand('ip', ['-o', 'address', 'show', 'dev', 'eth0', 'to', podAddress])
assert(found !== '', "the sandbox's process ID has led to its Pod")
await holdName(`only-${resolverName}`)
// No name exists in this domain (RFC 6761), so the server forwards all others.
const zone = new ZoneCopy('', 'invalid')
const server = new DnsServer(
  { view: () => zone, version: () => 0, clock: systemClock(), logger: silentLogger, metrics: noMetrics },
  { address, port: 0, upstreams: () => [clusterDns, ...servers], withoutRecursion: clusterDns },
)
await server.start()
await transact(rulesFor(server.port()))
// A client that keeps its socket would still be led to the port of an earlier resolver.
await runCommand('conntrack', ['-D', '-p', 'udp', '--orig-dst', address])
await holdName(resolverName)
while (!hasEnded(sandboxPid)) await sleep(checkEveryMs)
process.exit()
