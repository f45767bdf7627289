// What the peer thread is told when it starts: who this peer is, what it knows of the others, and where its log must go on.
import { sizeLevel } from '../../../protocol/base/levels.ts'
import { isFollower } from '../../../protocol/base/roles.ts'
import type { StateStore } from '../../store/types.ts'
import { peerKeyBytes } from '../../identity/peer-key.ts'
import { noticeMemory } from '../../platform/notice-board.ts'
import type { DataDirectory, PeerIdentity } from '../data-directory.ts'
import { beatNoticeBytes, statusNoticeBytes } from '../limits.ts'
import { readRemoved, readSystem } from '../records.ts'
import type { CoreOptions } from '../types.ts'

/** What of the core's options is a setting. */
export type CoreSettings = Pick<CoreOptions, 'listen' | 'advertise' | 'maxVoters' | 'works' | 'seed' | 'wireGuardPort'>

export function coreOptions(
  { store, directory }: { readonly store: StateStore; readonly directory: DataDirectory },
  { key, file, authority, node }: PeerIdentity,
  { listen, advertise, maxVoters, works, seed, wireGuardPort }: CoreSettings,
): CoreOptions {
  const agreed = readSystem(store)
  const founding = directory.firstTransaction() !== undefined
  // Without a state the protocol would know nobody to ask: those known from joining or the last run stand in.
  const known = file.peers.map((peer) => ({ ...peer, role: peer.role ?? 'peer', zone: '' }))
  // A newcomer has not heard the level yet, and must not begin by dialling every holder.
  const level = file.level ?? (known.some(isFollower) ? sizeLevel : 0)
  return {
    keyBytes: peerKeyBytes(key), cluster: { cluster: file.cluster, incarnation: file.incarnation }, left: file.left, name: file.name, role: file.role, authority, certificate: node.certificate,
    maxVoters, works, listen, advertise, seed, wireGuardPort,
    logDirectory: directory.log, mark: store.durableMark(), logExpected: (file.ran === file.incarnation || agreed.peers.length > 0) && !founding, bootstrap: founding,
    system: agreed.peers.length > 0 ? agreed : { peers: known, assignments: [], level }, removed: readRemoved(store), known: file.peers,
    boards: { beats: noticeMemory(beatNoticeBytes), status: noticeMemory(statusNoticeBytes) },
  }
}
