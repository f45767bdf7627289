// The verbs of public DNS. Their code is loaded when one of them runs.
import { clusterFlags, withClient } from '../../kube-client.ts'
import type { Verb } from '../../verb.ts'

function run(command: keyof typeof import('../../public-dns/commands.ts')): Verb['run'] {
  return async (context, args, flags, lists = {}) => {
    const commands = await import('../../public-dns/commands.ts')
    return withClient(context, flags, (client) => commands[command]({ context, client, args, flags, lists }))
  }
}

const yesFlag = ['--yes', 'do not ask'] as const

/** In the order of the help. */
export const dnsVerbs: readonly Verb[] = [
  {
    usage: 'dns setup',
    summary: 'connect a DNS provider, so that the records of hosts follow the nodes',
    changes: true,
    flags: [
      ['--provider <name>', 'rfc2136, or a provider of Lexicon such as cloudflare'],
      ['--domain <domain>', 'manage hosts in this domain; repeat it to list all domains'],
      ['--token-file <file>', 'the API token or TSIG key; - for standard input (default: SHOAL_DNS_TOKEN, or ask)'],
      ['--options-file <file>', 'more options of a Lexicon provider, as NAME=VALUE lines'],
      ['--name-server <host>', 'for rfc2136: the primary name server, with its port if that is not 53'],
      ['--zone <zone>', 'the zone of a domain that is not a zone itself; may be repeated'],
      ['--ttl <seconds>', 'the TTL of the records (default: 60)'],
      [
        '--allow <names>',
        'free: any namespace gets names that are not in use; assigned: only assigned ones (default: free)',
      ],
      ...clusterFlags,
    ],
    refusedFlags: [['--token <token>', 'other users can read arguments; use --token-file or SHOAL_DNS_TOKEN']],
    examples: [
      'shoal dns setup --provider cloudflare --domain example.org',
      'shoal dns setup --provider rfc2136 --name-server ns1.example.org --domain example.org --token-file shoal.key',
    ],
    run: run('setup'),
  },
  {
    usage: 'dns status',
    summary: 'show the provider, the published addresses and any problems',
    flags: [['--json', 'as JSON'], ...clusterFlags],
    examples: ['shoal dns status'],
    run: run('status'),
  },
  {
    usage: 'dns adopt <host...>',
    summary: 'take over records that you or another cluster created',
    changes: true,
    flags: [yesFlag, ...clusterFlags],
    examples: ['shoal dns adopt app.example.org'],
    run: run('adopt'),
  },
  {
    usage: 'dns assign <host> <namespace>',
    summary: 'reserve a host or wildcard, and its certificates, for a namespace',
    changes: true,
    flags: clusterFlags,
    examples: ["shoal dns assign '*.example.org' shop"],
    run: run('assign'),
  },
  {
    usage: 'dns unassign <host>',
    summary: 'withdraw an assignment',
    changes: true,
    flags: clusterFlags,
    examples: ["shoal dns unassign '*.example.org'"],
    run: run('unassign'),
  },
  {
    usage: 'dns resume',
    summary: 'continue updates that stopped because other records changed',
    changes: true,
    flags: [yesFlag, ...clusterFlags],
    examples: ['shoal dns resume'],
    run: run('resume'),
  },
  {
    usage: 'dns remove',
    summary: 'forget the provider and its token; the records stay',
    changes: true,
    flags: [yesFlag, ...clusterFlags],
    examples: ['shoal dns remove'],
    run: run('remove'),
  },
]
