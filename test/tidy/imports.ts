// Who may import whom, as data. A zone may import itself and what its row lists; everything else fails the tidy test.
// Reasons for rows that go beyond the obvious stand beside them.

/** Zones by path prefix; the longest prefix wins. */
export const zones: readonly string[] = [
  'protocol/base', 'protocol/message', 'protocol/membership', 'protocol/consensus', 'protocol/ownership', 'protocol/state', 'protocol/engine', 'protocol/paths', 'protocol/time',
  'node/base', 'node/platform', 'node/telemetry', 'node/config', 'node/objects', 'node/store', 'node/peer', 'node/identity', 'node/resources',
  'node/apiserver', 'node/client', 'node/controllers', 'node/scheduler', 'node/kubelet', 'node/network', 'node/backup', 'node/cli', 'node/dashboard',
  'node/backup/state', 'node/undo', 'node/upgrade', 'node/works', 'node/tunnel', 'node/acme', 'node/copies', 'node/deploy', 'node/daemon', 'node/start.ts', 'node/main.ts', 'sim', 'test',
  'node/control', 'node/guests', 'node/shutdown', 'node/tunnel/member', 'node/kubelet/remote', 'node/images', 'node/cel', 'node/why',
  'node/ingress/proxy', 'node/ingress/controllers', 'node/ingress/definitions',
  'node/containerd',
  'node/programs', 'node/programs/model',
  'node/public-dns', 'node/public-dns/model',
  'node/notify', 'node/notify/model',
  'node/acme/model', 'node/backup/model', 'node/copies/api.ts', 'node/copies/model', 'node/identity/model', 'node/images/model', 'node/ingress/model',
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
  'node/identity': ['node/cel', 'node/identity/model', 'node/images/model', 'node/base', 'node/platform', 'node/objects', 'protocol/base', 'node:*'],
  'node/resources': ['node/cel', 'node/copies/api.ts', 'node/ingress/model', 'node/base', 'node/objects', 'protocol/base'],
  // Interfaces of store and peer, and the transaction that it hands them.
  'node/apiserver': ['node/cel', 'node/deploy', 'node/copies/api.ts', 'node/identity/model', 'node/images/model', 'node/ingress/model', 'node/base', 'node/platform', 'node/objects', 'node/resources', 'node/identity', 'node/client', 'node/store', 'protocol/base', 'protocol/message', 'node:*'],
  'node/client': ['node/ingress/model', 'node/why', 'node/base', 'node/objects', 'protocol/base', 'node:*'],
  // The registry lists the controllers of Ingress too.
  'node/controllers': ['node/copies/api.ts', 'node/ingress/controllers', 'node/base', 'node/objects', 'node/client', 'protocol/base'],
  'node/scheduler': ['node/cel', 'node/copies/api.ts', 'node/base', 'node/objects', 'node/client', 'protocol/base'],
  'node/containerd': ['node/base', 'node/platform', 'node:*'],
  'node/kubelet': ['node/containerd', 'node/copies/api.ts', 'node/images/model', 'node/base', 'node/objects', 'node/client', 'node/platform', 'protocol/base', 'node:*'],
  // The edge process hosts the Ingress proxy.
  'node/network': ['node/ingress/model', 'node/ingress/proxy', 'node/base', 'node/objects', 'node/client', 'node/platform', 'protocol/base', 'node:*'],
  // It lies below the peer, and knows nothing of it. Of the network it uses the runners of `ip` and `nft`, and is a back end of the overlay.
  'node/tunnel': ['node/base', 'node/objects', 'node/platform', 'node/network', 'protocol/base', 'protocol/message', 'protocol/paths', 'node:*'],
  'node/backup': ['node/public-dns/model', 'node/images/model', 'node/copies/api.ts', 'node/base', 'node/objects', 'node/platform', 'protocol/base', 'node:*'],
  'node/backup/model': ['node/copies/api.ts', 'node/base', 'node/objects'],
  // The part of backups that only a peer runs; the command, which reads and writes the files, must not load it.
  'node/backup/state': ['node/backup/model', 'node/images/model', 'node/copies/api.ts', 'node/backup', 'node/base', 'node/objects', 'node/resources', 'node/apiserver', 'node/client', 'node/store', 'node/peer', 'node/platform', 'protocol/base', 'protocol/message', 'node:*'],
  'node/undo': ['node/copies/api.ts', 'node/base', 'node/objects', 'node/resources', 'node/identity', 'node/client', 'node/store', 'node/peer', 'node:*'],
  // Before a machine reboots, it evicts Pods as their disruption budgets allow.
  'node/upgrade': ['node/objects', 'node/client', 'node/base', 'node/platform', 'node/store', 'node/peer', 'protocol/base', 'protocol/message', 'protocol/state', 'node:*'],
  'node/acme': ['node/public-dns/model', 'node/acme/model', 'node/ingress/model', 'node/base', 'node/platform', 'node/objects', 'node/client', 'node/controllers', 'protocol/base', 'node:*'],
  // Its controller makes keys and asks holders, so it is not among the pure ones. The kubelet gives it volumes as of one instant.
  'node/copies': ['node/programs/model', 'node/copies/model', 'node/backup', 'node/kubelet', 'node/base', 'node/platform', 'node/objects', 'node/client', 'node/controllers', 'protocol/base', 'node:*'],
  // Runs in the command; a daemon loads parts on demand. The scheduler's rules tell it whether a stopped Pod's successor would fit.
  'node/deploy': ['node/scheduler', 'node/ingress/model', 'node/copies/api.ts', 'node/images/model', 'node/base', 'node/platform', 'node/objects', 'node/client', 'protocol/base', 'node:*'],
  // Beside the pure controllers it runs those that need keys, the state itself or a place for backups.
  'node/works': ['node/backup/model', 'node/public-dns/model', 'node/public-dns', 'node/images/model', 'node/acme/model', 'node/copies/api.ts', 'node/ingress/definitions', 'node/acme', 'node/copies', 'node/backup', 'node/backup/state', 'node/base', 'node/platform', 'node/objects', 'node/resources', 'node/identity', 'node/apiserver', 'node/client', 'node/controllers', 'node/scheduler', 'node/store', 'node/peer', 'protocol/base'],
  'node/cli': ['node/containerd', 'node/public-dns/model', 'node/notify/model', 'node/programs/model', 'node/acme/model', 'node/copies/api.ts', 'node/images/model', 'node/ingress/model', 'node/why', 'node/backup', 'node/deploy', 'node/base', 'node/objects', 'node/client', 'node/config', 'node/platform', 'protocol/base', 'node:*'],
  // Only what apiserver/dashboard/files.ts serves to browsers.
  'node/dashboard': ['node/ingress/model', 'node/why', 'node/base', 'node/objects'],
  'node/acme/model': ['node/public-dns/model', 'node/base', 'node/ingress/model', 'node/objects', 'protocol/base'],
  'node/cel': ['node/base', 'node/objects', 'protocol/base'],
  // Its routes answer for all other parts, so it lies directly below the daemon.
  'node/control': ['node/deploy', 'node/scheduler', 'node/public-dns/model', 'node/backup/model', 'node/programs', 'node/programs/model', 'node/network', 'node/images/model', 'node/apiserver', 'node/backup', 'node/backup/state', 'node/base', 'node/client', 'node/copies', 'node/copies/api.ts', 'node/identity', 'node/kubelet', 'node/kubelet/remote', 'node/objects', 'node/peer', 'node/platform', 'node/store', 'node/telemetry', 'node/tunnel/member', 'node/undo', 'node/upgrade', 'node/why', 'node:*', 'protocol/base', 'protocol/engine', 'protocol/message'],
  'node/copies/api.ts': ['node/copies/model'],
  'node/copies/model': ['node/base', 'node/objects', 'protocol/base'],
  'node/guests': ['node/apiserver', 'node/base', 'node/client', 'node/control', 'node/copies/api.ts', 'node/images', 'node/kubelet', 'node/kubelet/remote', 'node/objects', 'node/peer', 'node:*', 'protocol/base', 'protocol/engine'],
  'node/identity/model': ['node/base', 'node/cel', 'node/objects', 'protocol/base'],
  'node/images': ['node/apiserver', 'node/base', 'node/client', 'node/images/model', 'node/kubelet', 'node/kubelet/remote', 'node/objects', 'node/platform', 'node/store', 'node:*', 'protocol/base'],
  'node/images/model': ['node/base', 'node/objects', 'protocol/base'],
  'node/ingress/controllers': ['node/base', 'node/client', 'node/controllers', 'node/ingress/model', 'node/objects', 'protocol/base'],
  'node/ingress/definitions': ['node/apiserver', 'node/base', 'node/client', 'node/ingress/model', 'node/objects', 'protocol/base'],
  'node/ingress/model': ['node/base', 'node/objects', 'protocol/base'],
  'node/ingress/proxy': ['node/acme/model', 'node/base', 'node/client', 'node/ingress/model', 'node/network', 'node/objects', 'node/platform', 'node:*', 'protocol/base'],
  // Calls the kubelets of other machines, over the API server's connections.
  'node/kubelet/remote': ['node/apiserver', 'node/base', 'node/kubelet', 'node/objects', 'node/platform', 'node:*', 'protocol/base'],
  'node/notify': ['node/notify/model', 'node/base', 'node/client', 'node/control', 'node/objects', 'node/peer', 'node/platform', 'node/store', 'node/upgrade', 'node/why', 'node:*', 'protocol/base', 'protocol/engine', 'protocol/state'],
  'node/notify/model': ['node/acme/model', 'node/base', 'node/objects', 'node/why', 'protocol/base'],
  'node/public-dns': ['node/public-dns/model', 'node/acme/model', 'node/ingress/model', 'node/programs/model', 'node/base', 'node/platform', 'node/objects', 'node/client', 'node/controllers', 'protocol/base', 'protocol/paths', 'node:*'],
  'node/public-dns/model': ['node/base', 'node/objects'],
  'node/programs': ['node/programs/model', 'node/base', 'node/platform'],
  'node/programs/model': ['node/base', 'node/objects'],
  'node/shutdown': ['node/public-dns/model', 'node/base', 'node/client', 'node/control', 'node/kubelet', 'node/objects', 'node/peer', 'node/store', 'node:*', 'protocol/base', 'protocol/engine'],
  // Unlike the rest of the tunnel, it knows the peer and its table of members.
  'node/tunnel/member': ['node/base', 'node/config', 'node/identity', 'node/kubelet', 'node/network', 'node/objects', 'node/peer', 'node/platform', 'node/store', 'node/tunnel', 'node:*', 'protocol/base', 'protocol/engine', 'protocol/message', 'protocol/paths'],
  'node/why': ['node/backup/model', 'node/public-dns/model', 'node/acme/model', 'node/base', 'node/copies/api.ts', 'node/ingress/model', 'node/objects', 'protocol/base'],
  'node/daemon': ['node/notify', 'node/programs', 'node/apiserver', 'node/base', 'node/client', 'node/config', 'node/control', 'node/copies', 'node/guests', 'node/identity', 'node/images', 'node/kubelet', 'node/kubelet/remote', 'node/network', 'node/objects', 'node/peer', 'node/platform', 'node/resources', 'node/shutdown', 'node/store', 'node/telemetry', 'node/tunnel', 'node/tunnel/member', 'node/undo', 'node/upgrade', 'node/works', 'node:*', 'protocol/base'],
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

/** Zones of node/ that only decide: they take time and chance as arguments. The `model` of a room is always one. */
export const pureZones: readonly string[] = [
  'node/objects', 'node/resources', 'node/controllers', 'node/scheduler', 'node/client', 'node/cel', 'node/why',
  'node/ingress/controllers', 'node/copies/api.ts', ...zones.filter((zone) => zone.endsWith('/model')),
]

/** Zones whose files may only use Node's modules when listed above. */
export const zonesWithoutNodeModules: readonly string[] = ['protocol', 'node/base', 'sim', ...pureZones]

/** Other rooms import only node/copies/api.ts, except for these files, each of which starts one part that runs. */
export const startersOfCopies: { readonly [importer: string]: string } = {
  'node/daemon/machine.ts': 'node/copies/on-demand.ts',
  'node/works/run-works.ts': 'node/copies/controller/controller.ts',
  'node/works/backup-trial.ts': 'node/copies/restic/place-snapshots.ts',
  'node/control/backup-routes.ts': 'node/copies/restic/place-snapshots.ts',
}

/** All that may be imported from node/daemon, which only puts parts together. A feature belongs in a room of its own. */
export const daemonFiles: readonly string[] = [
  'guest.ts', 'limits.ts', 'machine.ts', 'member.ts', 'metrics.ts', 'peer-thread.ts', 'process-metrics.ts',
  'settings.ts', 'suffix.ts', 'upgrading/of-peer.ts', 'witness.ts',
].map((name) => `node/daemon/${name}`)
