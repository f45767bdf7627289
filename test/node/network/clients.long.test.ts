// Client addresses and limits in a real kernel. clients/guests.test.ts has what a guest may not do.
import { deepEqual } from 'node:assert/strict'
import type { Peers } from '../../../node/network/policy/model.ts'
import { policyRules } from '../../../node/network/policy/rules.ts'
import { tunnelRules } from '../../../node/tunnel/rules.ts'
import { skipBecause } from '../../runner/skip.ts'
import { atEntry, entry, home, nft, outputOf, pod, rangesOf } from '../../support/network/two-nodes.ts'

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

  it('refuses a stranger whose packet has passed the filter hook before the rules were loaded', () => {
    const emptied = 'nft "flush chain ip shoal admit; flush chain ip6 shoal admit"'
    deepEqual(outputOf(emptied, 'both 3 81; both 2 81'), [...office, ...closed])
  })

  it('sends no reply past the entry node while the way back is missing', () => {
    const tunnel = tunnelRules({ range: '10.248.0.0/22', pods: '10.244.0.0/14', port: 7447, listensAt: [] }, false)
    const cable = `at home ip link add wan up type veth peer name router; at home ip link set wan arp off
      at home ip link set router up; at home ip route add default dev wan; at home ip route flush table 7449
      at home sysctl -q net.ipv4.conf.{all,shoal/in}.rp_filter=0
      at home nft 'table ip wire { chain out { type filter hook postrouting priority 1000; oifname wan counter; }; }'`
    const visit = `seen 192.0.2.2 192.0.2.1:80; at home nft list table ip wire | grep -c 'packets 0' || true`
    const unguarded = 'at home nft flush chain inet shoal_tunnel contain'
    deepEqual(outputOf(nft('at home', tunnel), cable, visit, unguarded, visit), ['closed', '1', 'closed', '0'])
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

  it('takes no client address while its rules are missing', () => {
    deepEqual(outputOf('at home nft flush ruleset', 'both 2 80'), closed)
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
