// The account, by the command and against pebble: terms, what an authority asks for, a change that fails, another
// directory, removal.
import { deepEqual, equal, match, notEqual, rejects } from 'node:assert/strict'
import { ensureAccount } from '../../../../node/cli/acme/account.ts'
import { createClient } from '../../../../node/client/client.ts'
import { configMaps, ingresses, nodes, secrets } from '../../../../node/client/resource-types.ts'
import { accountKeyName, accountName, acmeLabel, acmeNamespace } from '../../../../node/acme/model/account.ts'
import { directoryOf } from '../../../../node/acme/model/own-secrets.ts'
import { TestCommand } from '../../../support/cli/command.ts'
import { eventually } from '../../../support/eventually.ts'
import { reservePort } from '../../../support/network/ports.ts'
import { refusal, Rig } from '../../acme/rig.ts'
import { ingressOf } from '../../acme/model/fixtures.ts'

const hmacKey = Buffer.alloc(32, 5).toString('base64url')
const binding = ['--eab-key-id', 'customer', '--eab-hmac-key', hmacKey]

describe('cli / acme / account', () => {
  let rig: Rig
  before(async () => {
    rig = await Rig.start({
      config: { externalAccountBindingRequired: true, externalAccountMACKeys: { customer: hmacKey } },
    })
  })
  after(() => rig.stop())

  const setUp = (...more: readonly string[]): ReturnType<Rig['shoal']> =>
    rig.shoal('acme', 'setup', '--email', 'me@example.test', ...rig.flags, ...more)
  const accountUrl = (): Promise<string> => eventually('the account', () => rig.store.status()?.url)

  it('says why no account was made, and leaves none behind', async () => {
    const refusals: readonly (readonly [flags: readonly string[], said: RegExp])[] = [
      [[], /wants an external account/],
      [[...binding, '--profile', 'long'], /no profile long\. It has: default\./],
      [[...binding, '--ca', ''], /name its root with `shoal acme setup --ca FILE`/],
      [[...binding, '--directory', `https://127.0.0.1:${await reservePort()}/dir`], /not available: .*ECONNREFUSED/],
      [[...binding, '--agree-terms', '--eab-hmac-key', 'd3Jvbmc'], /The certificate authority refuses: /],
    ]
    for (const [flags, said] of refusals) {
      const ran = await setUp(...flags)
      match(ran.said, said)
      equal(ran.status, 1)
      match((await rig.shoal('acme', 'status')).said, /SHOAL_ACME_NO_ACCOUNT/)
    }
  })

  it('shows the terms, and registers only when they are agreed to', async () => {
    await rig.reset()
    const { isTTY } = process.stdin
    process.stdin.isTTY = false
    const declined = await setUp(...binding).finally(() => (process.stdin.isTTY = isTTY))
    match(declined.said, /terms of service: data:text\/plain.*\n.*did not agree to its terms/)
    deepEqual(
      rig.asked.filter(({ path }) => path !== '/dir'),
      [],
    )
    match(
      (await setUp(...binding, '--agree-terms')).said,
      /terms of service: .*\nThe cluster has an account at 127\.0\.0\.1/,
    )
    const { said } = await rig.shoal('acme', 'status', '--json')
    equal(JSON.parse(said).account.url, await accountUrl())
    equal(said.includes(hmacKey), false)
  })

  it('a guest cannot read the key or the settings', async () => {
    rig.api.guests.add('visitor')
    const guest = createClient(
      rig.api.server.transport({ name: 'system:node:visitor', groups: ['system:nodes', 'system:authenticated'] }),
    )
    await guest.resource(nodes).list()
    for (const name of [accountKeyName, accountName])
      await rejects(guest.resource(secrets).get(name, acmeNamespace), { code: 403 })
    await rejects(guest.resource(secrets).list(), { code: 403 })
  })

  it('keeps the account when its address changes, when a change fails, and when deploy names another address', async () => {
    const url = await accountUrl()
    equal((await rig.shoal('acme', 'setup', '--email', 'you@example.test')).status, 0)
    match(rig.asked.at(-1)?.payload ?? '', /mailto:you@example\.test/)
    equal((await rig.shoal('acme', 'setup', '--profile', 'long')).status, 1)
    equal(
      await eventually('the earlier settings', () =>
        rig.store.settings()?.profile === '' ? rig.store.status()?.url : undefined,
      ),
      url,
    )
    const [command, warnings]: [TestCommand, string[]] = [new TestCommand(), []]
    const context = {
      ...command.context,
      environment: { SHOAL_ACME_DIRECTORY: rig.directory },
      err: (line: string) => void warnings.push(line),
    }
    await ensureAccount(context, rig.client, { email: 'third@example.test' }).finally(() => command.end())
    match(warnings.join(), /already has an ACME account/)
    equal(rig.store.settings()?.email, 'you@example.test')
  })

  it('makes another account when its key is lost, and finds the first one again when a restore brings the key back', async () => {
    const url = await accountUrl()
    const { data } = await rig.client.resource(secrets).get(accountKeyName, acmeNamespace)
    await rig.client.resource(secrets).delete(accountKeyName, acmeNamespace)
    await eventually('another account', async () => (await accountUrl()) !== url)
    await rig.client.resource(secrets).patch(accountKeyName, acmeNamespace, { data })
    await eventually('the first account', async () => (await accountUrl()) === url)
  })

  it('registers again where the authority has forgotten the account', async () => {
    await rig.reset()
    rig.meddler = (asked, pass) => {
      const isKnown = rig.asked.some(({ path }) => path === '/sign-me-up')
      return asked.path !== '/order-plz' || isKnown
        ? pass()
        : Promise.resolve(refusal(400, 'accountDoesNotExist', 'no such account'))
    }
    await rig.pebble.point('shop.test', '127.0.0.1')
    await rig.client.resource(ingresses).create(ingressOf('shop', ['shop.test']))
    rig.jumpTo((await rig.host('shop.test', ({ problem }) => problem?.reason === 'AuthorityRefused')).problem?.retryAt)
    await rig.host('shop.test')
  })

  it('replaces the certificates of another directory at once, with a key of its own', async () => {
    const [url, directory] = [await accountUrl(), `${rig.directory}?second`]
    equal((await setUp(...binding, '--agree-terms', '--directory', directory)).status, 0)
    await eventually(
      'a new certificate',
      async () => directoryOf(await rig.client.resource(secrets).get('shoal-tls.shop.test', 'default')) === directory,
      45_000,
    )
    notEqual(await accountUrl(), url)
  })

  it('removes the account with its keys and records, and leaves the certificates', async () => {
    equal((await rig.shoal('acme', 'remove', '--yes')).status, 0)
    const own = { namespace: acmeNamespace, labelSelector: acmeLabel }
    await eventually(
      'that nothing is left',
      async () =>
        (await rig.client.resource(configMaps).list(own)).items.length +
          (await rig.client.resource(secrets).list(own)).items.length ===
        0,
    )
    const names = (await rig.client.resource(secrets).list()).items.map(({ metadata }) => metadata.name)
    deepEqual([names.includes(accountName), names.includes('shoal-tls.shop.test')], [false, true])
  })
})
