// Two homes behind symmetric NATs need a relay, until one router maps a port: Debian's miniupnpd, by NAT-PMP and by
// UPnP.
import { equal, match } from 'node:assert/strict'
import { eventually } from '../../support/eventually.ts'
import { Homes } from '../../support/clusters/homes.ts'
import { pathsBecome } from '../../support/clusters/paths.ts'

const home = 'peer-2'
/**
 * miniupnpd serves no router whose address is of a documentation range, so the test's own Internet routes one more
 * network.
 */
const routerAddress = '11.0.0.2'

const chains = `add table inet filter; add chain inet filter miniupnpd; add chain inet filter prerouting_miniupnpd; add chain inet filter postrouting_miniupnpd
  add chain inet filter mapped { type nat hook prerouting priority -100; }; add rule inet filter mapped jump prerouting_miniupnpd`

const settings = (protocol: string): string =>
  [
    'ext_ifname=wan',
    'listening_ip=lan',
    'ipv6_disable=yes',
    'secure_mode=yes',
    'uuid=00000000-0000-0000-0000-000000000041',
    `enable_natpmp=${protocol === 'NAT-PMP' ? 'yes' : 'no'}`,
    `enable_upnp=${protocol === 'UPnP' ? 'yes' : 'no'}`,
    '',
  ].join('\n')

for (const protocol of ['NAT-PMP', 'UPnP']) {
  describe(`e2e / a port that is mapped by ${protocol}`, function () {
    this.timeout(240_000)
    let homes: Homes
    after(() => homes?.purge())

    it('gives two symmetric NATs a direct path', async () => {
      homes = await Homes.up(['public', 'symmetric', 'symmetric'], '--apart')
      const router = { routerOf: home }
      const must = async (...args: Parameters<Homes['run']>): Promise<void> => {
        const { status, stderr } = await homes.run(...args)
        equal(status, 0, stderr)
      }
      await must('internet', 'ip', 'route', 'add', routerAddress, 'dev', 'routers0')
      await must(
        router,
        'sh',
        '-ec',
        `ip addr flush dev wan; ip addr add ${routerAddress}/32 dev wan; ip route replace default via 203.0.113.254 dev wan onlink`,
      )
      await must(router, 'nft', chains)
      const server = await homes.start(
        router,
        'miniupnpd',
        '-d',
        '-f',
        homes.cluster.file('miniupnpd.conf', settings(protocol)),
        '-P',
        homes.cluster.file('miniupnpd.pid', ''),
      )
      server.stdout.resume()
      server.stderr.resume()
      equal((await homes.cluster.shoal('up')).status, 0)
      await pathsBecome(homes.cluster, { 'peer-2 peer-3': 'direct' }, 90_000)
      match(
        await homes.cluster.inside('peer-3', 'wg', 'show', 'shoal.wg', 'endpoints'),
        new RegExp(`${routerAddress}:47002`),
      )
      await eventually('doctor to say so', async () =>
        /peer-2 +.*, port mapped/.test((await homes.cluster.shoal('doctor')).stdout),
      )
    })
  })
}
