// The checks that every node has, whatever its role, and the findings that follow from the verdict on all nodes.
import type { PeerRecord } from '../../protocol/engine/types.ts'
import { onNodes, type ReportedFinding } from '../base/findings/finding.ts'
import type { Logger } from '../base/logger.ts'
import type { HealthView } from '../base/views.ts'
import type { Node } from '../objects/generated/core-v1.ts'
import { unhealthFinding, unhealthOf } from '../objects/nodes/health.ts'
import { endWithWords } from '../platform/last-words.ts'
import { NoticeBoard } from '../platform/notice-board.ts'
import { mainThreadWait } from '../platform/processor-wait.ts'
import type { PathView } from '../tunnel/types.ts'
import { descriptorsCheck } from './descriptors.ts'
import { DiskCheck, diskProbes } from './disk.ts'
import { type HealthCheck, HealthMonitor, type HealthMonitorDeps } from './monitor.ts'
import { PacketLossCheck } from './packet-loss.ts'
import { peerThreadCheck } from './peer-thread.ts'
import { retransmissionCounters } from './retransmissions.ts'
import { smallMtuCheck } from './small-mtu.ts'
import { transferCheck } from './transfers.ts'

/** A monitor, to which a machine that runs Pods adds more. */
export interface NodeChecks {
  readonly monitor: HealthMonitor
  readonly disk: DiskCheck
}

/** What the checks need. */
export interface NodeChecksDeps extends Omit<HealthMonitorDeps, 'waitedMs'> {
  readonly logger: Logger
  readonly peers: () => readonly PeerRecord[]
  /** This node's paths in the tunnel. */
  readonly paths: () => readonly PathView[]
}

/** `hasLog`: the node keeps a Raft log in its data directory. */
export function nodeChecks(deps: NodeChecksDeps, dataDirectory: string, hasLog: boolean): NodeChecks {
  const monitor = new HealthMonitor({ ...deps, waitedMs: mainThreadWait() })
  const disk = new DiskCheck(diskProbes(dataDirectory), deps.logger, hasLog)
  monitor.add(descriptorsCheck(), disk.check, smallMtuCheck(deps.paths))
  // Only nodes with a log are judged by how soon they answer.
  if (hasLog) monitor.add(...networkChecks(deps))
  return { monitor, disk }
}

function networkChecks({ health, logger, peers }: NodeChecksDeps): readonly HealthCheck[] {
  let isTransferring = false
  const transfers = transferCheck((now) => {
    isTransferring = now
    health.transferring(now)
  })
  const counters = retransmissionCounters(peers)
  return [transfers, new PacketLossCheck({ counters, logger, isTransferring: () => isTransferring }).check]
}

/** Ends the daemon if the peer thread stops reading the board in this memory. */
export function watchPeerThread({ monitor }: NodeChecks, beats: SharedArrayBuffer): void {
  monitor.add(peerThreadCheck(new NoticeBoard(beats), endWithWords))
}

/** For `shoal doctor`. They need neither a quorum nor a write. */
export const healthFindings = (health: HealthView): readonly ReportedFinding[] =>
  health.unhealthy().map((node) => onNodes([node.name], unhealthFinding(node.name, node)))

/** The same where the nodes that `isBlocked` chooses have failed at something, and so are more than slow. */
export const blockingFindings = (
  health: HealthView,
  isBlocked: (name: string) => boolean,
): readonly ReportedFinding[] =>
  health.unhealthy().map((node) => {
    const found = unhealthFinding(node.name, node)
    return onNodes([node.name], isBlocked(node.name) ? { ...found, severity: 'broken' } : found)
  })

/** For `shoal why`, which reads the others from Nodes. A single node whose disk hangs cannot write its own. */
export function unwrittenFindings(health: HealthView, nodes: readonly Node[]): readonly ReportedFinding[] {
  const written = new Set(nodes.filter(unhealthOf).map(({ metadata }) => metadata.name))
  const all = blockingFindings(health, () => true)
  return all.filter(({ subjects }) => !written.has(subjects[0]?.name))
}
