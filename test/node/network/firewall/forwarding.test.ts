// Who gets through a closed FORWARD chain to a Pod, with real packets of both families, after an upgrade from 0.2.0.
import { deepEqual } from 'node:assert/strict'
import { onOwnMachine, sources } from '../../../support/network/own-machine.ts'

const families = [
  { family: 'IPv4', ip: 'ip', pods: '10.244.1.', wan: '192.0.2.', services: '10.96.0.', bits: 24, flag: '' },
  { family: 'IPv6', ip: 'ip6', pods: 'fd00:1::', wan: '2001:db8::', services: 'fd00:2::', bits: 64, flag: 'nodad' },
] as const
type Network = (typeof families)[number]

const range = (prefix: string): string => (prefix.includes(':') ? `${prefix}/64` : `${prefix}0/24`)

/** An allow list for host 2, behind the rules that 0.2.0 wrote. */
function closing(program: string, { ip, pods, wan }: Network): string {
  const released = (chain: string): string =>
    `for side in saddr daddr; do nft insert rule ${chain} ${ip} $side ${range(pods)} counter accept; done`
  if (program === 'nftables')
    return `nft 'table inet filter { chain DOCKER-USER { ${ip} saddr ${wan}2 return; drop; }
      chain forward { type filter hook forward priority 0; policy drop; jump DOCKER-USER; }; }'
      ${released('inet filter forward')}`
  const run = program.replace('ip', ip)
  const legacy = `for side in -s -d; do ${run} -I FORWARD $side ${range(pods)} -j ACCEPT; done`
  return `${run} -P FORWARD DROP; ${run} -N DOCKER-USER; ${run} -A FORWARD -j DOCKER-USER
    ${run} -A DOCKER-USER -i wan ! -s ${wan}2 -j DROP
    ${program === 'iptables-legacy' ? legacy : released(`${ip} filter FORWARD`)}`
}

const script = (closes: string, { family, pods, wan, services, bits, flag }: Network): string => `
import { NftDriver } from '${sources}/network/proxy/nft-driver.ts'
sh(\`sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv6.conf.{default,shoal0}.accept_dad=0
for name in pod wan; do
  ip netns add $name; ip link add $name up type veth peer name eth0 netns $name; ip -n $name link set eth0 up
  ip netns exec $name socat TCP6-LISTEN:80,fork,ipv6only=0 /dev/null > /dev/null 2>&1 &
done
ip link set pod master shoal0; ip addr replace ${pods}1/${bits} dev shoal0 ${flag}; ip addr add ${wan}1/${bits} dev wan ${flag}
ip -n pod addr add ${pods}9/${bits} dev eth0 ${flag}; ip -n pod route add default via ${pods}1
for host in 2 3; do ip -n wan addr add ${wan}$host/${bits} dev eth0 ${flag}; done; ip -n wan route add default via ${wan}1
${closes}\`)
const host = (address) => (address.includes(':') ? '[' + address + ']' : address)
const connects = (name, from, to, seconds = 10) =>
  sh(\`ip netns exec \${name} socat -u /dev/null 'TCP${family.at(-1)}:\${host(to)}:80,bind=\${host(from)},connect-timeout=\${seconds}' 2> /dev/null && echo yes || true\`) === 'yes'
const changes = []
const context = { family: '${family}', podCidr: '${range(pods)}', clusterCidr: '${range(pods)}', serviceCidr: '${range(services)}', outside: 'wan' }
const driver = new NftDriver([context], { ...logger, info: (text, { chain }) => chain && changes.push(chain) })
const backends = [{ address: '${pods}9', port: 80 }]
await driver.apply(['${wan}1', '${services}5'].map((address) => ({ frontend: { address, protocol: 'tcp', port: 80 }, backends })))
await until(() => ['${wan}1', '${services}5', '${pods}9'].every((to) => connects('wan', '${wan}3', to)))
await driver.isIntact()
await driver.isIntact()
answer({
  office: connects('wan', '${wan}2', '${wan}1'),
  outgoing: connects('pod', '${pods}9', '${wan}3'),
  stranger: connects('wan', '${wan}3', '${wan}1', 0.2),
  podAddress: connects('wan', '${wan}2', '${pods}9', 0.2),
  clusterIp: connects('wan', '${wan}2', '${services}5', 0.2),
  changes: changes.length,
})`

describe('network / firewall / forwarding', () => {
  // The kernel shows an ordinary user nothing of the legacy iptables.
  const programs = ['nftables', 'iptables-nft', ...(process.getuid?.() === 0 ? ['iptables-legacy'] : [])]
  for (const program of programs) {
    for (const network of families) {
      it(`opens ${program} for ${network.family} only to published ports, and behind DOCKER-USER`, () => {
        const refused = { stranger: false, podAddress: false, clusterIp: false }
        const found = onOwnMachine(script(closing(program, network), network))
        deepEqual(found, { office: true, outgoing: true, ...refused, changes: 1 })
      }).timeout(60_000)
    }
  }
})
