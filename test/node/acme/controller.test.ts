// Certificates from a real authority, pebble, which refuses nonces and takes its time: ordering, faults, a peer that
// dies, renewal.
import { deepEqual, equal, match, notEqual, ok } from 'node:assert/strict'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { ingresses, resourceQuotas, secrets } from '../../../node/client/resource-types.ts'
import type { CertificateRecord } from '../../../node/acme/model/records.ts'
import { dataOf, textIn } from '../../../node/acme/model/secret-data.ts'
import { gateways } from '../../../node/ingress/client/resource-types.ts'
import type { IngressTLS } from '../../../node/objects/generated/networking-v1.ts'
import { eventually } from '../../support/eventually.ts'
import { reservePort } from '../../support/network/ports.ts'
import { gatewayOf, ingressOf } from './model/fixtures.ts'
import { refusal, Rig } from './rig.ts'

const dayMs = 86_400_000

describe('acme / controller', () => {
  let rig: Rig
  let issuedBefore = 0
  before(async () => {
    const profiles = { shortlived: { description: 'six days', validityPeriod: 6 * 86_400 } }
    rig = await Rig.start({ config: { profiles, domainBlocklist: ['forbidden.test'] } })
    const { status, said } = await rig.shoal(
      'acme',
      'setup',
      '--email',
      'me@example.test',
      '--agree-terms',
      '--profile',
      'shortlived',
      ...rig.flags,
    )
    equal(status, 0, said)
  })
  beforeEach(async () => {
    await rig.reset()
    issuedBefore = rig.pebble.counts.certificates
  })
  after(() => rig.stop())

  const issued = (): number => rig.pebble.counts.certificates - issuedBefore
  const reasons = (): readonly string[] => rig.events.map((event) => event.slice(0, event.indexOf(':')))
  const recordOf = (secret: string): CertificateRecord | undefined => rig.store.record({ namespace: 'default', secret })

  /** An Ingress whose hosts lead to the cluster. */
  async function serve(name: string, hosts: readonly string[], tls?: readonly IngressTLS[]): Promise<void> {
    for (const host of hosts) await rig.pebble.point(host, '127.0.0.1')
    await rig.client.resource(ingresses).create(ingressOf(name, hosts, tls))
  }

  /** The certificate in a Secret, which must be an ordinary one with the key that fits. */
  async function certificateIn(name: string): Promise<X509Certificate> {
    const secret = await rig.client.resource(secrets).get(name, 'default')
    const certificate = new X509Certificate(textIn(secret, 'tls.crt'))
    equal(secret.type, 'kubernetes.io/tls')
    ok(certificate.checkPrivateKey(createPrivateKey(textIn(secret, 'tls.key'))))
    return certificate
  }

  const namesIn = async (name: string): Promise<readonly string[] | undefined> =>
    (await certificateIn(name)).subjectAltName?.replaceAll('DNS:', '').split(', ').toSorted()

  it('fills the Secrets of Ingresses and Gateways, and one of its own for a host that names none', async () => {
    await serve('plain', ['plain.test'])
    await serve('named', ['a.named.test', 'b.named.test'], [{ secretName: 'named' }])
    await rig.pebble.point('gate.test', '127.0.0.1')
    await rig.client.resource(gateways).create(gatewayOf('gate', 'gate.test'))
    const [{ notAfter = '' }] = [
      await rig.host('plain.test'),
      await rig.host('a.named.test'),
      await rig.host('gate.test'),
    ]
    deepEqual(await Promise.all(['shoal-tls.plain.test', 'named', 'gate'].map(namesIn)), [
      ['plain.test'],
      ['a.named.test', 'b.named.test'],
      ['gate.test'],
    ])
    equal(issued(), 3)
    await eventually('the event', () => reasons().includes('plain CertificateIssued'))
    deepEqual(
      reasons().filter((reason) => reason.startsWith('plain')),
      ['plain CertificateOrdered', 'plain CertificateIssued'],
    )
    match(
      await rig.metrics.text(),
      new RegExp(
        `expiration_timestamp_seconds{namespace="default",secret="shoal-tls.plain.test"} ${Date.parse(notAfter) / 1_000}`,
      ),
    )
    match((await rig.shoal('acme', 'status')).said, /^plain\.test +valid +\d{4}-.* default\/shoal-tls\.plain\.test$/m)
    await eventually(
      'the key of the order to go',
      () => rig.store.orderKey({ namespace: 'default', secret: 'named' }) === '',
    )
  })

  it('orders nothing for names that do not lead to the cluster, says where they lead, and goes on once they do', async () => {
    const stranger = createServer((_, answer) => answer.writeHead(403).end()).listen(rig.ports.http, '127.0.0.2')
    try {
      await once(stranger, 'listening')
      await rig.pebble.point('other.test', '127.0.0.2')
      await rig.pebble.point('stale.test', '127.0.0.1', '127.0.0.9')
      await rig.pebble.tellDns('set-servfail', { host: 'broken.test' })
      await rig.client
        .resource(ingresses)
        .create(ingressOf('wrong', ['other.test', 'stale.test', 'absent.test', 'broken.test', '*.wild.test']))
      const told = async (host: string): Promise<string> =>
        (await rig.host(host, ({ state }) => state === 'blocked')).problem?.message ?? ''
      match(
        await told('other.test'),
        /^The A record of other\.test leads to 127\.0\.0\.2, where another server answers on port 80 \(status 403\)/,
      )
      match(
        await told('stale.test'),
        /^The A record of stale\.test leads to 127\.0\.0\.9, where nothing answers .* Remove that record/,
      )
      match(await told('absent.test'), /^DNS has no A or AAAA record for absent\.test/)
      match(await told('broken.test'), /^DNS does not say where broken\.test leads .*ESERVFAIL/)
      match(await told('*.wild.test'), /is a wildcard/)
      await eventually('the events', () => rig.events.length === 5)
      await rig.takeOver()
      deepEqual(rig.orders, [])
      await rig.pebble.point('absent.test', '127.0.0.1')
      await rig.host('absent.test')
      equal(rig.events.filter((event) => !event.includes(' Certificate')).length, 5, 'each is told once')
    } finally {
      stranger.close().closeAllConnections()
    }
  })

  it('follows a CDN that sends the check to HTTPS, and believes the settings of a router that it cannot pass', async () => {
    const cdn = createServer(({ url }, answer) =>
      answer.writeHead(301, { location: `https://cdn.test${url}` }).end(),
    ).listen(rig.ports.http, '127.0.0.3')
    rig.meddler = (asked, pass) =>
      asked.path === '/order-plz' ? Promise.resolve(refusal(403, 'unauthorized', 'this far')) : pass()
    try {
      await Promise.all([once(cdn, 'listening'), rig.secureAt('127.0.0.3')])
      await rig.pebble.point('cdn.test', '127.0.0.3')
      await rig.pebble.point('home.test', '127.0.0.4')
      await rig.pebble.point('dynamic.test', '127.0.0.4')
      await rig.client.resource(ingresses).create(ingressOf('behind', ['cdn.test', 'home.test']))
      await rig.host('cdn.test', ({ problem }) => problem?.reason === 'AuthorityRefused')
      const { problem } = await rig.host('home.test', ({ state }) => state === 'blocked')
      match(problem?.message ?? '', /--public-address 127\.0\.0\.4/)
      equal((await rig.shoal('acme', 'setup', '--public-address', 'dynamic.test')).status, 0)
      await rig.host('home.test', (one) => one.problem?.reason === 'AuthorityRefused')
    } finally {
      cdn.close().closeAllConnections()
    }
  })

  it('orders and renews although the check reaches no DNS server', async () => {
    equal((await rig.shoal('acme', 'setup', '--dns-server', `127.0.0.1:${await reservePort()}`)).status, 0)
    try {
      await serve('unseen', ['unseen.test'])
      await eventually('the warning', () => reasons().includes('unseen LookupFailed'), 45_000)
      rig.clock.advance(60_000)
      const first = await eventually(
        'a certificate with renewal information',
        () => [recordOf('shoal-tls.unseen.test')?.issued].find((one) => one?.askAt !== undefined),
        45_000,
      )
      rig.jumpTo(first.renewAt)
      await eventually('the renewal', () => recordOf('shoal-tls.unseen.test')?.issued?.id !== first.id, 45_000)
    } finally {
      await rig.shoal('acme', 'setup', '--dns-server', rig.pebble.dnsServer)
    }
  })

  it('gives the good names of a Secret their certificate, and lets the bad ones wait, also under the next peer', async () => {
    rig.firewalled.add('closed.test')
    await serve('mixed', ['good.test', 'closed.test', 'forbidden.test'], [{ secretName: 'mixed' }])
    await rig.host('good.test')
    deepEqual(await namesIn('mixed'), ['good.test'])
    match(
      (await rig.host('forbidden.test', ({ state }) => state === 'blocked')).problem?.message ?? '',
      /refuses forbidden\.test: .*forbidden domain/,
    )
    const { problem } = await rig.host('closed.test', ({ state }) => state === 'blocked')
    match(problem?.message ?? '', /could not validate closed\.test: .*404/)
    await rig.takeOver()
    rig.firewalled.clear()
    rig.jumpTo(problem?.retryAt)
    await rig.host('closed.test')
    deepEqual(await namesIn('mixed'), ['closed.test', 'good.test'])
    ok(
      (rig.orders.findLast(({ payload }) => payload.includes('closed.test'))?.atMs ?? 0) >=
        Date.parse(problem?.retryAt ?? ''),
    )
  })

  it('keeps to Retry-After through a takeover, a retry, and an Ingress that is made anew', async () => {
    rig.meddler = (asked, pass) =>
      asked.path === '/order-plz'
        ? Promise.resolve(refusal(429, 'rateLimited', 'too many orders', { 'retry-after': '7200' }))
        : pass()
    await serve('limited', ['limited.test'])
    const { problem } = await rig.host('limited.test', ({ state }) => state === 'blocked')
    equal(problem?.reason, 'RateLimited')
    rig.meddler = (_asked, pass) => pass()
    await rig.client.resource(ingresses).delete('limited', 'default')
    await eventually('that nobody wants it', () => recordOf('shoal-tls.limited.test')?.hosts.length === 0)
    await rig.takeOver()
    await serve('limited', ['limited.test'])
    const revision = recordOf('shoal-tls.limited.test')?.revision
    equal((await rig.shoal('acme', 'retry')).status, 0)
    await eventually('the retry', () => recordOf('shoal-tls.limited.test')?.revision !== revision)
    await rig.host('limited.test', ({ state }) => state === 'blocked')
    rig.jumpTo(problem?.retryAt)
    await rig.host('limited.test')
    const [first, second] = rig.orders
    ok((second?.atMs ?? 0) - (first?.atMs ?? 0) >= 7_200_000)
  })

  for (const [what, path] of [
    ['answers a challenge', '/chalZ/'],
    ['asks for the certificate', '/finalize-order/'],
    ['fetches it', '/certZ/'],
  ] as const) {
    it(`goes on with the order of a peer that dies as it ${what}`, async () => {
      const host = `${path.replaceAll('/', '').toLowerCase()}.test`
      const dying = Promise.withResolvers<void>()
      rig.meddler = async (asked, pass) => {
        const relayed = await pass()
        if (!asked.path.startsWith(path) || relayed.status !== 200) return relayed
        rig.meddler = (_asked, again) => again()
        await rig.takeOver()
        dying.resolve()
        return relayed
      }
      await serve('dying', [host])
      await dying.promise
      await rig.host(host)
      deepEqual([await namesIn(`shoal-tls.${host}`), rig.orders.length, issued()], [[host], 1, 1])
    })
  }

  it('keeps its order through an outage of the authority', async () => {
    rig.meddler = (asked, pass) =>
      asked.path.startsWith('/finalize')
        ? Promise.resolve({ status: 503, headers: {}, body: '<h1>Maintenance</h1>' })
        : pass()
    await serve('outage', ['outage.test'])
    match(
      (await rig.host('outage.test', ({ problem }) => problem?.message.includes('503') === true)).problem?.message ??
        '',
      /not available/,
    )
    rig.meddler = (_asked, pass) => pass()
    await rig.host('outage.test')
    deepEqual([rig.orders.length, issued()], [1, 1])
  })

  it('renews when the authority says so, and names what it replaces', async () => {
    await serve('early', ['early.test'])
    const before = await eventually(
      'renewal information',
      () => [recordOf('shoal-tls.early.test')?.issued].find((one) => one?.askAt !== undefined),
      45_000,
    )
    const first = await certificateIn('shoal-tls.early.test')
    notEqual(
      Date.parse(before.renewAt),
      Math.floor((first.validToDate.getTime() * 2 + first.validFromDate.getTime()) / 3_000) * 1_000,
    )
    const suggestedWindow = { start: new Date(Date.now() - dayMs), end: new Date() }
    await rig.pebble.manage('set-renewal-info/', {
      certificate: first.toString(),
      ariResponse: JSON.stringify({ suggestedWindow }),
    })
    rig.jumpTo(before.askAt)
    await eventually('another certificate', () => recordOf('shoal-tls.early.test')?.issued?.id !== before.id, 45_000)
    match(rig.orders.at(-1)?.payload ?? '', new RegExp(`"replaces":"${before.id}"`))
    match(rig.pebble.log, /is a replacement of/)
    ok(!(await certificateIn('shoal-tls.early.test')).publicKey.equals(first.publicKey), 'a new key')
  })

  it('renews a certificate of six days after four, where the authority gives no renewal information', async () => {
    rig.meddler = async (asked, pass) => {
      const relayed = await pass()
      return asked.path === '/dir' ? { ...relayed, body: relayed.body.replace('renewalInfo"', 'other"') } : relayed
    }
    await serve('short', ['short.test'])
    const before = await eventually(
      'the question',
      () => [recordOf('shoal-tls.short.test')?.issued].find((one) => one?.askAt !== undefined),
      45_000,
    )
    ok(Math.abs(Date.parse(before.renewAt) - Date.parse(before.notBefore) - 4 * dayMs) <= 1_000)
    rig.jumpTo(before.renewAt)
    await eventually('another certificate', () => recordOf('shoal-tls.short.test')?.issued?.id !== before.id, 45_000)
    deepEqual(JSON.parse(rig.orders[1]?.payload ?? ''), {
      identifiers: [{ type: 'dns', value: 'short.test' }],
      profile: 'shortlived',
    })
  })

  it("orders anew for a Secret that is deleted, and leaves one alone that has become somebody else's", async () => {
    await serve('taken', ['taken.test'], [{ secretName: 'taken' }])
    await rig.host('taken.test')
    await rig.client.resource(secrets).delete('taken', 'default')
    await eventually('a second certificate', () => recordOf('taken')?.history.length === 2, 45_000)
    const { certificate, privateKey } = await rig.api.serving()
    const data = dataOf({ 'tls.crt': certificate, 'tls.key': privateKey })
    await rig.client.resource(secrets).patch('taken', 'default', { data })
    await eventually('that it is let go', () => recordOf('taken')?.hosts.length === 0)
    rig.clock.advance(10 * dayMs)
    await eventually('that it is forgotten', () => recordOf('taken') === undefined)
    deepEqual([(await rig.client.resource(secrets).get('taken', 'default')).data, issued()], [data, 2])
    await eventually(
      "the end of Shoal's own that nobody wants",
      () => rig.store.secrets.cache.get('default/named') === undefined,
    )
  })

  it('says that a quota refuses the Secret, and writes the same certificate once there is room', async () => {
    const quotas = rig.client.resource(resourceQuotas)
    const quota = await quotas.create({
      metadata: { namespace: 'default', name: 'none' },
      spec: { hard: { secrets: '0' } },
    })
    await quotas.updateStatus({ ...quota, status: { hard: { secrets: '0' }, used: { secrets: '0' } } })
    await serve('full', ['full.test'])
    const { problem } = await rig.host('full.test', (one) => one.problem?.reason === 'SecretRefused')
    match(problem?.message ?? '', /exceeded quota/)
    await quotas.delete('none', 'default')
    rig.jumpTo(problem?.retryAt)
    await rig.host('full.test')
    equal(issued(), 1)
  })

  // Last, since the wait outlasts the clock of the test.
  it('has all certificates keep a wait that is meant for the account, also after a retry', async () => {
    const limit = refusal(429, 'rateLimited', 'too many new orders from this account', { 'retry-after': '7200' })
    rig.meddler = (asked, pass) => (asked.path === '/order-plz' ? Promise.resolve(limit) : pass())
    await serve('first', ['first.test'])
    const pause = await eventually('the wait of the account', () => rig.store.status()?.pause, 45_000)
    rig.meddler = (_asked, pass) => pass()
    equal((await rig.shoal('acme', 'retry')).status, 0)
    await serve('second', ['second.test'])
    const { problem } = await rig.host('second.test', ({ state }) => state !== 'ordering')
    deepEqual([problem?.reason, problem?.retryAt, rig.orders.length], ['RateLimited', pause.retryAt, 1])
    rig.jumpTo(pause.retryAt)
    await rig.host('second.test')
  })
})
