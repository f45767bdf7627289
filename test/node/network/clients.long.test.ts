// Client addresses and limits in a real kernel: a client, an entry node, and another node with a Pod. Like WireGuard,
// the link between the nodes carries only the cluster's addresses. Both nodes check reverse paths strictly.
import { deepEqual } from 'node:assert/strict'
import { type ClientNode, clientRules } from '../../../node/network/clients/rules.ts'
import type { PodRanges } from '../../../node/network/clients/stand-in.ts'
import type { Peers } from '../../../node/network/policy/model.ts'
import { policyRules } from '../../../node/network/policy/rules.ts'
import type { Rule } from '../../../node/network/proxy/model.ts'
import { elementsOf, wholeTable } from '../../../node/network/proxy/rules.ts'
import { skipBecause } from '../../runner/skip.ts'
import { onOwnMachine, sources } from '../../support/network/own-machine.ts'

const rangesOf = (node: number): readonly PodRanges[] => [
  { family: 'IPv4', podCidr: `10.244.${node}.0/24`, clusterCidr: '10.244.0.0/14' },
  { family: 'IPv6', podCidr: `fd00:10:244:${node}::/64`, clusterCidr: 'fd00:10:244::/48' },
]
const entry: ClientNode = { podCidr: '10.244.1.0/24', hasDevice: true, isTrusted: true, addresses: [] }
const home: ClientNode = { ...entry, podCidr: '10.244.2.0/24' }
const pod = ['10.244.2.2', 'fd00:10:244:2::2'] as const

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

const nft = (where: string, text: string): string => `${where} nft -f - <<'NFT'\n${text}\nNFT`
const atEntry = (own: ClientNode, other: ClientNode): string => nft('', clientRules(rangesOf(1), own, [other]))
const atHome = (other: ClientNode): string => nft('at home', clientRules(rangesOf(2), home, [other]))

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

const outputOf = (...steps: readonly string[]): unknown =>
  onOwnMachine(`answer(sh(${JSON.stringify(setUp + steps.join('\n'))}).split('\\n'))`)

function policy(cidrs: readonly string[], more: { readonly excludesPods?: true } = {}): string {
  const blocks = cidrs.map((cidr): Peers => ({ kind: 'network', cidr, except: [], ...more }))
  const allowed = blocks.map((peers) => ({ peers, ports: undefined }))
  const contexts = rangesOf(2).map((one) => ({ ...one, bridgeMac: '' }))
  return nft('at home', policyRules([{ direction: 'in', addresses: pod, allowed }], contexts, true))
}

const stranger = ['192.0.2.2', '2001:db8::2']
const office = ['192.0.2.3', '2001:db8::3']
const standIns = ['192.88.99.99', '64:ff9b::c058:6363']
const closed = ['closed', 'closed']
const withoutDevice = atEntry(entry, { ...home, hasDevice: false })

describe('network / clients', function () {
  this.timeout(60_000)
  before(function () {
    if (process.getuid?.() !== 0) skipBecause(this, 'only root may rewrite packets')
  })

  it("shows the Pod its client's address, and admits only the listed clients to a limited port", () => {
    deepEqual(outputOf('both 2 80; both 3 81; both 2 81'), [...stranger, ...office, ...closed])
  })

  it('carries long streams, and datagrams that exceed the MTU of the path', () => {
    const echoed = outputOf(`for address in 192.0.2.1 [2001:db8::1]; do
      head -c 3000000 /dev/zero | at client socat -t 20 - TCP:$address:7 | wc -c
      head -c 1350 /dev/zero | at client socat -t 20 - UDP:$address:7,readbytes=1350 | wc -c
    done`)
    deepEqual(echoed, ['3000000', '1350', '3000000', '1350'])
  })

  it('gives a public client a public stand-in if the other node lacks the device, or is the endpoint itself', () => {
    const defaultRoute = 'at home ip route add default dev shoal0'
    const seen = outputOf(
      withoutDevice,
      defaultRoute,
      'both 2 80; seen 192.0.2.2 192.0.2.1:82; seen 192.168.1.2 192.0.2.1:80',
    )
    deepEqual(seen, [...standIns, standIns[0], '10.248.0.1'])
  })

  it("masquerades a client that has an address of the Pod's node", () => {
    const visit = 'seen 192.168.1.2 192.0.2.1:80'
    const seen = outputOf(visit, atEntry(entry, { ...home, addresses: ['192.168.1.2'] }), visit)
    deepEqual(seen, ['192.168.1.2', '10.248.0.1'])
  })

  it('takes no client address from a guest, and none while its rules are missing', () => {
    const guest = { ...entry, isTrusted: false }
    const untrusted = [atHome(guest), 'both 2 80', atEntry(guest, home), 'both 2 80']
    const flushed = [atEntry(entry, home), 'at home nft flush ruleset', 'both 2 80']
    deepEqual(outputOf(...untrusted, ...flushed), [...closed, ...standIns, ...closed])
  })

  it("applies a network policy to the client's address, and does not take the stand-in for a private one", () => {
    const officeAndPrivate = policy(['192.0.2.3/32', '2001:db8::3/128', '10.0.0.0/8', 'fc00::/7'])
    const seen = outputOf(officeAndPrivate, 'both 3 80; both 2 80', withoutDevice, 'both 2 80')
    deepEqual(seen, [...office, ...closed, ...closed])
  })

  it('keeps Pods out of an ipBlock if the policy says so', () => {
    const all = ['0.0.0.0/0', '::/0']
    const fromPodRange = `socat -u TCP:${pod[0]}:80,bind=10.244.1.1,connect-timeout=2 - && echo || echo closed`
    const excluding = [policy(all, { excludesPods: true }), fromPodRange, 'both 2 80', withoutDevice, 'both 2 80']
    deepEqual(outputOf(policy(all), fromPodRange, ...excluding), ['10.244.1.1', 'closed', ...stranger, ...standIns])
  })
})
