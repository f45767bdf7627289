// The daemon's options for site checks: how often they run, and whether they look names up.
import type { OptionSpec } from '../base/options.ts'

/** Those of the node that runs the controllers apply. */
export const siteCheckOptions = {
  siteCheckSeconds: {
    name: 'site-check-seconds',
    type: 'integer',
    default: 60,
    unit: 's',
    least: 0,
    most: 3_600,
    help: 'How often each site is requested, in steps of 20 s. 0 turns site checks off. Use the same value on all nodes.',
  },
  siteCheckWithoutDns: {
    name: 'site-check-without-dns',
    type: 'flag',
    default: false,
    help: "Request sites at the nodes' addresses instead of those in DNS. Use the same value on all nodes.",
  },
} as const satisfies { readonly [key: string]: OptionSpec }
