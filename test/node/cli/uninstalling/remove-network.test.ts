// remove-network.sh in a network namespace of its own, against the rules and routes that the daemon's code makes.
import { equal } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { openingCommand, openings } from '../../../../node/network/firewall/plan.ts'
import { bridgeName } from '../../../../node/network/overlay/cni.ts'
import { elementsOf, wholeTable } from '../../../../node/network/proxy/rules.ts'
import { refusalMetric } from '../../../../node/tunnel/limits.ts'
import { tunnelOpenings } from '../../../../node/tunnel/openings.ts'

const script = join(import.meta.dirname, '../../../../node/cli/uninstalling/remove-network.sh')
const context = {
  family: 'IPv4',
  podCidr: '10.8.1.0/24',
  clusterCidr: '10.8.0.0/14',
  serviceCidr: '10.96.0.0/12',
  dnsAddress: '10.96.0.10',
  outside: 'eth0',
} as const

const ofOthers = `ip link set lo up
ip route add unreachable 192.0.2.0/24
ip route add unreachable default metric ${refusalMetric}
nft 'add table inet mine; add chain inet mine input; add chain inet mine forward'
nft 'add rule inet mine forward ip saddr 10.0.0.0/8 counter accept; add rule inet mine input iifname "${bridgeName}" drop'
for program in iptables-nft iptables-legacy; do
  for chain in INPUT FORWARD; do $program -A $chain -s 10.0.0.0/8 -j ACCEPT; done
done`

const ofPods = openings(context, bridgeName).flatMap((one) => [one, one.replaces ?? []].flat())
const wanted = [...ofPods, ...tunnelOpenings({ peers: 7447, api: 6443, kubelet: 10250 })]
const inNftables = wanted.map((one) =>
  openingCommand({ family: 'inet', table: 'mine', name: one.hook, hook: one.hook }, one),
)
const inIptables = wanted.map(({ hook, options }) => `$program -I ${hook.toUpperCase()} ${options.join(' ')} -j ACCEPT`)
const ofShoal = `nft -f - <<'END'
${wholeTable(context, elementsOf([]))}
${inNftables.join('\n')}
END
for program in iptables-nft iptables-legacy; do ${inIptables.join('; ')}; done
ip link add ${bridgeName} type bridge
ip address add ${context.dnsAddress}/32 dev lo
ip route add unreachable ${context.clusterCidr} metric ${refusalMetric}
ip link add shoal.in type vxlan id 1 dstport 7449
ip rule add priority 89 to ${context.clusterCidr} fwmark 0x53000000 lookup 7449 protocol kernel
ip rule add priority 89 fwmark 0/0xff000000 iif shoal.in blackhole protocol kernel
ip rule add priority 32700 to 10.96.0.0/12 iif ${bridgeName} lookup main suppress_prefixlength 0 protocol kernel
ip rule add priority 32701 to 10.96.0.0/12 iif ${bridgeName} blackhole protocol kernel
ip rule add priority 90 to ${context.clusterCidr} lookup main suppress_prefixlength 0`

describe('cli / uninstalling / remove-network', () => {
  it("removes all of Shoal's and nothing else, and may be repeated", function () {
    this.timeout(60_000)
    const show = 'nft list ruleset; iptables-legacy -S; ip -4 route; ip rule; ip -brief address; echo ==='
    // The machine's own firewalld is out of reach.
    const steps = ['mount -t tmpfs tmpfs /run', ofOthers, show, ofShoal, '"$0"; "$0"', show].join('\n')
    const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
    const ran = spawnSync('unshare', [...user, '--net', '--mount', 'sh', '-ec', steps, script], { encoding: 'utf8' })
    equal(ran.status, 0, ran.stderr)
    const [first, last] = ran.stdout.split('===\n')
    equal(last, first)
  })
})
