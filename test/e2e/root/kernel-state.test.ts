// Other programs remove, one after the other, all that Shoal has put into a node's kernel, while a Pod sends to another
// node and a stranger tries a port with an allow list. tcpdump watches the node's cable.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { networkManagerFiles } from '../../../node/cli/installing/network-managers.ts'
import type { Pod, Service } from '../../../node/objects/generated/core-v1.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { marker, PodEach, podPort } from '../../support/clusters/pod-each.ts'
import { eventually } from '../../support/eventually.ts'

/** Half the time between the checks that need no notification. */
const noticedWithinMs = 30_000
const limitedPort = 8091

/** Without what the kernel chooses anew for a new device, and what depends on the moment. */
const showState = String.raw`{
  ip -o address | awk '$4 !~ /^fe80/ { print $2, $4 }'
  ip -o link | sed -nE 's/^[0-9]+: ([^:@]+)\S* <[^>]*\bUP\b[^>]*> (mtu [0-9]+) qdisc \S+( master \S+)?.*/\1 \2\3/p'
  ip route show table all | grep -vE 'table local|^fe80' | sed 's/ proto static//'
  ip -4 rule; ip -6 rule
  grep . /proc/sys/net/ipv4/ip_forward /proc/sys/net/ipv6/conf/all/forwarding /proc/sys/net/ipv4/conf/shoal.in/rp_filter
  nft --terse --stateless list ruleset
  nft list set ip shoal node_limited
} 2>&1 | sed 's/ *$//' | sort`

const damages = [
  'ip route flush type unreachable; ip -6 route flush type unreachable',
  'ip route flush dev shoal.wg',
  'ip -6 route flush dev shoal.wg',
  'ip -6 address flush dev shoal.wg',
  'ip link set shoal.wg down',
  'ip link set shoal.wg mtu 1300',
  'ip link del shoal.wg',
  'ip route flush type unreachable; ip link del shoal.wg',
  'nft delete table inet shoal_tunnel; ip link del shoal.wg',
  'ip -6 rule del priority 89',
  'ip rule del priority 32701',
  'ip -6 route flush table 7449',
  'ip link del shoal.in',
  'ip link set shoal0 down',
  'ip -6 address flush dev shoal0 scope global',
  'ip link del shoal0',
  'ip address del 10.96.0.10/32 dev lo',
  'ip -4 address flush dev eth0 to "$balancer"',
  'echo 0 > /proc/sys/net/ipv4/ip_forward; echo 0 > /proc/sys/net/ipv6/conf/all/forwarding',
  'nft flush chain inet shoal_tunnel contain',
  'nft flush table ip6 shoal',
  'nft flush chain ip shoal admit',
  'nft flush table ip shoal_policy',
  'nft delete table bridge shoal',
  'nft flush table inet shoal_clients',
  'nft flush ruleset',
]

const service = (name: string, spec: object, annotations = {}): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, annotations },
  spec: { type: 'LoadBalancer', selector: { on: 'peer-1' }, ...spec },
})

const objects = [
  service('far', { type: 'ClusterIP', selector: { on: 'peer-2' }, ports: [{ port: 9, protocol: 'UDP' }] }),
  service('near', { externalTrafficPolicy: 'Local', ports: [{ port: podPort }] }),
  service(
    'limited',
    { loadBalancerSourceRanges: ['192.0.2.0/24'], ports: [{ port: limitedPort, targetPort: limitedPort }] },
    { 'shoal.dev/on-peers': 'true' },
  ),
  {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'ports' },
    spec: { podSelector: {}, ingress: [{ ports: [{ port: podPort }, { port: limitedPort }, { protocol: 'UDP' }] }] },
  },
]

/** systemd-networkd waits until udev has seen a device, and needs the node's own /sys. */
const startNetworkd = String.raw`umask 022; mkdir -p /run/systemd/network /run/systemd/netif /run/udev/data
chown systemd-network: /run/systemd/netif; cd /run/systemd/network
for index in $(ip -o link | cut -d: -f1); do echo I:1 > /run/udev/data/n$index; done
{
  printf '[Match]\nName=eth0\n[Network]\n'
  ip -o address show eth0 scope global | awk '$4 !~ "/32$" { print "Address=" $4 }'
  ip route show default | awk '{ print "Gateway=" $3 }'
} > 10-eth0.network
printf '[Match]\nName=!lo\n' > 99-all.network
echo "$1" > 00-shoal.network
setsid unshare --mount sh -c 'mount -t sysfs sysfs /sys && exec /lib/systemd/systemd-networkd' &> /run/networkd.log &`

describe('e2e / what Shoal has put into the kernel', function () {
  this.timeout(300_000)
  let cluster: TestCluster
  let pods: PodEach
  let balancer = ''
  let wanted: readonly string[] = []
  const onNode = (script: string, ...args: readonly string[]) =>
    cluster.inside('peer-1', 'bash', '-ec', `balancer=${balancer}\n${script}`, 'bash', ...args)
  const inBackground = (script: string): string => `setsid bash -c '${script}' &> /dev/null &`
  const state = async () => (await onNode(`set +e; ${showState}`)).split('\n')

  async function isRestored(): Promise<void> {
    let now: readonly string[] = []
    const isEqual = async (): Promise<boolean> => {
      now = await state()
      return now.join() === wanted.join()
    }
    await eventually('the state of before', isEqual, noticedWithinMs).catch(() => deepEqual(now, wanted))
  }

  before(async () => {
    cluster = await TestCluster.up('--peers', '2', '--overlay', 'wireguard')
    pods = await PodEach.start(cluster)
    await cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }))
    const addressOfNear = async () =>
      (await cluster.get<Service>('service', 'near')).status?.loadBalancer?.ingress?.[0]?.ip
    balancer = await eventually('a load balancer address', addressOfNear, 60_000)
    for (const part of [
      `eth0 ${balancer}/32`,
      'table ip shoal_policy',
      `tcp . ${limitedPort}`,
      'targets_ip',
      'table 7449',
    ])
      await eventually(part, async () => (await state()).join().includes(part), 60_000)
    await pods.reach(cluster.names)
    wanted = await state()
  })

  before('traffic', async () => {
    const { status } = await cluster.get<Pod>('pod', 'peer-2')
    const { spec } = await cluster.get<Service>('service', 'far')
    const targets = [...(status?.podIPs ?? []).map(({ ip }) => ip), spec?.clusterIP].join(' ')
    await onNode(inBackground('exec tcpdump -Z root -nlA -i eth0 udp port 9 > /run/capture 2> /run/capturing'))
    await eventually('tcpdump', async () => (await onNode('cat /run/capturing || true')).includes('listening'), 60_000)
    const sending = `while sleep 0.02; do for to in ${targets}; do echo ${marker} > /dev/udp/$to/9; done; done`
    await pods.run('peer-1', 'bash', '-c', inBackground(sending))
    const counting = `table ip count {
      chain in { type filter hook input priority 0; tcp dport ${limitedPort} counter; }; }`
    await pods.run('peer-1', 'nft', counting)
    const port = `/dev/tcp/${cluster.local.addresses('peer-1').own}/${limitedPort}`
    const trying = `while sleep 0.01; do timeout 0.05 bash -c ": > ${port}"; done`
    await cluster.inside('peer-2', 'bash', '-c', inBackground(trying))
  })
  after(() => cluster?.purge())

  for (const damage of damages) {
    it(`is back after: ${damage}`, async () => {
      await onNode(damage)
      await isRestored()
    })
  }

  it('stays when systemd-networkd starts with a file that matches every device', async () => {
    await onNode(
      `${inBackground('exec ip monitor > /run/changes')} ${startNetworkd}`,
      networkManagerFiles['systemd/network/00-shoal.network'] ?? '',
    )
    const hasConfigured = async () => (await onNode('ip route show default')).includes('proto static')
    await eventually('systemd-networkd to configure eth0', hasConfigured, 60_000)
    await isRestored()
    const changes = await onNode('cat /run/changes')
    // It removes addresses from the device that it manages.
    match(changes, new RegExp(`^Deleted .* eth0 +inet ${balancer}/32`, 'm'))
    doesNotMatch(changes, /^Deleted (?:unreachable|\d+:\s+from|.*(?:shoal|veth)\S* +(?:inet|metric|proto|<))/m)
  })

  it('Pods reach each other, and none of their packets was in clear', async () => {
    await pods.reach(cluster.names)
    await onNode(`echo control > /dev/udp/${cluster.local.addresses('peer-2').own}/9`)
    await eventually('the control packet', async () => (await onNode('cat /run/capture')).includes('control'), 60_000)
    equal((await onNode(`grep -B1 ${marker} /run/capture | head -20`)).trim(), '')
  })

  it('the stranger has never reached the limited port, which the node itself does', async () => {
    const packets = async () => /packets (\d+)/.exec(await pods.run('peer-1', 'nft', 'list', 'ruleset'))?.[1]
    equal(await packets(), '0')
    await onNode(`(: > /dev/tcp/${cluster.local.addresses('peer-1').own}/${limitedPort}) || true`)
    equal(await packets(), '1')
  })
})
