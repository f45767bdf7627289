// A client, an entry node, and another node with a Pod, in a real kernel. Like WireGuard, the link between the nodes
// carries only the cluster's addresses. Both nodes check reverse paths strictly.
import { type ClientNode, clientRules } from '../../../node/network/clients/rules.ts'
import type { PodRanges } from '../../../node/network/clients/stand-in.ts'
import type { Rule } from '../../../node/network/proxy/model.ts'
import { elementsOf, wholeTable } from '../../../node/network/proxy/rules.ts'
import { onOwnMachine, sources } from './own-machine.ts'

/** The Pod ranges of node 1, the entry, or 2, the home. */
export const rangesOf = (node: number): readonly PodRanges[] => [
  { family: 'IPv4', podCidr: `10.244.${node}.0/24`, clusterCidr: '10.244.0.0/14' },
  { family: 'IPv6', podCidr: `fd00:10:244:${node}::/64`, clusterCidr: 'fd00:10:244::/48' },
]
/** The node that the client connects to. */
export const entry: ClientNode = { podCidr: '10.244.1.0/24', hasDevice: true, isTrusted: true, addresses: [] }
/** The node with the Pod. */
export const home: ClientNode = { ...entry, podCidr: '10.244.2.0/24' }
/** The Pod's addresses. */
export const pod = ['10.244.2.2', 'fd00:10:244:2::2'] as const

const rule = (protocol: 'tcp' | 'udp', port: number, address: string, admitted?: string): Rule => ({
  frontend: { address: address.includes(':') ? 'node6' : 'node', protocol, port },
  backends: [{ address, port: port === 7 ? 7 : 80 }],
  stickySeconds: undefined,
  sources: admitted === undefined ? undefined : [admitted],
})
const rules = [
  ...pod.flatMap((address) => [rule('tcp', 80, address), rule('tcp', 7, address), rule('udp', 7, address)]),
  rule('tcp', 81, pod[0], '192.0.2.3'),
  rule('tcp', 81, pod[1], '2001:db8::3'),
  rule('tcp', 82, '10.248.0.2'),
]

/** A step that loads rules. */
export const nft = (where: string, text: string): string => `${where} nft -f - <<'NFT'\n${text}\nNFT`
/** A step that loads the entry node's rules. */
export const atEntry = (own: ClientNode, other: ClientNode): string => nft('', clientRules(rangesOf(1), own, [other]))
/** A step that loads the other node's rules. */
export const atHome = (other: ClientNode): string => nft('at home', clientRules(rangesOf(2), home, [other]))

function nodeSetUp(where: string, node: number): string {
  const ranges = rangesOf(node)
  const tables = ranges.map((one) => wholeTable({ ...one, outside: 'wan' }, elementsOf(rules, [], one.family)))
  return `${where} sysctl -q net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv4.conf.all.rp_filter=1
${where} ip -batch - <<IP
link set shoal.wg mtu 1280 up
addr add 10.248.0.${node}/24 dev shoal.wg
addr add fd00:10:248::${node}/64 dev shoal.wg
route add 10.244.${3 - node}.0/24 via 10.248.0.${3 - node}
route add fd00:10:244:${3 - node}::/64 via fd00:10:248::${3 - node}
IP
${nft(where, tables.join('\n'))}
${where} nft 'table inet wg { chain allowed { type filter hook prerouting priority -500
  iifname shoal.wg ip saddr != 10.0.0.0/8 drop; iifname shoal.wg ip6 saddr 2000::/3 drop; }; }'
${where} ${process.execPath} --input-type=module <<'JS'
import { setUpDevice } from '${sources}/network/clients/device.ts'
for (const _ of [1, 2]) await setUpDevice('10.244.${node}.0/24', ${JSON.stringify(ranges)}, 1420)
JS`
}

const setUp = `
at() { nsenter --net=/run/netns/$1 "\${@:2}"; }
sysctl -q net.ipv6.conf.default.accept_dad=0
for name in client home pod; do
  ip netns add $name; at $name ip link set lo up; at $name sysctl -q net.ipv6.conf.default.accept_dad=0
done
wire() {
  at $1 ip link set eth0 up
  for address in "\${@:4}"; do at $1 ip addr add $address dev eth0; done
  at $1 ip route add default via $2; at $1 ip route add default via $3
}
ip link add wan up type veth peer name eth0 netns client
for address in 192.0.2.1/24 192.168.1.1/24 2001:db8::1/64; do ip addr add $address dev wan; done
wire client 192.0.2.1 2001:db8::1 192.0.2.{2,3}/24 192.168.1.2/24 2001:db8::{2,3}/64
ip link add shoal.wg type veth peer name shoal.wg netns home
at home ip link add shoal0 mtu 1420 up type veth peer name eth0 mtu 1420 netns pod
for address in 10.244.2.1/24 fd00:10:244:2::1/64; do at home ip addr add $address dev shoal0; done
wire pod 10.244.2.1 fd00:10:244:2::1 ${pod[0]}/24 ${pod[1]}/64
serve() {
  at $1 ${process.execPath} -e "
    net.createServer((socket) => socket.end(socket.remoteAddress.replace('::ffff:', ''))).listen(80)
    net.createServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket)).listen(7)
    const udp = dgram.createSocket('udp6', (data, from) => udp.send(data, from.port, from.address)).bind(7)"
}
for name in home pod; do serve $name &> /dev/null & done
${nodeSetUp('', 1)}
${nodeSetUp('at home', 2)}
${atEntry(entry, home)}
${atHome(entry)}
for name in home pod; do until at $name ss -Hlun sport 7 | grep -q .; do sleep 0.05; done; done
seen() { at client socat -u TCP:$2,bind=$1,connect-timeout=2 - 2> /dev/null && echo || echo closed; }
both() { seen 192.0.2.$1 192.0.2.1:$2; seen [2001:db8::$1] [2001:db8::1]:$2; }
`

/** The lines that these steps print. `both CLIENT PORT` prints the addresses that the Pod sees, or `closed`. */
export const outputOf = (...steps: readonly string[]): unknown =>
  onOwnMachine(`answer(sh(${JSON.stringify(setUp + steps.join('\n'))}).split('\\n'))`)
