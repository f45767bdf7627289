// Who may import whom, as data. A zone may import itself and what its row lists; everything else fails the tidy test.
// Reasons for rows that go beyond the obvious stand beside them.

/** Zones by path prefix; the longest prefix wins. */
export const zones: readonly string[] = [
  'protocol/base', 'protocol/message', 'protocol/membership', 'protocol/consensus', 'protocol/ownership', 'protocol/state', 'protocol/engine', 'protocol/paths', 'protocol/time',
  'node/base', 'node/platform', 'node/telemetry', 'node/config', 'node/objects', 'node/store', 'node/peer', 'node/identity', 'node/resources',
  'node/apiserver', 'node/client', 'node/controllers', 'node/scheduler', 'node/kubelet', 'node/network', 'node/backup', 'node/cli', 'node/dashboard',
  'node/backup/state', 'node/undo', 'node/upgrade', 'node/works', 'node/tunnel', 'node/acme', 'node/copies', 'node/deploy', 'node/daemon', 'node/start.ts', 'node/main.ts', 'sim', 'test',
]

/** Zone -> what it may import besides itself. `node:*` stands for Node's own modules. */
export const mayImport: { readonly [zone: string]: readonly string[] } = {
  'protocol/base': [],
  'protocol/message': ['protocol/base'],
  'protocol/membership': ['protocol/base', 'protocol/message'],
  'protocol/consensus': ['protocol/base', 'protocol/message'],
  // Reads the members' states.
  'protocol/ownership': ['protocol/base', 'protocol/message', 'protocol/membership'],
  'protocol/state': ['protocol/base', 'protocol/message'],
  // Joins the machines into one, so that daemon and simulator drive the same thing. A leader refuses what no state would apply.
  'protocol/engine': ['protocol/base', 'protocol/message', 'protocol/membership', 'protocol/consensus', 'protocol/ownership', 'protocol/state', 'protocol/paths'],
  'protocol/paths': ['protocol/base', 'protocol/message'],
  'protocol/time': ['protocol/base', 'protocol/message', 'protocol/state'],
  // What the command is told of the tunnel has the kinds of its paths.
  'node/base': ['protocol/base', 'protocol/paths'],
  'node/platform': ['node/base', 'protocol/base', 'node:*'],
  'node/telemetry': ['node/base', 'node/platform', 'protocol/base'],
  'node/config': ['node/base', 'node/platform', 'protocol/base', 'node:*'],
  'node/objects': ['node/base', 'protocol/base', 'protocol/paths'],
  // Entries and transactions are messages.
  'node/store': ['node/base', 'node/platform', 'protocol/base', 'protocol/message', 'protocol/state', 'node:*'],
  // Of objects it reads only the ranges that the cluster's own record holds.
  'node/peer': ['node/base', 'node/objects', 'node/platform', 'node/store', 'node/identity', 'protocol/base', 'protocol/message', 'protocol/membership', 'protocol/consensus', 'protocol/ownership', 'protocol/state', 'protocol/engine', 'protocol/paths', 'protocol/time', 'node:*'],
  'node/identity': ['node/base', 'node/platform', 'node/objects', 'protocol/base', 'node:*'],
  'node/resources': ['node/base', 'node/objects', 'protocol/base'],
  // Interfaces of store and peer, and the transaction that it hands them.
  'node/apiserver': ['node/base', 'node/platform', 'node/objects', 'node/resources', 'node/identity', 'node/client', 'node/store', 'protocol/base', 'protocol/message', 'node:*'],
  'node/client': ['node/base', 'node/objects', 'protocol/base', 'node:*'],
  'node/controllers': ['node/base', 'node/objects', 'node/client', 'protocol/base'],
  'node/scheduler': ['node/base', 'node/objects', 'node/client', 'protocol/base'],
  'node/kubelet': ['node/base', 'node/objects', 'node/client', 'node/platform', 'protocol/base', 'node:*'],
  'node/network': ['node/base', 'node/objects', 'node/client', 'node/platform', 'protocol/base', 'node:*'],
  // It lies below the peer, and knows nothing of it. Of the network it uses the runners of `ip` and `nft`, and is a back end of the overlay.
  'node/tunnel': ['node/base', 'node/objects', 'node/platform', 'node/network', 'protocol/base', 'protocol/message', 'protocol/paths', 'node:*'],
  'node/backup': ['node/base', 'node/objects', 'node/platform', 'protocol/base', 'node:*'],
  // The part of backups that only a peer runs; the command, which reads and writes the files, must not load it.
  'node/backup/state': ['node/backup', 'node/base', 'node/objects', 'node/resources', 'node/apiserver', 'node/client', 'node/store', 'node/peer', 'protocol/base', 'protocol/message', 'node:*'],
  'node/undo': ['node/base', 'node/objects', 'node/resources', 'node/identity', 'node/client', 'node/store', 'node/peer', 'node:*'],
  // Before a machine reboots, it evicts Pods as their disruption budgets allow.
  'node/upgrade': ['node/objects', 'node/client', 'node/base', 'node/platform', 'node/store', 'node/peer', 'protocol/base', 'protocol/message', 'protocol/state', 'node:*'],
  'node/acme': ['node/base', 'node/platform', 'node/objects', 'node/client', 'node/controllers', 'protocol/base', 'node:*'],
  // Its controller makes keys and asks holders, so it is not among the pure ones. The kubelet gives it volumes as of one instant.
  'node/copies': ['node/backup', 'node/kubelet', 'node/base', 'node/platform', 'node/objects', 'node/client', 'node/controllers', 'protocol/base', 'node:*'],
  // Runs in the command, never in a daemon.
  'node/deploy': ['node/base', 'node/platform', 'node/objects', 'node/client', 'protocol/base', 'node:*'],
  // Beside the pure controllers it runs those that need keys, the state itself or a place for backups.
  'node/works': ['node/acme', 'node/copies', 'node/backup', 'node/backup/state', 'node/base', 'node/platform', 'node/objects', 'node/resources', 'node/identity', 'node/apiserver', 'node/client', 'node/controllers', 'node/scheduler', 'node/store', 'node/peer', 'protocol/base'],
  'node/cli': ['node/backup', 'node/deploy', 'node/base', 'node/objects', 'node/client', 'node/config', 'node/platform', 'protocol/base', 'node:*'],
  // Only what apiserver/dashboard/files.ts serves to browsers.
  'node/dashboard': ['node/base', 'node/objects'],
  'node/daemon': ['node/copies', 'node/tunnel', 'protocol/paths', 'node/backup', 'node/backup/state', 'node/undo', 'node/upgrade', 'node/works', 'node/base', 'node/platform', 'node/telemetry', 'node/config', 'node/objects', 'node/store', 'node/peer', 'node/identity', 'node/resources', 'node/apiserver', 'node/client', 'node/kubelet', 'node/network', 'protocol/base', 'protocol/message', 'protocol/engine', 'node:*'],
  'node/main.ts': ['node/start.ts', 'node/platform', 'node:*'],
  'node/start.ts': ['node/daemon', 'node/config', 'node/cli', 'node/platform', 'node/base', 'node/telemetry', 'node:*'],
  // The command `shoal sim` starts it as a process of its own. Of the store it uses the history, for its watches.
  sim: ['protocol/base', 'protocol/message', 'protocol/membership', 'protocol/consensus', 'protocol/ownership', 'protocol/state', 'protocol/engine', 'protocol/paths', 'protocol/time', 'node/base', 'node/objects', 'node/client', 'node/controllers', 'node/scheduler', 'node/store'],
  test: ['*'],
}

/** Packages that a zone may use, with the reason in ARCHITECTURE.md. `protocol/` uses the codec only. */
export const packages: { readonly [zone: string]: readonly string[] } = {
  'protocol/message': ['msgpackr'],
}

/** Files that may use `node:` modules though their zone may not. */
export const nodeModuleExceptions: readonly string[] = ['sim/main.ts', 'sim/campaign.ts', 'sim/worker.ts', 'sim/settle.ts', 'node/client/http-transport.ts', 'node/client/remote/answer-files.ts', 'node/client/remote/servers.ts', 'node/client/remote/session.ts', 'node/telemetry/logger.ts']

/** Zones whose files may only use Node's modules when listed above. */
export const zonesWithoutNodeModules: readonly string[] = [
  'protocol', 'node/base', 'node/objects', 'node/resources', 'node/controllers', 'node/scheduler', 'sim', 'node/client',
]
