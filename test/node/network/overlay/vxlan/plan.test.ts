// VXLAN's plan: what the kernel is told when machines come, move and go.
import { deepEqual, equal } from 'node:assert/strict'
import { macOf, overlayChange, overlayPeers, speaksFrom } from '../../../../../node/network/overlay/vxlan/plan.ts'

const nodes = [
  { name: 'a', address: '192.0.2.1', podCidr: '10.244.0.0/24' },
  { name: 'b', address: '192.0.2.2', podCidr: '10.244.1.0/24' },
  { name: 'c', address: '192.0.2.3', podCidr: '' },
]

describe('network / overlay / vxlan / plan', () => {
  it('wants every other machine that has Pods', () => {
    deepEqual(overlayPeers(nodes, 'a'), [{ address: '192.0.2.2', podCidr: '10.244.1.0/24', gateway: '10.244.1.0', mac: '02:00:0a:f4:01:00' }])
  })
  it('leaves out a Node whose address is none, and would be further commands', () => {
    deepEqual(overlayPeers([{ name: 'b', address: '192.0.2.2\nfdb flush dev shoal.vx', podCidr: '10.244.1.0/24' }], 'a'), [])
  })
  it('hardware addresses are local and differ', () => equal(macOf('10.244.255.0/24'), '02:00:0a:f4:ff:00'))
  it('a machine that moved is taken down at its old address and put up at its new one', () => {
    const before = overlayPeers(nodes, 'a')
    const after = overlayPeers(nodes.map((node) => (node.name === 'b' ? { ...node, address: '192.0.2.9' } : node)), 'a')
    deepEqual(overlayChange(before, after).bridge, ['fdb del 02:00:0a:f4:01:00 dev shoal.vx dst 192.0.2.2', 'fdb replace 02:00:0a:f4:01:00 dev shoal.vx dst 192.0.2.9'])
    deepEqual(overlayChange(after, after), { ip: [], bridge: [] })
  })
  it('the device of a machine that has moved is another', () => {
    const shown = '4: shoal.vx: <BROADCAST,MULTICAST> mtu 1450 qdisc noop state DOWN\\    link/ether 5e:db:8e:5f:21:c0 brd ff:ff:ff:ff:ff:ff promiscuity 0 \\    vxlan id 42 local 192.0.2.1 dev eth0 srcport 0 0 dstport 8472 nolearning ttl auto'
    deepEqual([speaksFrom(shown, '192.0.2.1', 'eth0'), speaksFrom(shown, '192.0.2.10', 'eth0'), speaksFrom(shown, '192.0.2.1', 'wlan0')], [true, false, false])
  })
  it('IPv6 has a route and a neighbour of its own on the same device, where the machine has it', () => {
    const peers = overlayPeers([{ name: 'b', address: '192.0.2.2', podCidr: '10.244.2.0/24' }], 'a')
    deepEqual(overlayChange([], peers, true).ip.slice(2), [
      'neigh replace fd00:10:244:2:ffff:ffff:ffff:ffff lladdr 02:00:0a:f4:02:00 dev shoal.vx nud permanent',
      'route replace fd00:10:244:2::/64 via fd00:10:244:2:ffff:ffff:ffff:ffff dev shoal.vx onlink',
    ])
    deepEqual(overlayChange([], peers).ip.length, 2)
  })
})
