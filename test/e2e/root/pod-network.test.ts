// A peer and a guest whose kernel settings, routes and firewalls other programs change: Shoal repairs what it can, and
// `shoal doctor` finds the rest by trying.
import { doesNotMatch, equal, match } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

describe('e2e / Pod network', function () {
  this.timeout(180_000)
  let cluster: TestCluster
  const onGuest = (script: string) => cluster.inside('peer-2', 'sh', '-ec', script)
  const works = async (nodes = 'peer-1, peer-2', ...flags: readonly string[]): Promise<void> => {
    const wanted = new RegExp(`Pod network of ${nodes}: DNS, a Service and large packets to Pods on other nodes work`)
    let printed = ''
    const check = async (): Promise<boolean> => {
      printed = (await cluster.shoal('doctor', ...flags)).stdout
      return wanted.test(printed)
    }
    await eventually('the Pod network to work', check, 60_000).catch(() => match(printed, wanted))
  }

  before(async () => {
    cluster = await TestCluster.up('--peers', '1', '--guests', '1', '--overlay', 'wireguard')
  })
  after(() => cluster?.purge())

  it('is checked from a peer, through the API, and from a guest, and nothing stays', async () => {
    await works()
    await works('peer-1, peer-2', '--kubeconfig', cluster.kubeconfig)
    await works('peer-2', '--data-dir', cluster.dataDirectory('peer-2'))
    equal(await onGuest('ip link show master shoal0'), '')
  })

  for (const [what, script] of Object.entries({
    'the settings of a cloud image': 'cd /proc/sys/net/ipv4; echo 0 > ip_forward; echo 1 > conf/all/rp_filter',
    'removed routes and addresses': 'ip route flush root 10.244.0.0/16; ip addr del 10.96.0.10/32 dev lo',
    "a VPN's wide route": `ip link add vpn up type bridge; ip route add 10.240.0.0/12 dev vpn table 52
      ip rule add priority 5270 lookup 52`,
    'a rule behind a final REJECT': `iptables -A INPUT -i lo -j ACCEPT; iptables -A INPUT -i eth0 -j ACCEPT
      iptables -A INPUT -m state --state ESTABLISHED,RELATED -j ACCEPT
      iptables -A INPUT -j REJECT; iptables -A INPUT -p tcp --dport 80 -j ACCEPT`,
  })) {
    it(`recovers from ${what}`, async () => {
      await onGuest(script)
      await works()
    })
  }

  it('names what a firewall drops', async () => {
    await onGuest(`nft 'table ip other { chain early { type filter hook prerouting priority raw;
      iifname shoal0 udp dport 53 drop; iifname shoal0 tcp dport 443 drop; iifname shoal0 ip length > 1000 drop; }; }'`)
    const { status, stdout } = await cluster.shoal('doctor')
    await onGuest('nft delete table ip other')
    equal(status, 1)
    match(stdout, /broken: Pods on peer-2 cannot resolve names/)
    match(stdout, /broken: Pods on peer-2 cannot reach the Service/)
    match(stdout, /broken: Pods on peer-1 lose large packets to or from Pods on peer-2/)
    doesNotMatch(stdout, /Pods on peer-1 cannot/)
  })

  it('writes a report with the check and the log', async () => {
    const file = join(cluster.dataDirectory('peer-1'), 'report.json')
    equal((await cluster.shoal('doctor', '--report', file)).status, 0)
    const text = readFileSync(file, 'utf8')
    match(text, /"packets": "large"[^]*this peer serves/)
  })
})
