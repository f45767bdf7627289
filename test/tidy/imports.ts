// The rules for imports, as data. imports.test.ts enforces them, and ARCHITECTURE.md explains them.

/** The top-level folders of node/, highest layer first. None imports a higher layer, and they form no cycle. */
export const layers: Readonly<Record<string, string>> = {
  'Entry points': 'main start cli daemon works',
  Operations: 'control dashboard guests notify shutdown',
  Features: 'acme backup copies deploy edge health images ingress programs public-dns sites tunnel undo upgrade why',
  Kubernetes: 'apiserver client containerd controllers kubelet network resources scheduler',
  Replication: 'identity peer store',
  Foundation: 'base cel config objects platform telemetry',
}

/** Code that only decides. It has no I/O, takes time and randomness as arguments, and imports only pure code. */
const pure: readonly RegExp[] = [
  /^protocol\//,
  /^node\/(base|cel|client|controllers|objects|resources|scheduler|why)\//,
  /^node\/[^/]+\/model\//,
  /^node\/copies\/(api\.ts|fencing\/|placing\/|replacing\/)/,
  /^node\/ingress\/(client|controllers)\//,
  /^node\/ingress\/definitions\/(?!bootstrap)/,
  /^node\/works\/loop-features\.ts/,
]

/** Whether the file is pure code. */
export const isPure = (path: string): boolean => pure.some((pattern) => pattern.test(path))

const clientDrivers = /^node\/client\/(http-(transport|connections)|remote\/(answer-files|servers|session))\.ts/
const simulatorDrivers = /^sim\/(main|campaign|worker|settle)\.ts/

/** The files that connect the client and the simulator to the outside. They may use Node's modules and real time. */
export const drivers = new RegExp(`${clientDrivers.source}|${simulatorDrivers.source}`)

/** Imports between top-level folders that the layers would allow, and that are refused all the same. */
export const boundaries: readonly { readonly rule: string; readonly from: RegExp; readonly to: RegExp }[] = [
  {
    rule: 'the protocol stands alone, with one package for its codec',
    from: /^protocol\//,
    to: /^(?!protocol\/|msgpackr$)/,
  },
  {
    rule: 'consensus, membership and state meet only in the engine',
    from: /^protocol\/(consensus|membership|state)\//,
    to: /^protocol\/(?!base\/|message\/)/,
  },
  {
    rule: 'control loops meet only in API objects',
    from: /^node\/(controllers|scheduler|kubelet|network)\//,
    to: /^node\/(controllers|scheduler|kubelet|network|store|peer)\//,
  },
  {
    rule: 'the API server knows neither its clients nor how writes are replicated',
    from: /^node\/apiserver\//,
    to: /^node\/(controllers|scheduler|kubelet|network|peer)\//,
  },
  {
    rule: 'the command imports no part of a running daemon',
    from: /^node\/cli\//,
    to: /^node\/(daemon|works|apiserver|controllers|kubelet|network|store|peer|backup\/state)\b/,
  },
  {
    rule: 'volume copies are imported through api.ts, except to connect them',
    from: /^node\/(?!daemon\/|works\/|backup\/restic\/)/,
    to: /^node\/copies\/(?!api\.ts)/,
  },
  { rule: 'nothing imports the simulator or tests', from: /^(node|sim)\//, to: /^(sim|test)\// },
]

/** All that may be imported from node/daemon, which only puts parts together. A feature belongs in a room of its own. */
export const daemonFiles: readonly string[] = [
  'api-features.ts',
  'api-guards.ts',
  'guards.ts',
  'guest.ts',
  'limits.ts',
  'machine.ts',
  'member.ts',
  'metrics.ts',
  'peer-thread.ts',
  'process-metrics.ts',
  'settings.ts',
  'suffix.ts',
  'upgrading/of-peer.ts',
  'witness.ts',
].map((name) => `node/daemon/${name}`)
