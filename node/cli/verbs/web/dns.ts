// The verbs of public DNS. Their code is loaded when one of them runs.
import { yesFlag } from '../../confirming.ts'
import { usingClient } from '../../kube-client.ts'
import { dnsSetupFlags } from '../../public-dns/flags.ts'
import { clusterFlags } from '../../remote/flags.ts'
import { defineVerb, jsonFlag, type Verb } from '../../verb.ts'

const commands = (): Promise<typeof import('../../public-dns/commands.ts')> => import('../../public-dns/commands.ts')

/** In the order of the help. */
export const dnsVerbs: readonly Verb[] = [
  defineVerb({
    usage: 'dns setup',
    summary: 'connect a DNS provider, so that the records of hosts follow the nodes',
    changes: true,
    flags: dnsSetupFlags,
    refusedFlags: [['--token <token>', 'other users can read arguments; use --token-file or SHOAL_DNS_TOKEN']],
    examples: [
      'shoal dns setup --provider cloudflare --domain example.org',
      'shoal dns setup --provider rfc2136 --name-server ns1.example.org --domain example.org --token-file shoal.key',
    ],
    run: usingClient(async (call) => (await commands()).setup(call)),
  }),
  defineVerb({
    usage: 'dns status',
    summary: 'show the provider, the published addresses and any problems',
    flags: [jsonFlag, ...clusterFlags],
    examples: ['shoal dns status'],
    run: usingClient(async (call) => (await commands()).status(call)),
  }),
  defineVerb({
    usage: 'dns adopt <host...>',
    summary: 'take over records that you or another cluster created',
    changes: true,
    flags: [yesFlag, ...clusterFlags],
    examples: ['shoal dns adopt app.example.org'],
    run: usingClient(async (call) => (await commands()).adopt(call)),
  }),
  defineVerb({
    usage: 'dns assign <host> <namespace>',
    summary: 'reserve a host or wildcard, and its certificates, for a namespace',
    changes: true,
    flags: clusterFlags,
    examples: ["shoal dns assign '*.example.org' shop"],
    run: usingClient(async (call) => (await commands()).assign(call)),
  }),
  defineVerb({
    usage: 'dns unassign <host>',
    summary: 'remove the reservation of a host or wildcard',
    changes: true,
    destroys: true,
    flags: clusterFlags,
    examples: ["shoal dns unassign '*.example.org'"],
    run: usingClient(async (call) => (await commands()).unassign(call)),
  }),
  defineVerb({
    usage: 'dns resume',
    summary: 'resume updates that stopped because other records changed',
    changes: true,
    flags: [yesFlag, ...clusterFlags],
    examples: ['shoal dns resume'],
    run: usingClient(async (call) => (await commands()).resume(call)),
  }),
  defineVerb({
    usage: 'dns remove',
    summary: 'remove the provider and its token, but keep the records',
    changes: true,
    flags: [yesFlag, ...clusterFlags],
    examples: ['shoal dns remove'],
    run: usingClient(async (call) => (await commands()).remove(call)),
  }),
]
