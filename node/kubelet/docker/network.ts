// Gives a Pod's network namespace what a Docker container has: a DNS server at 127.0.0.11, and ping for every user.
// Rules inside the namespace lead that address to the cluster's DNS server, so it also works while the daemon is down.
import { dockerResolverAddress } from '../../objects/docker/annotations.ts'
import { dnsServersOf } from '../../objects/docker/network-settings.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { runCommand } from '../../platform/processes.ts'
import { sysctlName } from '../spec/configs.ts'
import { specOf } from '../view.ts'

/** After this time the container starts without these settings. */
const setUpTimeoutMs = 30_000

/** The network namespace of a Pod. */
export interface PodNetwork {
  /** A process in it. */
  readonly pid: number | undefined
  readonly address: string | undefined
  readonly dnsAddress: string | undefined
  readonly isRootless: boolean
}

const redirections = (dnsAddress: string): string =>
  ['udp', 'tcp']
    .map((protocol) => `ip daddr ${dockerResolverAddress} ${protocol} dport 53 dnat to ${dnsAddress}`)
    .join('; ')

/**
 * Queries leave through eth0 from a loopback address, which needs route_localnet. That setting would also let
 * neighbours reach what listens on 127.0.0.1 (CVE-2020-8558), so the first chain drops their packets. A Pod with DNS
 * servers of its own gets its answers from node/edge/pod-resolver.
 */
const rulesFor = (pod: Pod, dnsAddress: string): string => `table ip shoal_resolver
delete table ip shoal_resolver
table ip shoal_resolver {
  chain prerouting {
    type filter hook prerouting priority -300
    iifname != "lo" ip daddr 127.0.0.0/8 drop
    iifname != "lo" ip saddr 127.0.0.0/8 drop
  }
  chain output {
    type nat hook output priority -100
    ${dnsServersOf(pod).length > 0 ? '' : redirections(dnsAddress)}
  }
  chain postrouting {
    type nat hook postrouting priority 100
    ip saddr 127.0.0.0/8 ip daddr ${dnsAddress} masquerade
  }
}
`

/** Takes the Pod's address, which proves that the process ID led to this Pod. */
const checkAddress = `set -e
[ -n "$(ip -o address show dev eth0 to "$1")" ] || { echo "the sandbox does not have the address $1" >&2; exit 1; }`

/** Runs a script in the Pod's network namespace. Returns the reason if it fails. */
async function runInPod(
  pid: number,
  script: string,
  args: readonly string[],
  input: string,
): Promise<string | undefined> {
  const command = ['-t', String(pid), '-n', 'sh', '-c', `${checkAddress}\n${script}`, 'sh', ...args]
  const { status, stderr } = await runCommand('nsenter', command, { input, timeoutMs: setUpTimeoutMs })
  return status === 0 ? undefined : stderr.trim() || `no answer within ${setUpTimeoutMs / 1000} s`
}

/** Runs an nftables transaction in the Pod that has this process and address. Returns the reason if it fails. */
export const loadRules = (pid: number, address: string, rules: string): Promise<string | undefined> =>
  runInPod(pid, 'nft -f -', [address], rules)

/** Its second argument has the groups that may ping. */
const setUpScript = `[ -z "$2" ] || echo "$2" > /proc/sys/net/ipv4/ping_group_range
nft -f -
echo 1 > /proc/sys/net/ipv4/conf/eth0/route_localnet`

/** Empty if the setting stays as it is. In a user namespace the kernel refuses groups that are not mapped. */
function pingGroups(pod: Pod, isRootless: boolean): string {
  const { securityContext, hostUsers } = specOf(pod)
  const isSet = securityContext?.sysctls?.some(({ name }) => sysctlName(name) === 'net.ipv4.ping_group_range')
  return isSet === true || isRootless || hostUsers === false ? '' : '0 2147483647'
}

/** Returns the reason if it fails. Safe to repeat. */
export async function setUpDockerNetwork(pod: Pod, network: PodNetwork): Promise<string | undefined> {
  const { pid, address, dnsAddress, isRootless } = network
  if (pid === undefined || address === undefined) return 'the runtime reports no process or no address of the sandbox'
  if (dnsAddress === undefined) return 'this node has no cluster DNS'
  return runInPod(pid, setUpScript, [address, pingGroups(pod, isRootless)], rulesFor(pod, dnsAddress))
}
