// The flags of `shoal dns setup`. They are apart from the code, which is loaded only when it runs.
import { clusterFlags } from '../remote/flags.ts'
import type { Flags } from '../verb.ts'

/** The flags of `shoal dns setup`. */
export const dnsSetupFlags = [
  ['--provider <name>', 'rfc2136, or a provider of Lexicon such as cloudflare'],
  ['--domain <domain>', 'manage hosts in this domain; repeat it to list all domains', 'repeatable'],
  ['--token-file <file>', 'the API token or TSIG key; - for standard input (default: SHOAL_DNS_TOKEN, or ask)'],
  ['--options-file <file>', 'more options of a Lexicon provider, as NAME=VALUE lines'],
  ['--name-server <host>', 'for rfc2136: the primary name server, with its port if that is not 53'],
  ['--zone <zone>', 'the zone of a domain that is not a zone itself; may be repeated', 'repeatable'],
  ['--ttl <seconds>', 'the TTL of the records (default: 60)'],
  [
    '--allow <names>',
    'free: any namespace gets names that are not in use; assigned: only assigned ones (default: free)',
  ],
  ...clusterFlags,
] as const
/** Their values. */
export type DnsSetupFlags = Flags<typeof dnsSetupFlags>
