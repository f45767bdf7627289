// The `shoal dns` commands and the controllers of records and certificates against BIND, PowerDNS through Lexicon, and
// pebble. Nodes are only objects here; dns.test.ts has real ones. The tests build on each other.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { ingresses, nodes, secrets } from '../../../node/client/resource-types.ts'
import { gateways } from '../../../node/ingress/client/resource-types.ts'
import { unusedHostMs } from '../../../node/public-dns/limits.ts'
import type { DnsStatus } from '../../../node/public-dns/model/status.ts'
import { gatewayOf, ingressOf } from '../../node/acme/model/fixtures.ts'
import { Rig } from '../../node/acme/rig.ts'
import { eventually } from '../../support/eventually.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { reservePort } from '../../support/network/ports.ts'
import { NameServer } from '../../support/public-dns/name-server.ts'
import { nodeAt } from '../../support/public-dns/nodes.ts'
import { DnsTerm } from '../../support/public-dns/term.ts'

const [first, second, ipv6, lan, elsewhere] = [
  '198.51.100.1',
  '198.51.100.2',
  '2001:db8::1',
  '192.168.1.2',
  '192.0.2.9',
] as const
const both = [first, second]
const app = 'app.example.org'

describe('public DNS at real providers', () => {
  const clock = new ManualClock(Date.now())
  const cleanUp = new AsyncDisposableStack()
  let server: NameServer
  let rig: Rig
  let term: DnsTerm

  before(async () => {
    server = cleanUp.adopt(await NameServer.bind(), (one) => one.stop())
    rig = cleanUp.adopt(await Rig.start({ resolver: server.endpoint }), (one) => one.stop())
    term = await DnsTerm.start(rig.api.transport(), clock, 'one')
    cleanUp.defer(() => term.stop())
    cleanUp.use(setInterval(() => clock.advance(250), 50))
    for (const node of [nodeAt('a', [first, ipv6]), nodeAt('b', [second]), nodeAt('box', [lan])])
      await rig.client.resource(nodes).create(node)
  })
  after(() => cleanUp.disposeAsync())

  const status = (): DnsStatus | undefined => rig.store.publicDns().status
  const entryOf = (host: string) => status()?.hosts.find((entry) => entry.host === host)
  const until = (what: string, holds: () => unknown) =>
    eventually(what, holds, 90_000).catch((cause: unknown) => {
      throw new Error(`${what}: ${JSON.stringify(status())}\n${term.failures.join('\n')}`, { cause })
    })
  const hasProblem = (host: string, reason: string) => until(reason, () => entryOf(host)?.problem?.reason === reason)
  const serve = (name: string, host: string, annotations = {}) =>
    rig.client.resource(ingresses).create(ingressOf(name, [host], undefined, { annotations }))
  const unserve = (name: string) => rig.client.resource(ingresses).delete(name, 'default')
  const setB = (address: string, isReady = true) =>
    rig.client.resource(nodes).patch('b', undefined, nodeAt('b', [address], isReady), { subresource: 'status' })

  async function leadsTo(host: string, addresses: readonly string[]): Promise<void> {
    const noted = () => entryOf(host)?.addresses.filter((address) => address !== ipv6) ?? []
    await until(`${host} at ${addresses.join()}`, async () => {
      return noted().join() === addresses.join() && (await server.values(host)).join() === addresses.join()
    })
  }

  async function shoal(succeeds: boolean, ...args: readonly string[]): Promise<string> {
    const { status: exit, said } = await rig.shoal(...args)
    equal(exit === 0, succeeds, said)
    return said
  }

  async function takeOver(cluster = 'one'): Promise<void> {
    await term.stop()
    term = await DnsTerm.start(rig.api.transport(), clock, cluster)
  }

  describe('RFC 2136', () => {
    it('refuses a wrong key or zone, and keeps nothing', async () => {
      const key = server.file('wrong', 'hmac-sha256:shoal:c2VjcmV0')
      const said = await shoal(false, 'dns', 'setup', ...server.flags, '--token-file', key)
      match(said, /refuses the credentials \(BADSIG/)
      doesNotMatch(said, /c2VjcmV0/)
      match(await shoal(false, 'dns', 'setup', ...server.flags, '--domain', 'example.net'), /does not have this zone/)
      match(await shoal(false, 'dns', 'status'), /has no DNS provider/)
    })

    it('publishes the public nodes, or the LAN for a private host, within the domain only', async () => {
      await serve('app', app)
      await serve('nas', 'nas.example.org', { 'shoal.dev/dns': 'private' })
      await serve('other', 'app.notexample.org', { 'shoal.dev/acme': 'false' })
      await server.update('add example.org 3600 TXT owner')
      const said = await shoal(true, 'dns', 'setup', ...server.flags)
      deepEqual(await server.records('example.org', 'TXT'), [{ value: '"owner"', ttlSeconds: 3600 }])
      match(said, /app.example.org +default +managed/)
      doesNotMatch(said, /notexample|warning/)
      await leadsTo(app, both)
      await leadsTo('nas.example.org', [lan])
      deepEqual(await server.records(app, 'AAAA'), [{ value: ipv6, ttlSeconds: 60 }])
      deepEqual(await server.values('_shoal-check.example.org', 'TXT'), [])
    })

    it('keeps its records and settings when a change fails', async () => {
      await shoal(false, 'dns', 'setup', '--domain', 'example.net')
      await until('the old settings', () => status()?.revision === status()?.verifiedRevision)
      equal(entryOf(app)?.state, 'managed')
    })

    it('a zone that fails holds up no other, also after an assignment', async () => {
      const setDomains = (domains: string) =>
        rig.client.resource(secrets).patch('shoal-dns', 'kube-system', { data: { domains: btoa(domains) } })
      await setDomains('example.net,example.org')
      await shoal(true, 'dns', 'assign', app, 'default')
      await setB('198.51.100.3')
      await leadsTo(app, [first, '198.51.100.3'])
      await until('the problem', () => status()?.problem?.what.includes('example.net'))
      await shoal(true, 'dns', 'unassign', app)
      await setDomains('example.org')
      await setB(second)
      await leadsTo(app, both)
    })

    it('writes nothing without a quorum, and the next peer drops the dead node', async () => {
      term.loseQuorum()
      await setB(second, false)
      const failures = term.failures.length
      await until('several attempts', () => term.failures.length > failures + 6)
      deepEqual(await server.values(app), both)
      await takeOver()
      await leadsTo(app, [first])
      await setB(second)
      await leadsTo(app, both)
    })

    it('cleans up after a peer that died between a write and its report', async () => {
      term.afterWrite = () => term.loseQuorum()
      await setB('198.51.100.3')
      await until('the write', async () => (await server.values(app)).includes('198.51.100.3'))
      await setB(second)
      await takeOver()
      await leadsTo(app, both)
    })

    it('leaves manual records alone until they are adopted, and explains them', async () => {
      await server.update(`add old.example.org 3600 A ${first}`, 'add www.example.org 3600 CNAME parked.example.net')
      await serve('old', 'old.example.org')
      await serve('www', 'www.example.org')
      await hasProblem('old.example.org', 'DnsManualRecord')
      await hasProblem('www.example.org', 'DnsForeignRecord')
      deepEqual(await server.values('old.example.org'), [first])
      match((await rig.shoal('why')).said, /shoal dns adopt www.example.org/)
      ok(term.events.includes('www DnsForeignRecord'))
      await shoal(true, 'dns', 'adopt', 'old.example.org', 'www.example.org', '--yes')
      await leadsTo('www.example.org', both)
      equal((await server.records('old.example.org'))[0]?.ttlSeconds, 60)
    })

    it('deletes the records of a host that is gone, but not one that a person has added', async () => {
      await server.update(`add old.example.org 60 A ${elsewhere}`)
      await Promise.all(['old', 'www'].map(unserve))
      await until('two unused hosts', () => status()?.hosts.filter((one) => one.unusedSinceMs).length === 2)
      clock.advance(unusedHostMs)
      await leadsTo('www.example.org', [])
      deepEqual(await server.values('old.example.org'), [elsewhere])
      deepEqual(await server.values('_shoal.old.example.org', 'TXT'), [])
    })

    it('tells a wildcard from a record, and a refused name holds up no other', async () => {
      await server.update(`add *.lab.example.org 60 A ${first}`)
      await serve('locked', 'locked.example.org', { 'shoal.dev/acme': 'false' })
      await serve('lab', 'x.lab.example.org')
      await hasProblem('locked.example.org', 'CredentialsRefused')
      await leadsTo('x.lab.example.org', both)
      await Promise.all(['locked', 'lab'].map(unserve))
      await until('two unused hosts', () => status()?.hosts.filter((one) => one.unusedSinceMs).length === 2)
      clock.advance(unusedHostMs)
      await until('their end', () => entryOf('locked.example.org') === undefined)
    })

    it('publishes the host of a route', async () => {
      await rig.client
        .resource(gateways)
        .create(gatewayOf('gate', undefined, { port: 80, protocol: 'HTTP', tls: undefined }))
      const spec = { parentRefs: [{ name: 'gate' }], hostnames: ['route.example.org'] }
      const body = { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', metadata: { name: 'route' }, spec }
      const path = '/apis/gateway.networking.k8s.io/v1/namespaces/default/httproutes'
      await rig.api.transport().send({ method: 'POST', path, body })
      await leadsTo('route.example.org', both)
    })

    it('a restored cluster takes no records until it adopts them', async () => {
      await takeOver('restored')
      await hasProblem(app, 'DnsOtherCluster')
      await shoal(true, 'dns', 'adopt', app, '--yes')
      deepEqual(await server.values(`_shoal.${app}`, 'TXT'), ['"shoal-v1-cluster=restored"'])
      await takeOver('one')
      await hasProblem(app, 'DnsOtherCluster')
      await leadsTo('nas.example.org', [lan])
      await shoal(true, 'dns', 'adopt', app, '--yes')
    })
  })

  describe('DNS-01', () => {
    const wildcard = '*.shop.example.org'

    it('gets a certificate for a host that the authority cannot reach', async () => {
      await shoal(true, 'acme', 'setup', '--agree-terms', ...rig.flags.slice(0, -1), server.endpoint)
      await rig.host('nas.example.org')
    })

    it('gets a wildcard only for the namespace that it is assigned to, across a change of peers', async () => {
      await rig.client
        .resource(ingresses)
        .create(ingressOf('shop', [wildcard, 'shop.example.org'], [{ secretName: 'shop' }]))
      await rig.host(wildcard, ({ problem }) => problem?.reason === 'WildcardHost')
      await hasProblem(wildcard, 'DnsNotAssigned')
      await rig.host('shop.example.org')
      await term.stop()
      await shoal(true, 'dns', 'assign', wildcard, 'default')
      await until('the order', () => rig.store.record({ namespace: 'default', secret: 'shop' })?.order?.challenges)
      await Promise.all([rig.takeOver(), takeOver()])
      await rig.host(wildcard)
      await leadsTo(wildcard, both)
      await until('the challenges to go', () => status()?.challenges.length === 0)
      deepEqual(await server.values('_acme-challenge.shop.example.org', 'TXT'), [])
    })

    it('orders none for the name of another server', async () => {
      await server.update('add mail.example.org 60 A 127.0.0.2')
      await serve('mail', 'mail.example.org')
      await rig.host('mail.example.org', ({ problem }) => problem?.reason === 'NameLeadsElsewhere')
      ok(rig.orders.every(({ payload }) => !payload.includes('mail.')))
      deepEqual(await server.values('mail.example.org'), ['127.0.0.2'])
    })

    it('leaves the records when the provider is removed', async () => {
      await shoal(true, 'acme', 'remove', '--yes')
      await shoal(true, 'dns', 'remove', '--yes')
      await until('the status to go', () => status() === undefined)
      deepEqual(await server.values(app), both)
    })
  })

  describe('Lexicon', () => {
    let flags: readonly string[]
    /** A relay before the API sends this status in its place. */
    let refusal: number | undefined
    let requests = 0

    before(async () => {
      server = cleanUp.adopt(await NameServer.powerDns('right-token'), (one) => one.stop())
      const relay = createServer((incoming, response) => {
        requests++
        if (refusal !== undefined) return void response.writeHead(refusal, { 'retry-after': '1800' }).end('right-token')
        const { method, url: path, headers } = incoming
        const outgoing = request({ host: '127.0.0.1', port: server.apiPort, method, path, headers, agent: false })
        incoming.pipe(outgoing).on('response', (answer) => answer.pipe(response.writeHead(answer.statusCode ?? 502)))
      })
      const port = await reservePort()
      await once(cleanUp.use(relay).listen(port, '127.0.0.1'), 'listening')
      const options = `\uFEFFpdns-server=http://127.0.0.1:${port}\r\npdns_disable_notify = "true"\r\n`
      flags = [...server.flags, '--options-file', server.file('options', Buffer.from(options, 'utf16le'))]
    })

    it('refuses a wrong token and an unknown option', async () => {
      const token = server.file('wrong', 'wrong-token')
      match(await shoal(false, 'dns', 'setup', ...flags, '--token-file', token), /refuses the credentials \(HTTP 401/)
      const options = server.file('unknown', 'pdns_server=http://127.0.0.1\ncolour=blue')
      match(await shoal(false, 'dns', 'setup', ...flags, '--options-file', options), /only these options: auth_token/)
    })

    it('publishes hosts and follows an address', async () => {
      doesNotMatch(await shoal(true, 'dns', 'setup', ...flags), /warning/)
      await leadsTo(app, both)
      deepEqual(await server.records(app, 'AAAA'), [{ value: ipv6, ttlSeconds: 60 }])
      await setB('198.51.100.3')
      await leadsTo(app, [first, '198.51.100.3'])
    })

    it('waits as long as a rate limit says, also on the next peer', async () => {
      refusal = 429
      await setB(second)
      await until('the pause', () => status()?.problem?.reason === 'RateLimited')
      doesNotMatch(await shoal(true, 'dns', 'status', '--json'), /right-token/)
      refusal = undefined
      requests = 0
      await takeOver()
      await setB(second, false)
      await until('the node to be down', () => status()?.nodes.some(({ state }) => state === 'down'))
      equal(requests, 0)
      clock.advance(1_800_000)
      await leadsTo(app, [first])
    })

    it('`why` tells of a token that was revoked', async () => {
      refusal = 403
      clock.advance(unusedHostMs)
      await until('the problem', () => status()?.problem?.reason === 'CredentialsRefused')
      match((await rig.shoal('why')).said, /the provider refuses the credentials/)
    })
  })
})
