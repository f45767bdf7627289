// DNS follows real machines: two public ones and a box, with BIND and pebble beside them. `bench uptime` has the times.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { tsigKeyIn } from '../../../node/public-dns/model/settings.ts'
import { required } from '../../../protocol/base/assert.ts'
import { DnsSite, host } from '../../bench/parts/uptime/dns-site.ts'
import { until } from '../../bench/parts/uptime/site.ts'
import { Pebble } from '../../support/ingress/pebble.ts'

describe('public DNS', () => {
  const cleanUp = new AsyncDisposableStack()
  let site: DnsSite
  before(async () => {
    site = await DnsSite.open(cleanUp)
  })
  after(() => cleanUp.disposeAsync())

  it('a deployment creates the record', async () => {
    doesNotMatch(await site.deploy(), /must lead to the cluster/)
    ok((await site.nameServer.values(host)).includes(site.cluster.address('peer-1')))
  })

  it('the site outlives a public machine', async () => {
    const { recoverySeconds } = await site.measure('peer-1', 'is killed')
    ok(recoverySeconds.every(Number.isFinite))
  })

  it('a reboot costs no request', async () => {
    deepEqual((await site.measure('peer-2', 'reboots')).unexpected, [])
  })

  it('a server that leaves costs no request', async () => {
    deepEqual((await site.measure('peer-2', 'leaves')).unexpected, [])
  })

  it('a new host and a wildcard are served by HTTPS without a visit to the provider', async () => {
    const { cluster, nameServer } = site
    const pebble = cleanUp.adopt(await Pebble.beside(cluster, { resolver: nameServer.endpoint }), (one) => one.stop())
    const authority = ['--directory', pebble.directory, '--ca', pebble.caFile, '--dns-server', nameServer.endpoint]
    await site.shoal('acme', 'setup', '--agree-terms', ...authority)
    match(await site.deploy('new.example.org'), /^https:\/\/new.example.org$/m)
    await site.shoal('dns', 'assign', '*.shop.example.org', 'shop')
    const patch = JSON.stringify([{ op: 'replace', path: '/spec/rules/0/host', value: '*.shop.example.org' }])
    await cluster.kubectl.ok(['-n', 'shop', 'patch', 'ingress', 'web', '--type=json', '--patch', patch])
    const trust = ['--cacert', await pebble.rootFile()]
    await until('the wildcard to be served', async () => {
      const [address] = await nameServer.values('any.shop.example.org')
      if (address === undefined) return false
      const route = ['--resolve', `any.shop.example.org:443:${address}`]
      return (await pebble.curl(...trust, ...route, 'https://any.shop.example.org/')) === 'hello\n'
    })
  })

  it('no daemon has logged the key', () => {
    const secret = required(tsigKeyIn(readFileSync(site.nameServer.flags.at(-1) ?? '', 'utf8')), 'the key').secret
    for (const name of site.cluster.names) equal(site.cluster.log(name).includes(secret), false)
  })
})
