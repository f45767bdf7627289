// No packet that belongs in the tunnel leaves a node's cable while any one guard is missing. No daemon runs, so nothing
// is repaired. tcpdump watches the cable; with two guards missing it must see packets.
import { deepEqual } from 'node:assert/strict'
import { onOwnMachine, sources, withPod } from '../../support/network/own-machine.ts'

const pods = ['10.244.2.9', 'fd00:10:244:2::9']
const nodes = ['10.248.0.2', 'fd00:10:248::2']
const services = ['10.96.0.80', 'fd00:10:96::80']

const node = `${withPod}
import { batch } from '${sources}/network/iproute.ts'
import { keepRoutingRules } from '${sources}/network/kernel/routes.ts'
import { transact } from '${sources}/network/nft.ts'
import { forward } from '${sources}/network/overlay/forwarding.ts'
import { elementsOf, wholeTable } from '${sources}/network/proxy/rules.ts'
import { guardLines, ownEndLines, routeChange, routesOf } from '${sources}/tunnel/plan.ts'
import { tunnelRules } from '${sources}/tunnel/rules.ts'
const own = { range: '10.248.0.0/22', pods: '10.244.0.0/16', hasIpv6: true, id: 1 }
sh(\`ip link add wan up type veth peer name router; ip link set router up
  ip addr add 192.0.2.1/24 dev wan; ip addr add 2001:db8::1/64 dev wan nodad
  for to in 192.0.2.2 2001:db8::2; do
    ip neigh add $to lladdr 02:00:00:00:00:02 dev wan; ip route add default via $to
  done
  ip link add shoal.wg type veth peer name tunnel; ip link set shoal.wg arp off; ip link set tunnel up
  nsenter -t \${pod.pid} -n ip route add default via fd00::1
  nsenter -t \${pod.pid} -n ip neigh add fd00::1 lladdr 02:01:0a:f4:01:00 dev eth0\`)
forward(['IPv4', 'IPv6'])
await transact(tunnelRules({ ...own, port: 7447, listensAt: [] }, false))
const routes = routesOf(own, [{ id: 2, podCidr: '10.244.2.0/24', mtu: 1420 }])
await batch('ip', [...guardLines(own), ...ownEndLines(own, 1420), ...routeChange(own, new Map(), routes)])
await keepRoutingRules({ networks: [], services: { networks: ['10.96.0.0/16', 'fd00:10:96::/112'], bridge: 'shoal0' } })
for (const [at, family] of ['IPv4', 'IPv6'].entries()) {
  const frontend = { address: ${JSON.stringify(services)}[at], protocol: 'udp', port: 9 }
  const rule = { frontend, backends: [{ address: ${JSON.stringify(pods)}[at], port: 9 }] }
  const [podCidr, clusterCidr] = [['10.244.1.0/24', own.pods], ['fd00::/64', 'fd00::/16']][at]
  await transact(wholeTable({ family, podCidr, clusterCidr, outside: 'wan' }, elementsOf([rule], [], family)))
}`

/** The destinations of the packets on the cable, after these commands. The Pod's last packets are for the outside. */
const leakedAfter = (...damages: readonly string[]): unknown =>
  onOwnMachine(`${node}
    sh(${JSON.stringify(damages.join('\n'))})
    const tcpdump = spawn('tcpdump', ['-Z', 'root', '--immediate-mode', '-nl', '-i', 'wan', 'udp port 9'])
    let [said, seen] = ['', '']
    tcpdump.stderr.on('data', (chunk) => (said += chunk))
    tcpdump.stdout.on('data', (chunk) => (seen += chunk))
    await until(() => said.includes('listening'))
    const sending = (targets) => 'for to in ' + targets + '; do echo secret 2> /dev/null > /dev/udp/$to/9 || true; done'
    sh(sending('${[...pods, ...nodes].join(' ')}'))
    const ofPod = sending('${[...pods, ...nodes, ...services].join(' ')} 192.0.2.2 2001:db8::2')
    await once(inPod('bash', '-c', ofPod), 'exit')
    await until(() => seen.includes('> 192.0.2.2.9') && seen.includes('> 2001:db8::2.9'))
    const targets = [...seen.matchAll(/> (\\S+)\\.9:/g)].map(([, target]) => target)
    answer([...new Set(targets)].filter((target) => !['192.0.2.2', '2001:db8::2'].includes(target)).sort())`)

const noDevice = 'ip link del shoal.wg'
const noRoutes = 'ip route flush type unreachable; ip -6 route flush type unreachable'
const noTables = 'nft flush ruleset'
const noRules = 'ip rule del priority 32701; ip -6 rule del priority 32701'
const otherTable = `for to in 192.0.2.2 2001:db8::2; do ip route add default via $to table 52; done
  ip rule add priority 5270 iif shoal0 lookup 52; ip -6 rule add priority 5270 iif shoal0 lookup 52`

describe('e2e / packets in clear', function () {
  this.timeout(60_000)

  for (const [what, damage] of Object.entries({
    'the unreachable routes are gone': noRoutes,
    'all tables are gone': noTables,
    'the routing rules are gone': noRules,
    "another program's routing table comes first": otherTable,
  })) {
    it(`none if ${what}`, () => deepEqual(leakedAfter(damage), []))
    it(`none if ${what}, and the tunnel is away`, () => deepEqual(leakedAfter(damage, noDevice), []))
  }

  it('those for Pods and nodes if the tunnel, the routes and the tables are gone', () => {
    deepEqual(leakedAfter(noDevice, noRoutes, noTables), [...pods, ...nodes].sort())
  })

  it('those for Services if the tables and the routing rules are gone', () => {
    deepEqual(leakedAfter(noTables, noRules), services)
  })
})
