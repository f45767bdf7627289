// The verbs of certificates by ACME: make the cluster's account, show it with its certificates, try again, remove it.
import { ifNotFound } from '../../../client/errors.ts'
import { configMaps, secrets } from '../../../client/resource-types.ts'
import { accountName, acmeLabel, acmeNamespace, readAccountStatus } from '../../../acme/model/account.ts'
import { type HostCertificate, hostCertificates, problemText } from '../../../acme/model/records.ts'
import { anew, settingsIn, setUpAccount, writeSettings } from '../../acme/account.ts'
import { noAccount } from '../../acme/errors.ts'
import { accountFlags, authorityFlags } from '../../acme/settings.ts'
import { confirmed, yesFlag } from '../../confirming.ts'
import { withClient } from '../../kube-client.ts'
import { clusterFlags } from '../../remote/flags.ts'
import { table } from '../../table.ts'
import { defineVerb, jsonFlag, type Verb } from '../../verb.ts'

const ownObjects = { namespace: acmeNamespace, labelSelector: acmeLabel }

const setupVerb = defineVerb({
  usage: 'acme setup',
  summary: 'create or change the account that obtains certificates',
  changes: true,
  flags: [...accountFlags, ...authorityFlags, ...clusterFlags],
  examples: [
    'shoal acme setup --email you@example.org',
    'shoal acme setup --directory https://ca.example.org/acme/directory --ca root.pem',
  ],
  run: async (context, _args, flags) => {
    await withClient(context, flags, (client) => setUpAccount(context, client, flags))
    return 0
  },
})

function certificateLines(certificates: readonly HostCertificate[]): readonly string[] {
  if (certificates.length === 0) return ['No host of an Ingress or a Gateway wants a certificate.']
  const rows = certificates.map(({ host, state, notAfter = '-', renewAt = '-', namespace, secret }) => [
    host,
    state,
    notAfter,
    renewAt,
    `${namespace}/${secret}`,
  ])
  return table([['HOST', 'STATE', 'EXPIRES', 'RENEWAL', 'SECRET'], ...rows])
}

const statusVerb = defineVerb({
  usage: 'acme status',
  summary: 'show the account, its certificates and any problems',
  flags: [jsonFlag, ...clusterFlags],
  examples: ['shoal acme status'],
  run: (context, _args, flags) =>
    withClient(context, flags, async (client) => {
      const [settings, { items }] = await Promise.all([
        settingsIn(client),
        client.resource(configMaps).list(ownObjects),
      ])
      if (settings === undefined) throw noAccount.make({})
      const { url, terms, problem } =
        readAccountStatus(items.find(({ metadata }) => metadata.name === accountName)) ?? {}
      const { directory, email, profile, dnsServers, publicAddresses } = settings
      const certificates = hostCertificates(items, Date.now()).toSorted((a, b) => a.host.localeCompare(b.host))
      if (flags.json === true) {
        context.out(
          JSON.stringify(
            { account: { directory, url, email, terms, profile, dnsServers, publicAddresses, problem }, certificates },
            null,
            2,
          ),
        )
        return 0
      }
      const facts = Object.entries({
        directory: directory,
        account: url ?? 'not yet made',
        email: email,
        terms: terms ?? '',
        profile: profile,
        'DNS servers': dnsServers.join(', '),
        'public addresses': publicAddresses.join(', '),
      })
      const problems = [problem, ...certificates.map((one) => one.problem)].flatMap((one) =>
        one === undefined ? [] : [problemText(one)],
      )
      const paragraphs = [
        table(facts.filter(([, value]) => value !== '')),
        certificateLines(certificates),
        ...[...new Set(problems)].map((text) => [text]),
      ]
      context.out(paragraphs.map((lines) => lines.join('\n')).join('\n\n'))
      return 0
    }),
})

const retryVerb = defineVerb({
  usage: 'acme retry',
  summary: 'retry failed orders now, after you have fixed the cause',
  changes: true,
  flags: clusterFlags,
  examples: ['shoal acme retry'],
  run: (context, _args, flags) =>
    withClient(context, flags, async (client) => {
      const settings = await settingsIn(client)
      if (settings === undefined) throw noAccount.make({})
      await writeSettings(client, anew(settings))
      context.out(
        'Failed orders are being retried, unless the authority has asked to wait. `shoal acme status` shows the progress.',
      )
      return 0
    }),
})

const removeVerb = defineVerb({
  usage: 'acme remove',
  summary: 'delete the account and its key; certificates are kept but no longer renewed',
  changes: true,
  flags: [yesFlag, ...clusterFlags],
  examples: ['shoal acme remove'],
  run: (context, _args, flags) =>
    withClient(context, flags, async (client) => {
      if ((await settingsIn(client)) === undefined) throw noAccount.make({})
      context.out(
        'Without the account, certificates are not renewed. Each host keeps its current certificate, even after it expires.',
      )
      if (!(await confirmed(flags, 'acme remove', 'remove'))) return 1
      await client.resource(secrets).delete(accountName, acmeNamespace).catch(ifNotFound(undefined))
      await client.resource(secrets).deleteCollection(ownObjects)
      await client.resource(configMaps).deleteCollection(ownObjects)
      context.out('The account is removed.')
      return 0
    }),
})

/** In the order of the help. */
export const acmeVerbs: readonly Verb[] = [setupVerb, statusVerb, retryVerb, removeVerb]
