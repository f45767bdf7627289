// A real kernel whose settings other programs change, on a machine with a second interface.
import { deepEqual } from 'node:assert/strict'
import { onOwnMachine, sources } from '../../../support/network/own-machine.ts'

const kept = `
import { keepKernel } from '${sources}/network/kernel/reconcile.ts'
import { transact } from '${sources}/network/nft.ts'
import { forward } from '${sources}/network/overlay/forwarding.ts'
import { wholeTable } from '${sources}/network/proxy/rules.ts'
await transact(wholeTable({ family: 'IPv4', podCidr: '10.244.1.0/24', clusterCidr: '10.244.0.0/16', outside: 'eth0' }, new Map()))
forward(['IPv4'], ['shoal0'])
keepKernel({ clock: fastClock, logger }, { dnsAddress: '10.96.0.10', networks: ['10.244.0.0/16'] })
`

/** A Pod, and a server behind `device` that answers with its client's address. */
const withServerBehind = (device: string): string => `${kept}
const neighbour = (name, device, address, gateway) => sh(\`
  touch /run/\${name}; unshare --net=/run/\${name} ip link add cable type veth peer name \${device} netns 1
  ip link set \${device} up
  nsenter --net=/run/\${name} sh -ec 'ip link set cable up; ip addr add \${address}/24 dev cable; ip route add default via \${gateway}'\`)
neighbour('pod', 'veth0', '10.244.1.9', '10.244.1.1')
neighbour('far', '${device}', '172.29.5.3', '172.29.5.2')
sh('ip link set veth0 master shoal0; ip addr add 172.29.5.2/24 dev ${device}; echo 1 > /proc/sys/net/ipv4/conf/all/rp_filter')
sh("nsenter --net=/run/far socat TCP-LISTEN:5432,fork SYSTEM:'echo $SOCAT_PEERADDR' &> /dev/null &")
sh('socat -u TCP:172.29.5.3:5432,retry=500,interval=0.05 -')
const seenAs = (name, seconds = 20) => sh(\`nsenter --net=/run/\${name} socat -u TCP:172.29.5.3:5432,connect-timeout=\${seconds} - || echo blocked\`)
`

describe('network / kernel / reconcile', function () {
  this.timeout(60_000)

  it('restores settings and the address of DNS, and adds no routing rule to a plain machine', () => {
    const after = onOwnMachine(`${kept}
      import { lendLoopback } from '${sources}/network/proxy/loopback.ts'
      lendLoopback([{ frontend: { address: '127.0.0.1' } }], 'shoal0')
      const values = []
      for (const name of ['ipv4/ip_forward', 'ipv4/conf/shoal0/forwarding', 'ipv4/conf/shoal0/route_localnet', 'netfilter/nf_conntrack_tcp_timeout_close_wait']) {
        sh('echo 0 > /proc/sys/net/' + name)
        await until(() => sh('cat /proc/sys/net/' + name) !== '0')
        values.push(sh('cat /proc/sys/net/' + name))
      }
      sh('ip addr del 10.96.0.10/32 dev lo')
      await until(() => sh('ip addr show dev lo').includes('10.96.0.10'))
      answer([values, sh('ip rule | wc -l')])`)
    deepEqual(after, [['1', '1', '1', '3600'], '3'])
  })

  it("has two routing rules for the cluster's Services, and none for those of a former cluster", () => {
    const rules = onOwnMachine(`import { keepRoutingRules } from '${sources}/network/kernel/routes.ts'
      for (const network of ['10.96.0.0/16', '172.21.0.0/24', '172.21.0.0/24'])
        await keepRoutingRules({ networks: [], services: { networks: [network], bridge: 'shoal0' } })
      answer(sh('ip -details rule | grep shoal0 | cut -f 2').split('\\n'))`)
    deepEqual(rules, [
      'from all to 172.21.0.0/24 iif shoal0 lookup main suppress_prefixlength 0 proto kernel',
      'from all to 172.21.0.0/24 iif shoal0 blackhole proto kernel',
    ])
  })

  it('a connection of the machine gets through a path that drops large packets in silence', () => {
    const received = onOwnMachine(`${withServerBehind('eth1')}
      await until(() => sh('ip addr show dev lo').includes('10.96.0.10'))
      sh('ip link set eth1 gso_max_segs 1')
      const narrow = 'table ip narrow { chain in { type filter hook input priority 0; ip length > 1200 drop; }; }'
      execFileSync('nsenter', ['--net=/run/far', 'nft', narrow])
      sh("nsenter --net=/run/far socat TCP-LISTEN:5433 SYSTEM:'head -c 20000 | wc -c' &> /dev/null &")
      answer(sh('head -c 20000 /dev/zero | socat -t 20 - TCP:172.29.5.3:5433,retry=500,interval=0.05'))`)
    deepEqual(received, '20000')
  })

  it('tunes MTU probing, and keeps the mode that the user has chosen', () => {
    const values = onOwnMachine(`sh('echo 2 > /proc/sys/net/ipv4/tcp_mtu_probing') ${kept}
      await until(() => sh('ip addr show dev lo').includes('10.96.0.10'))
      answer(sh('cd /proc/sys/net/ipv4; cat tcp_mtu_probing tcp_mtu_probe_floor'))`)
    deepEqual(values, '2\n512')
  })

  for (const [device, address] of [
    ['eth1', '172.29.5.2'],
    ['br-lan', '172.29.5.2'],
    ['shoal.wg', '10.244.1.9'],
  ] as const) {
    it(`a server behind ${device} sees a Pod as ${address}`, () => {
      deepEqual(onOwnMachine(`${withServerBehind(device)} answer(seenAs('pod'))`), address)
    })
  }

  it('a Pod reaches a VPN whose routing table has a default route', () => {
    const seen = onOwnMachine(`${withServerBehind('tailscale0')}
      sh('ip route del 172.29.5.0/24; ip route add default dev tailscale0 table 52; ip rule add priority 5270 lookup 52')
      await until(() => sh('ip route get 10.244.1.9').includes('shoal0'))
      answer(seenAs('pod'))`)
    deepEqual(seen, '172.29.5.2')
  })

  it('neither an isolated Pod nor another machine reaches the second network', () => {
    const seen = onOwnMachine(`${withServerBehind('eth1')}
      import { policyRules } from '${sources}/network/policy/rules.ts'
      import { tunnelRules } from '${sources}/tunnel/rules.ts'
      neighbour('guest', 'shoal.wg', '10.244.2.9', '10.244.2.1')
      sh('ip addr add 10.244.2.1/24 dev shoal.wg')
      const before = [seenAs('pod'), seenAs('guest')]
      await transact(tunnelRules({ range: '172.30.0.0/22', pods: '10.244.0.0/16', port: 7447, listensAt: [] }, false))
      await transact(policyRules([{ direction: 'out', addresses: ['10.244.1.9'], allowed: [] }], [{ family: 'IPv4' }], true))
      answer([...before, seenAs('pod', 0.5), seenAs('guest', 0.5)])`)
    deepEqual(seen, ['172.29.5.2', '10.244.2.9', 'blocked', 'blocked'])
  })
})
