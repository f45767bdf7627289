// Options of the network between machines, declared once. All but the last are read only when the cluster is made.
import { defaultNetwork, defaultTunnelRange } from '../base/cluster-network.ts'
import type { OptionSpec } from '../base/options.ts'

const { pods, services, nodePorts } = defaultNetwork

/** What `shoal init` decides for the whole cluster. Empty takes the default, or what the cluster has. */
export const networkOptions = {
  overlay: {
    name: 'overlay',
    type: 'string',
    value: 'kind',
    default: '',
    help: 'The network of a new cluster. `wireguard`, the default, encrypts all traffic between nodes and works through NAT. `vxlan` does neither, so use it only in a trusted LAN.',
  },
  podRange: {
    name: 'pod-range',
    type: 'string',
    value: 'cidr',
    default: '',
    help: `The Pod address range of a new cluster, from /8 to /22. Each node uses a /24. Defaults to ${pods}.`,
  },
  serviceRange: {
    name: 'service-range',
    type: 'string',
    value: 'cidr',
    default: '',
    help: `The Service address range of a new cluster, from /12 to /24. The API uses its first address and DNS its tenth. Defaults to ${services}.`,
  },
  nodePorts: {
    name: 'node-ports',
    type: 'string',
    value: 'first-last',
    default: '',
    help: `The node port range of a new cluster. Defaults to ${nodePorts.first}-${nodePorts.last}.`,
  },
  tunnelRange: {
    name: 'tunnel-range',
    type: 'string',
    value: 'cidr',
    default: '',
    help: `The tunnel address range of a new cluster, from /16 to /24. Each node uses two addresses. Defaults to ${defaultTunnelRange}.`,
  },
} as const satisfies { readonly [key: string]: OptionSpec }

export const tunnelOptions = {
  mapPort: {
    name: 'map-port',
    type: 'flag',
    default: true,
    help: "Ask the router to forward WireGuard's UDP port, using NAT-PMP or UPnP, if another node is reachable only through a relay.",
  },
} as const satisfies { readonly [key: string]: OptionSpec }
