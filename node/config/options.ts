// Options of the daemon as a whole. Options of a zone are declared in that zone's options.ts; here is what belongs to none.
import type { OptionSpec } from '../base/options.ts'

export const daemonOptions = {
  dataDirectory: {
    name: 'data-dir',
    type: 'string',
    value: 'folder',
    default: '/var/lib/shoal',
    help: "The directory for this node's identity, log and state. An empty directory creates a new node. Never run a copy at the same time as the original.",
  },
  name: {
    name: 'name',
    type: 'string',
    value: 'name',
    default: '',
    help: 'The name of the node, which is not its identity. Defaults to the host name.',
  },
  address: {
    name: 'address',
    type: 'string',
    value: 'address',
    default: '',
    help: 'The address at which other nodes and clients reach this node. Defaults to the address of the default route. With WireGuard, it can be a DNS name or a public address that is forwarded to this node.',
  },
  meeting: {
    name: 'meeting',
    type: 'string',
    value: 'folder',
    default: '',
    help: 'A shared folder for bootstrap and discovery. The first node creates the cluster and the others join it. Nodes also use it to find each other after their addresses change. Anyone who can read it can join. If unset, the node waits for `shoal init` or `shoal join`.',
  },
  kubeletPort: { name: 'kubelet-port', type: 'integer', default: 10250, unit: 'port', least: 1, most: 65535, help: 'The port on which this node serves logs and exec to other nodes.' },
  kubeletListenAll: { name: 'kubelet-listen-all', type: 'flag', default: false, help: 'Open the kubelet port on all addresses, for monitoring from outside the cluster. With WireGuard, it is otherwise open only on 127.0.0.1 and in the tunnel.' },
  logLevel: { name: 'log-level', type: 'string', value: 'level', default: 'info', help: 'The minimum severity to log: debug, info, warn, error or silent.' },
  rootless: { name: 'rootless', type: 'flag', default: false, help: 'Set this if the node runs in a user namespace. It disables cgroup limits and reads usage from /proc.' },
  criEndpoint: {
    name: 'cri-endpoint',
    type: 'string',
    value: 'socket',
    default: '/run/containerd/containerd.sock',
    help: 'The Unix socket of the container runtime (CRI). Containers keep running while the daemon restarts.',
  },
  cniDirectory: {
    name: 'cni-dir',
    type: 'string',
    value: 'folder',
    default: '/etc/cni/net.d',
    help: "The container runtime's CNI configuration directory (containerd's conf_dir). Shoal writes the configuration of the Pod network there.",
  },
  cgroupRoot: {
    name: 'cgroup-root',
    type: 'string',
    value: 'path',
    default: '/kubepods',
    help: 'The parent cgroup of all Pods. Nodes that share a kernel each need their own.',
  },
} as const satisfies { readonly [key: string]: OptionSpec }
