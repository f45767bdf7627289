// The `shoal dns` commands and the controller, through the real code of Lexicon's providers, against mocks of their
// APIs. It uses the installed Lexicon, and that of Debian's next release.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { configMaps, ingresses, nodes } from '../../../node/client/resource-types.ts'
import { clusterChecks, sightingsOf } from '../../../node/notify/model/root-causes.ts'
import { isOlder, versionIn } from '../../../node/programs/model/versions.ts'
import { surveyPrograms } from '../../../node/programs/survey.ts'
import { minimumLexicon, pipxInstall, testedProviders } from '../../../node/public-dns/model/lexicon.ts'
import { World } from '../../../node/why/world.ts'
import { ingressOf } from '../../node/acme/model/fixtures.ts'
import { Rig } from '../../node/acme/rig.ts'
import { eventually } from '../../support/eventually.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { HostedProviders, laterLexicon } from '../../support/public-dns/hosted-providers.ts'
import { nodeAt } from '../../support/public-dns/nodes.ts'
import type { Row } from '../../support/public-dns/provider-apis.ts'
import { DnsTerm } from '../../support/public-dns/term.ts'

const [first, second, third] = ['198.51.100.1', '198.51.100.2', '198.51.100.3'] as const
const version = versionIn(execFileSync('lexicon', ['--version'], { encoding: 'utf8' }), 0)
const credentials: Readonly<Record<string, string>> = {
  porkbun: 'auth-key=made-up\nauth-secret=made-up',
  route53: 'auth-access-key=made-up\nauth-access-secret=made-up',
}

describe('public DNS at hosted providers', () => {
  const clock = new ManualClock(Date.now())
  const cleanUp = new AsyncDisposableStack()
  const providers = new HostedProviders()
  const { zone } = providers
  const installedPath = process.env['PATH']
  let laterPath: string
  let rig: Rig
  let term: DnsTerm

  const status = () => rig.store.publicDns().status
  const until = (what: string, holds: () => unknown) =>
    eventually(what, holds, 120_000).catch((cause: unknown) => {
      throw new Error(JSON.stringify([what, status(), zone.rows, term.failures]), { cause })
    })
  const lines = () => zone.rows.map(({ name, ttl, type, value }) => `${name} ${ttl} ${type} ${value}`).toSorted()
  const addressesOf = (name: string) => zone.set(name, 'A').map(({ value }) => value)
  const isAt = (...addresses: readonly string[]) =>
    status()?.hosts.every((host) => host.state === 'managed' && host.addresses.join() === addresses.join())
  const setB = (address: string, isReady = true) =>
    rig.client.resource(nodes).patch('b', undefined, nodeAt('b', [address], isReady), { subresource: 'status' })

  async function dns(expected: number, ...args: readonly string[]): Promise<string> {
    const result = await rig.shoal('dns', ...args)
    equal(result.status, expected, result.said)
    return result.said
  }

  function setUp(expected: number, provider: string): Promise<string> {
    const file = join(rig.api.directory, 'options')
    writeFileSync(file, credentials[provider] ?? 'auth-token=made-up')
    return dns(expected, 'setup', '--provider', provider, '--domain', 'example.org', '--options-file', file)
  }

  async function publish(): Promise<void> {
    await dns(0, 'assign', '*.example.org', 'default')
    await dns(0, 'adopt', 'example.org', '--yes')
    await until('both hosts', () => isAt(first, second))
  }

  /** The remedies of the problems that a notification would carry. */
  async function notified(): Promise<string> {
    const stored = await rig.client.resource(configMaps).get('shoal-dns', 'kube-system')
    const world = new World(
      { read: ({ kind }) => (kind.kind === 'ConfigMap' ? [stored] : []), kindOf: () => undefined },
      0,
      [''],
    )
    const sightings = clusterChecks(world).flatMap((check) => check().flatMap((answer) => sightingsOf(answer, world)))
    return sightings.flatMap(({ level, problem }) => (level === 'broken' ? problem.remedy : [])).join('\n')
  }

  before(async () => {
    await providers.start(cleanUp)
    rig = cleanUp.adopt(await Rig.start(), (one) => one.stop())
    laterPath = `${laterLexicon(join(rig.api.directory, 'venv'))}:${installedPath}`
    term = await DnsTerm.start(rig.api.transport(), clock, 'one')
    cleanUp.defer(() => term.stop())
    cleanUp.use(setInterval(() => clock.advance(100), 50))
    for (const node of [nodeAt('a', [first]), nodeAt('b', [second])]) await rig.client.resource(nodes).create(node)
    await rig.client.resource(ingresses).create(ingressOf('site', ['example.org', '*.example.org']))
  })
  after(() => cleanUp.disposeAsync())

  beforeEach(async () => {
    process.env['PATH'] = installedPath
    await setB(second)
    providers.afterWrite = () => undefined
    providers.connections = 0
    zone.rows = []
    zone.add('mail', 'A', second, 1800)
    zone.add('server', 'A', second, 1800)
    zone.add('@', 'MX', 'mail.example.org.', 1800)
    zone.add('@', 'TXT', '"v=spf1 mx -all"', 1800)
    zone.add('@', 'CAA', '0 issue "letsencrypt.org"', 1800)
  })
  afterEach(async () => {
    await rig.shoal('dns', 'remove', '--yes')
    await until('the status to go', () => status() === undefined)
  })

  const isTooOld = (provider: string) => isOlder(version, minimumLexicon.get(provider) ?? '0')
  for (const provider of [...minimumLexicon.keys()].filter(isTooOld)) {
    it(`${provider}: refuses Lexicon ${version} before it calls the retired API`, async () => {
      const said = await setUp(1, provider)
      match(said, /Lexicon is too old/)
      ok(said.includes(pipxInstall))
      equal(providers.connections, 0)
    })
  }

  // dns-providers.test.ts has the real PowerDNS.
  const mocked = testedProviders.filter((name) => name !== 'powerdns')
  const cases = [
    ...mocked.filter((provider) => !isTooOld(provider)).map((provider) => ({ provider, lexicon: 'installed' })),
    ...mocked.map((provider) => ({ provider, lexicon: 'later' })),
  ]
  for (const { provider, lexicon } of cases) {
    it(`${provider}, ${lexicon} Lexicon: the bare domain and a wildcard fail over, and other records stay`, async () => {
      if (lexicon === 'later') process.env['PATH'] = laterPath
      const owned = lines()
      const disturbed: string[] = []
      providers.afterWrite = () => void disturbed.push(...owned.filter((line) => !lines().includes(line)))
      zone.add('@', 'A', '203.0.113.9', 3600)
      zone.add('@', 'AAAA', '2001:db8::9', 3600)
      const untouched = lines()
      doesNotMatch(await setUp(0, provider), /warning/)
      deepEqual(lines(), untouched)
      await publish()
      for (const name of ['@', '*']) deepEqual(addressesOf(name), [first, second])
      await setB(second, false)
      await until('the failover', () => isAt(first))
      for (const name of ['@', '*']) deepEqual(addressesOf(name), [first])
      deepEqual([disturbed, zone.set('@', 'AAAA')], [[], []])
    })
  }

  it('warns of a provider that is not tested', async () => {
    match(await setUp(1, 'vultr'), /warning: Shoal has not been tested with vultr/)
  })

  it('the manual has the tested providers and the install line, and a node reports its version', async () => {
    const manual = readFileSync(join(import.meta.dirname, '../../../docs/dns.md'), 'utf8')
    const section = manual.slice(manual.indexOf('### Tested providers'), manual.indexOf('## When records change'))
    deepEqual(section.match(/(?<=^\| `)\w+/gm), [...testedProviders, 'rfc2136'])
    ok(manual.includes(pipxInstall))
    equal((await surveyPrograms())['lexicon'], version)
  })

  it('refuses a provider that keeps one value for a name, before it writes beside the SPF record', async () => {
    const untouched = lines()
    providers.afterWrite = () => zone.remove((row) => zone.set(row.name, row.type).at(-1) !== row)
    match(await setUp(1, 'cloudflare'), /also removed _shoal-check.example.org/)
    deepEqual(lines(), untouched)
  })

  it('names the record that a first setup has cost', async () => {
    providers.afterWrite = () => zone.remove(({ type }) => type === 'CAA')
    match(await setUp(1, 'cloudflare'), /example.org 1800 CAA 0 issue "letsencrypt.org"\). Restore/)
  })

  it('warns of each kind of record that the provider drops', async () => {
    const isDropped = ({ name, value }: Row) => value === '192.0.2.2' || (name === '@' && value === 'one-1')
    providers.afterWrite = () => zone.remove(isDropped)
    match(await setUp(0, 'cloudflare'), /test of a wildcard[^]+test of two addresses[^]+test of the bare domain/)
  })

  it('reports a deletion without effect, and stops at the loss of a foreign record until it is resumed', async () => {
    await setUp(0, 'cloudflare')
    await publish()
    providers.afterWrite = (before) => {
      if (zone.rows.length < before.length) zone.rows = before
    }
    await setB(third)
    await until('the problems', () => status()?.hosts.every(({ problem }) => problem?.reason === 'ChangeNotApplied'))
    ok(isAt(first, second, third))

    let writes = 0
    providers.afterWrite = () => {
      writes++
      zone.remove(({ name }) => name === 'mail')
    }
    await until('the alarm', () => status()?.alarm)
    for (const said of [await dns(0, 'status'), (await rig.shoal('why')).said, await setUp(1, 'cloudflare')]) {
      match(said, /mail.example.org 1800 A 198.51.100.2/)
      match(said, /shoal dns resume/)
    }
    match(await notified(), /shoal dns resume/)
    await term.stop()
    term = await DnsTerm.start(rig.api.transport(), clock, 'one')
    await setB(third, false)
    await until('the next peer', () => status()?.nodes.some(({ state }) => state === 'down'))
    equal(writes, 1)

    match(await dns(0, 'resume', '--yes'), /have resumed/)
    for (const name of ['@', '*']) deepEqual(addressesOf(name), [first])
    match(await dns(0, 'resume'), /not stopped/)
  })
})
