// Options of the peer zone, declared once; flags, environment and the reference page are generated from them.
import type { OptionSpec } from '../base/options.ts'
import { defaultHolderLostSeconds, defaultHolders } from './holders/limits.ts'
import { highestLevel } from './limits.ts'

export const peerOptions = {
  listen: {
    name: 'listen',
    type: 'list',
    value: 'multiaddrs',
    default: ['/ip4/0.0.0.0/tcp/7447'],
    help: 'The multiaddrs on which to listen for other nodes. Restrict them to keep other networks out. Other nodes must be able to reach at least one.',
  },
  voters: {
    name: 'voters',
    type: 'integer',
    default: 5,
    unit: 'nodes',
    least: 1,
    most: 7,
    help: 'The maximum number of voters. With more voters the cluster survives more simultaneous failures, but each write waits for more disks.',
  },
  holders: {
    name: 'holders',
    type: 'integer',
    default: defaultHolders,
    unit: 'nodes',
    least: 1,
    most: 10_000,
    hidden: true,
    help: 'So many machines hold the state, and further trusted ones follow: with fewer, a small cluster plays a large one.',
  },
  holderLostSeconds: {
    name: 'holder-lost-seconds',
    type: 'integer',
    default: defaultHolderLostSeconds,
    unit: 'seconds',
    least: 1,
    most: 86_400,
    hidden: true,
    help: 'A follower takes the place of a holder that is gone for so long.',
  },
  zone: {
    name: 'zone',
    type: 'string',
    value: 'zone',
    default: '',
    help: 'The failure domain of this node (topology.kubernetes.io/zone). Voters and Pods are spread across zones. By default, with WireGuard, the nodes in one LAN form a zone.',
  },
  featureLevel: {
    name: 'feature-level',
    type: 'integer',
    default: highestLevel,
    unit: 'level',
    least: 0,
    most: highestLevel,
    hidden: true,
    help: 'The highest feature level that this daemon admits to know: a lower one plays an older build.',
  },
} as const satisfies { readonly [key: string]: OptionSpec }
