// The verbs that look at a cluster and change who belongs to it.
import { historyLevel } from '../../../protocol/base/levels.ts'
import { broken, type Finding, reported } from '../../base/findings/finding.ts'
import { controlRoutes } from '../../control/routes.ts'
import { cutOffWarning } from '../../objects/volumes/fencing.ts'
import type { BackupStatus, ClusterStatus, PeerStatus } from '../../base/control.ts'
import { fewMachines } from '../../base/many.ts'
import { pathWords, roundTripWords } from '../../base/path-words.ts'
import { copyFindings } from '../../why/volumes/overview.ts'
import { couldBeGuests } from '../could-be-guests.ts'
import { firstLines, machineLines, noteLines, pathCounts, versionWords } from '../machine-words.ts'
import { isDaemon, machinePids } from '../machines/pids.ts'
import { readYardConfig, yardRuns } from '../machines/yard-process.ts'
import { mergeKubeconfig, ownKubeconfig } from '../merging.ts'
import { journalWords } from '../change-words.ts'
import { lineProgress } from '../progress.ts'
import { commandForbidden } from '../remote/errors.ts'
import { kubeconfigFlags, targetFlags, type TargetFlags } from '../remote/flags.ts'
import { rememberServers } from '../remote/known-servers.ts'
import { sizeText } from '../sizes.ts'
import {
  askDaemon, avoidSilentDaemon, findTarget, rememberNodes, requireOwnMachine, withPrintedServer,
} from '../target.ts'
import { table } from '../table.ts'
import { type CliContext, defineVerb, type Flags, jsonFlag } from '../verb.ts'
import { backupTrialLine, complaintLines, volumeLines } from '../volume-words.ts'
import { rehearsalNote } from './backups/notes.ts'
import { renewOwn, sayMadeAnew } from './keys.ts'
import { leaveCluster, leaveFlags } from './replacing/leaving.ts'
import { checkKeepsAccess, renewedKubeconfig } from './team/admin-kubeconfig.ts'

const statusFlags = [jsonFlag, ['--watch', 'refresh every second'], ['--verbose', 'list all nodes, paths and volumes of a large cluster, and the nodes that could be guests'], ...targetFlags] as const
type StatusFlags = Flags<typeof statusFlags>

/** Those of seven machines. */
const pairsShown = 21

/** Nothing for a user whose role names only the status. */
async function readHistory(context: CliContext, flags: StatusFlags): Promise<NonNullable<ClusterStatus['history']>> {
  try {
    return (await askDaemon(context, flags, controlRoutes.history.request())).findings
  } catch (error) {
    if (!commandForbidden.is(error)) throw error
    return []
  }
}

async function readStatus(context: CliContext, flags: StatusFlags): Promise<ClusterStatus> {
  const status = await askDaemon(context, flags, controlRoutes.status.request())
  const access = await findTarget(context, flags)
  if (access !== undefined) rememberServers(context.environment, access.ca, status.peers)
  const isLocal = access === undefined
  const pids = await machinePids(context.home)
  const peers = status.peers.map((peer): PeerStatus => {
    const { pid: inner, ...rest } = peer
    if (!isLocal) return rest
    // Without machines the daemon may live where we do: then its number is ours too.
    const seen = pids.size === 0 && inner !== undefined && isDaemon(inner) ? { pid: inner } : pids.get(peer.name)
    return { ...rest, ...seen }
  })
  // In a large cluster that takes questions to some dozen machines, and tells of those alone.
  const wantsPaths = peers.length <= fewMachines || flags.verbose === true
  const { paths } = status.network?.tunnel === undefined || !wantsPaths ? {} : await askDaemon(context, flags, controlRoutes.paths.request())
  const findings = status.featureLevel >= historyLevel ? await readHistory(context, flags) : []
  const history = findings.length === 0 ? {} : { history: findings }
  return { ...status, peers, ...(paths === undefined ? {} : { paths }), ...history }
}

/** Whether the schedule holds, in a line. */
function describeBackup({ to, every, saved, sizeBytes, volumes, uncovered, unthinned, failed, reason }: BackupStatus): string {
  const data = volumes === undefined ? '' : `, and ${volumes} ${volumes === 1 ? 'volume' : 'volumes'}`
  const last = saved === undefined ? 'none yet' : `the last one at ${saved} (${sizeText(sizeBytes ?? 0)}${data})`
  const failure = failed === undefined ? [] : [`FAILED at ${failed}: ${reason}`]
  const piling = unthinned === undefined ? [] : [`older ones stay: ${unthinned}`]
  const without = uncovered === undefined ? [] : [`WITHOUT ${uncovered}`]
  return `backups to ${to} every ${every}: ${[last, ...failure, ...piling, ...without].join('; ')}`
}

/** How far the replacement of the keys is, in a line. */
function describeRotation({ ends }: NonNullable<ClusterStatus['rotation']>): string {
  const stand = ends === undefined ? 'the new ones are not made yet' : `the new ones are in use, and the old ones end at ${ends}`
  return `the keys are being replaced: ${stand}`
}

/** The path of each pair; in a large cluster only how many there are of each kind, unless all are asked for. */
function showPaths({ network, paths }: ClusterStatus, isVerbose: boolean): readonly string[] {
  const isMoving = network?.overlay === 'vxlan' && network.tunnel !== undefined
  const moving = isMoving ? ['', 'the cluster is between VXLAN and the tunnel: `shoal overlay wireguard` goes on, `shoal overlay vxlan` turns back'] : []
  const pairs = paths?.pairs ?? []
  if (pairs.length === 0) return moving
  const rows = pairs.map((pair) => [...pair.between, pathWords(pair), roundTripWords(pair)])
  const lines = isVerbose || pairs.length <= pairsShown ? table([['BETWEEN', 'AND', 'PATH', 'ROUND TRIP'], ...rows]) : [`paths (--verbose lists them): ${pathCounts(pairs)}`]
  return ['', ...lines, ...moving]
}

function show(status: ClusterStatus, isVerbose: boolean): readonly string[] {
  const known = (value: string | number): string => (value === '' || value === 0 ? 'unknown' : String(value))
  const incarnation = status.incarnation === 1 ? '' : `  incarnation ${status.incarnation}`
  const allComplaints = status.volumes === undefined ? [] : complaintLines(status.volumes)
  const complaints = isVerbose || status.peers.length <= fewMachines ? allComplaints : firstLines(allComplaints)
  return [
    ...(status.removed ? ['this node was removed from the cluster and takes no writes; what follows is what it knew then', 'to come back: `shoal leave` here, which keeps its volumes, and then `shoal join <invitation>` under the same name', ''] : []),
    `cluster ${status.cluster}${incarnation}  term ${status.term}  leader ${known(status.leader)}  revision ${known(status.revision)}  features ${status.featureLevel}${versionWords(status.peers)}`,
    ...machineLines(status.peers, isVerbose),
    ...(status.history ?? []).flatMap(({ severity, text }) => ['', `${severity}: ${text}`]),
    ...showPaths(status, isVerbose),
    ...(status.sharedApi === undefined ? [] : ['', `shared API address: ${status.sharedApi}`]),
    ...(status.volumes === undefined ? [] : ['', ...volumeLines(status.volumes, isVerbose), ...complaints]),
    ...(status.rehearses === undefined ? [] : ['', rehearsalNote(status.rehearses)]),
    ...(status.backup === undefined ? [] : ['', describeBackup(status.backup), backupTrialLine(status.backup)]),
    ...(status.rotation === undefined ? [] : ['', describeRotation(status.rotation)]),
    ...(status.journal === undefined ? [] : ['', journalWords(status.journal)]),
    ...(status.works.length === 0 ? [] : ['', ...table([['WORK', 'PEER', 'EPOCH'], ...status.works.map((w) => [w.work, w.peer, String(w.epoch)])])]),
    ...noteLines(status.peers, ({ trouble }) => trouble, isVerbose),
    ...noteLines(status.peers, ({ reboot }) => reboot, isVerbose),
    ...(status.peers.some((p) => p.rootless) ? ['', 'rootless: no cgroup limits, and Pods do not reach the outside'] : []),
  ]
}

/** The problems that the status shows. */
function findingsIn({ peers, volumes, backup, history = [] }: ClusterStatus): readonly Finding[] {
  const ofBackup = backup?.failed === undefined ? [] : [reported([], broken('backup-failed', describeBackup(backup), 'Run `shoal why` for the fix.'))]
  const ofNodes = [...history, ...peers.flatMap(({ finding }) => finding ?? [])]
  return [...ofNodes, ...(volumes === undefined ? [] : copyFindings(volumes)), ...ofBackup]
}

function showGuests(status: ClusterStatus): readonly string[] {
  const names = couldBeGuests(status.peers)
  if (names.length === 0) return []
  return ['', `could be guests, since enough others vote: ${names.join(', ')}`, 'a guest holds no Secrets but those of its own Pods: shoal peer trust NAME --revoke']
}

export const statusVerb = defineVerb({
  usage: 'status',
  summary: 'show the nodes, leader, network paths, volumes and backups',
  flags: statusFlags,
  examples: ['shoal status', 'shoal status --json'],
  run: async (context, _args, flags) => {
    await avoidSilentDaemon(context, flags)
    for (;;) {
      const status = await readStatus(context, flags)
      if (flags.json === true) context.out(JSON.stringify({ ...status, findings: findingsIn(status) }, null, 2))
      else for (const line of [...show(status, flags.verbose === true), ...(flags.verbose === true ? showGuests(status) : [])]) context.out(line)
      if (flags.watch !== true) return 0
      await new Promise((resolve) => setTimeout(resolve, 1_000))
      context.out('')
    }
  },
})

/** The machines of an ordinary user's `shoal up` have addresses that his own programs do not reach; the relay on loopback leads there. */
function relayOf(context: CliContext, flags: TargetFlags): string | undefined {
  const config = flags.dataDir !== undefined || !yardRuns(context.home) ? undefined : readYardConfig(context.home)
  return config?.rootless === true ? `https://127.0.0.1:${config.apiPort}` : undefined
}

async function adminKubeconfig(context: CliContext, flags: TargetFlags): Promise<string> {
  const target = withPrintedServer(context, flags)
  const access = await findTarget(context, target)
  if (access !== undefined) return renewedKubeconfig(context, target, access)
  const server = flags.server ?? relayOf(context, flags)
  const text = await askDaemon(context, target, controlRoutes.kubeconfig.request({ query: { server } }))
  await rememberNodes(context, target, text)
  return text
}

export const kubeconfigVerb = defineVerb({
  usage: 'kubeconfig',
  summary: 'print an admin kubeconfig, or merge it into yours',
  flags: [
    ['--server <url>', "the API address to write (default: the cluster's shared address, or this node's); with a kubeconfig, also the server to connect to"],
    ['--merge', 'merge it into your kubeconfig (the first file in KUBECONFIG, or ~/.kube/config) and switch to its context'],
    ...kubeconfigFlags,
  ],
  examples: ['shoal kubeconfig --merge', 'shoal kubeconfig > shoal.kubeconfig'],
  run: async (context, _args, flags) => {
    const text = await adminKubeconfig(context, flags)
    if (flags.merge !== true) {
      context.out(text.trimEnd())
      return 0
    }
    const file = ownKubeconfig(context.environment)
    context.out(`${await mergeKubeconfig(file, text)} is the current context of ${file}`)
    return 0
  },
})

export const leaveVerb = defineVerb({
  usage: 'leave',
  summary: "move this node's volumes and Pods to other nodes, then remove it from the cluster",
  changes: true,
  flags: leaveFlags,
  examples: ['shoal leave'],
  run: async (context, _args, flags) => {
    requireOwnMachine(context, flags, 'leave', 'It removes the node that it runs on. For a permanently lost node, use `shoal peer remove NAME`')
    await leaveCluster(context, flags)
    context.out('this node has left the cluster')
    return 0
  },
})

export const peerRemoveVerb = defineVerb({
  usage: 'peer remove <name>',
  summary: 'remove a node that is permanently lost, and rotate the keys that it stored',
  changes: true,
  flags: [['--force', 'remove it even if it has the last copy of a volume, or is running; prefer `shoal leave` on a running node'], ['--keep-keys', "do not rotate the keys; use this only if nobody else can read the node's disk"], ...targetFlags],
  examples: ['shoal peer remove beta'],
  run: async (context, [name], flags) => {
    await checkKeepsAccess(context, flags, name)
    const query = { force: flags.force, 'keep-keys': flags.keepKeys }
    const { rotates = false, ended = [] } = await askDaemon(context, flags, controlRoutes.removePeer.request({ argument: name, query }))
    context.out(`${name} is removed`)
    context.err(`${cutOffWarning(name)} That data is set aside when a claim goes on from a copy.`)
    if (rotates) {
      context.out('The cluster replaces the keys that are on its disk.')
      await sayMadeAnew(context, flags)
    } else if (flags.keepKeys !== true) context.out('If someone else could read its disk, rotate the keys: shoal keys rotate')
    if (ended.length > 0) context.out(`Kubeconfigs that it issued are no longer valid (${[...new Set(ended)].join(', ')}). Make new ones: shoal kubeconfig`)
    if (rotates || ended.length > 0) await renewOwn(context, flags, lineProgress(context.out, () => performance.now()))
    return 0
  },
})

export const peerTrustVerb = defineVerb({
  usage: 'peer trust <name>',
  summary: 'promote a guest to a full peer, or demote it with --revoke; its Pods keep running',
  changes: true,
  flags: [['--revoke', 'make the node a guest, and delete the state and keys from its disk'], ...targetFlags],
  examples: ['shoal peer trust beta', 'shoal peer trust beta --revoke && shoal keys rotate'],
  run: async (context, [name], flags) => {
    const trusted = flags.revoke !== true
    if (!trusted) await checkKeepsAccess(context, flags, name)
    const answer = await askDaemon(context, flags, controlRoutes.trustPeer.request({ argument: name, body: { trusted } }))
    if (answer.follows === true) context.out(`${name} is trusted: it follows, and gets the state and the keys when the cluster needs it to`)
    else if (trusted) context.out(`${name} is trusted: it gets the state and the keys, and may vote`)
    else {
      context.out(`${name} is a guest: its daemon starts again, and deletes state and keys from its disk`)
      context.out('If someone may have copied them, rotate the keys, which also invalidates the kubeconfigs that it issued: shoal keys rotate')
    }
    return 0
  },
})
