// Every command that stores settings keeps those that its command line leaves out, or names them. The commands are the
// real ones, on a real API server. The test answers for the controllers that would try a provider or an authority.
import { deepEqual, doesNotMatch, equal, match, notDeepEqual, ok } from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { rootCertificates } from 'node:tls'
import { accountName, readSettings, revisionOf, statusConfigMap } from '../../node/acme/model/account.ts'
import { runCli } from '../../node/cli/program.ts'
import { clusterFlags } from '../../node/cli/remote/flags.ts'
import { verbs } from '../../node/cli/verbs/registry.ts'
import { ifAlreadyExists, ifNotFound } from '../../node/client/errors.ts'
import { configMaps, ingressClasses, secrets } from '../../node/client/resource-types.ts'
import type { ConfigMap } from '../../node/objects/generated/core-v1.ts'
import { auditSetting, authenticationSetting } from '../../node/objects/team/settings.ts'
import { clientSecretsName } from '../../node/platform/openid/client-secrets.ts'
import { keptProxyVariables } from '../../node/platform/outside/kept-settings.ts'
import type { Variables } from '../../node/platform/outside/proxy-settings.ts'
import { readDnsSettings } from '../../node/public-dns/model/settings.ts'
import { dnsName, statusData } from '../../node/public-dns/model/status.ts'
import { reservePort } from '../support/network/ports.ts'
import { NodeBench } from './guards/benches/node.ts'

const namespace = 'kube-system'

/** A command that stores settings. */
interface Storing {
  readonly command: string
  /** Each of its flags with a value that is not the default. */
  readonly flags: () => { readonly [flag: string]: string }
  /** Its flags that are no settings. */
  readonly others?: readonly string[]
  readonly stored: () => Promise<unknown>
  /** A change that takes other settings with it, and the warning that names them. */
  readonly dropping?: () => readonly [args: readonly string[], warning: RegExp]
}

describe('integration / stored settings', function () {
  this.timeout(120_000)
  const node = new NodeBench()
  /** Nothing listens there. */
  let issuer = ''
  const secret = (name: string) => node.client.resource(secrets).get(name, namespace).catch(ifNotFound(undefined))
  const setting = async (name: string) => (await node.client.resource(configMaps).get(name, namespace)).data
  function file(name: string, text: string): string {
    writeFileSync(join(node.users.folder, name), text)
    return join(node.users.folder, name)
  }
  const ca = (): string => file('ca.pem', rootCertificates[0] ?? '')

  before(async () => {
    await node.start()
    issuer = `https://127.0.0.1:${await reservePort()}`
    const own = { metadata: { name: 'shoal' }, spec: { controller: 'shoal.dev/ingress' } }
    await node.client.resource(ingressClasses).create(own).catch(ifAlreadyExists(undefined))
  })
  after(() => node.stop())

  async function acceptSettings(): Promise<void> {
    const api = node.client.resource(configMaps)
    const put = (status: ConfigMap) =>
      api
        .update(status)
        .catch(ifNotFound(undefined))
        .then((was) => was ?? api.create(status))
    const [account, dns] = [await secret(accountName), await secret(dnsName)]
    if (account !== undefined) {
      const settings = readSettings(account)
      await put(statusConfigMap({ revision: revisionOf(settings), directory: settings.directory }))
    }
    if (dns === undefined) return
    const { revision, domains } = readDnsSettings(dns)
    const found = { cluster: 'c', writes: 0, nodes: [], hosts: [], challenges: [] }
    const data = statusData({ version: 1, revision, verifiedRevision: revision, domains, ...found })
    await put({ metadata: { name: dnsName, namespace }, data })
  }

  /** The warnings of a command that must succeed. */
  async function run(command: string, args: readonly string[]): Promise<string> {
    const running = node.users.run(command, args)
    while ((await Promise.race([running, delay(50)])) === undefined) await acceptSettings()
    const { status, err } = await running
    equal(status, 0, `${command} ${args.join(' ')}: ${err.join('\n')}`)
    return err.join('\n')
  }

  const table: readonly Storing[] = [
    {
      command: 'acme setup',
      flags: () => ({
        '--email': 'you@example.org',
        '--directory': 'https://ca.example.org/acme',
        '--ca': ca(),
        '--profile': 'shortlived',
        '--eab-key-id': 'id',
        '--eab-hmac-key': 'a2V5',
        '--dns-server': '192.0.2.53',
        '--public-address': '192.0.2.80',
      }),
      others: ['--agree-terms'],
      stored: async () => ({ ...readSettings((await secret(accountName)) ?? { metadata: {} }), retry: '' }),
      dropping: () => [
        ['--directory', 'staging', '--dns-server', '192.0.2.54'],
        /no longer set: --ca, --profile, --eab-key-id, --eab-hmac-key, --dns-server 192\.0\.2\.53\. /,
      ],
    },
    {
      command: 'dns setup',
      flags: () => ({
        '--provider': 'cloudflare',
        '--domain': 'home.example.org',
        '--token-file': file('token', 'token'),
        '--options-file': file('options', 'zone_id=1'),
        '--zone': 'example.org',
        '--ttl': '300',
        '--allow': 'assigned',
      }),
      // Only for rfc2136, which has the next row.
      others: ['--name-server'],
      stored: async () => ({ ...readDnsSettings(await secret(dnsName)), revision: '' }),
      dropping: () => [
        ['--provider', 'hetzner', '--token-file', file('other', 'other')],
        /no longer set: --options-file zone_id\. /,
      ],
    },
    {
      command: 'dns setup',
      flags: () => ({
        '--provider': 'rfc2136',
        '--token-file': file('key', 'key "shoal" { algorithm hmac-sha256; secret "c2VjcmV0c2VjcmV0c2VjcmV0"; };'),
        '--name-server': 'ns1.example.org',
      }),
      others: ['--domain', '--options-file', '--zone', '--ttl', '--allow'],
      stored: async () => ({ ...readDnsSettings(await secret(dnsName)), revision: '' }),
      dropping: () => [
        ['--provider', 'hetzner', '--token-file', file('other', 'other')],
        /no longer set: --name-server\. /,
      ],
    },
    {
      command: 'ingress',
      flags: () => ({ '--also-serve': 'nginx', '--trusted-proxies': '192.0.2.10', '--proxy-protocol': 'on' }),
      others: ['--dry-run'],
      stored: async () => (await node.client.resource(ingressClasses).get('shoal')).metadata.annotations,
    },
    {
      command: 'oidc setup',
      flags: () => ({
        '--issuer': issuer,
        '--client-id': 'shoal',
        '--scopes': 'email',
        '--client-secret-file': file('secret', 'secret'),
        '--ca': ca(),
        '--username-claim': 'name',
        '--groups-claim': 'roles',
      }),
      stored: async () => [await setting(authenticationSetting.name), (await secret(clientSecretsName))?.data],
      dropping: () => [
        ['--issuer', `${issuer}/other`, '--client-id', 'shoal'],
        /no longer set: --ca, --username-claim, --groups-claim, --client-secret-file\. /,
      ],
    },
    {
      command: 'audit setup',
      flags: () => ({ '--megabytes': '7' }),
      stored: () => setting(auditSetting.name),
    },
  ]

  for (const { command, flags, others = [], stored, dropping } of table) {
    it(`${command} keeps what is left out, and names what a change drops`, async () => {
      const given = Object.entries(flags())
      const declared = verbs.find(({ usage }) => usage.startsWith(command))?.flags ?? []
      const own = declared.filter((flag) => !clusterFlags.some((other) => other === flag))
      deepEqual(own.map(([syntax]) => syntax.split(' ')[0]).sort(), [...Object.keys(flags()), ...others].sort())
      await run(command, given.flat())
      const all = await stored()
      const alone = [...given, ...(command === 'oidc setup' ? [given.slice(0, 2).flat()] : [[]])]
      for (const args of alone) {
        doesNotMatch(await run(command, args), /no longer/)
        deepEqual(await stored(), all, args.join(' '))
      }
      if (dropping === undefined) return
      const [args, warning] = dropping()
      match(await run(command, args), warning)
      notDeepEqual(await stored(), all)
    })
  }

  it('has a row for every command that sets something up', () => {
    for (const { usage } of verbs.filter((verb) => /\bsetup\b/.test(verb.usage)))
      ok(
        table.some(({ command }) => usage.startsWith(command)),
        usage,
      )
  })

  it('notify replaces no receiver, and a silence keeps its settings', async () => {
    const url = `smtp://127.0.0.1:${await reservePort()}`
    const receiver = async () =>
      (await node.client.resource(secrets).list({ namespace })).items.find(({ metadata }) =>
        metadata.name?.endsWith('-mine'),
      )?.data
    await run('notify add', [
      url,
      '--name',
      'mine',
      '--to',
      'you@example.org',
      '--from',
      'me@example.org',
      '--ca',
      ca(),
    ])
    const all = await receiver()
    ok(all !== undefined)
    const again = await node.users.run('notify add', [url, '--name', 'mine', '--to', 'other@example.org'])
    match(again.err.join(), /the name mine is taken/)
    for (const duration of ['1h', 'off']) await run('notify silence', [duration])
    const after = await receiver()
    for (const [field, value] of Object.entries(all)) equal(after?.[field], value, field)
  })

  it('use-proxy keeps the variables that are not set', async () => {
    const root = join(node.users.folder, 'machine')
    mkdirSync(join(root, 'etc'), { recursive: true })
    async function useProxy(environment: Variables, ...args: readonly string[]): Promise<string> {
      const said: string[] = []
      const context = { ...node.users.command.context, environment, out: (line: string) => void said.push(line) }
      equal(await runCli(['use-proxy', '--root', root, ...args], context), 0)
      return said.join('\n')
    }
    const given = { HTTP_PROXY: 'plain.example:3128', HTTPS_PROXY: 'secure.example:3128', NO_PROXY: '.corp.example' }
    await useProxy(given)
    const all = keptProxyVariables(root)
    for (const [name, value] of Object.entries(given)) {
      await useProxy({ [name.toLowerCase()]: value })
      deepEqual(keptProxyVariables(root), all, name)
    }
    writeFileSync(join(root, 'etc/environment'), 'HTTPS_PROXY=old.example:3128')
    await useProxy({}, '--ca', ca())
    deepEqual(keptProxyVariables(root), all)
    match(await useProxy({ HTTPS_PROXY: 'new.example:3128' }), /HTTP_PROXY stays plain\.example:3128/)
    await useProxy({ HTTPS_PROXY: 'new.example:3128', HTTP_PROXY: '' })
    deepEqual(keptProxyVariables(root), { ...all, HTTPS_PROXY: 'http://new.example:3128/', HTTP_PROXY: '' })
  })
})
