// Removing a peer from the agreed table, on its own wish or because it is gone for good. Its id is remembered as removed,
// so that neither its certificate nor its old disk brings it back; its name is free again. While it votes it stays: nobody hears a
// removed peer, and the others may need its vote for the change that does without it.
// The voters are rearranged by the engine, which reads the table; Pods and the Node object are the controllers' matter.
import type { PeerId } from '../../../protocol/base/ids.ts'
import { isTrusted } from '../../../protocol/base/roles.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import type { Condition } from '../../../protocol/message/transaction.ts'
import { delay } from '../../base/clock.ts'
import { lastPeer, peerUnknown, voteNeeded } from '../errors.ts'
import { manageTimeoutMs, type ManageDeps } from './invitations.ts'
import { voteMovesMs } from '../limits.ts'
import { removedPrefix } from '../../../protocol/state/rows.ts'
import { dataKeyKeyOf, levelKeyOf, lostPrefix, nameKeyOf, parseObject, peerKeyOf, putJson, readPeers, removedKeyOf, unchanged, upgradeReportKeyOf } from '../records.ts'

const lookEveryMs = 50

export interface RemovalDeps extends ManageDeps {
  /** Who votes, as far as this peer knows. */
  readonly voters: () => readonly PeerId[]
  /** The state here is a part of that of the others, as on a witness: its versions are its own, and no condition of the others. */
  readonly isPartial?: boolean
}

/** Whether others are to vote in the place of a peer; what else is written into its record meanwhile stays. Throws SHOAL_NO_AGREEMENT. */
export function noteLeaving(deps: RemovalDeps, peer: PeerId, leaving: boolean): Promise<void> {
  return noteVoting(deps, peer, { leaving })
}

/** Writes these fields into a peer's record, and keeps all others. Throws SHOAL_NO_AGREEMENT. */
export async function noteVoting(
  deps: RemovalDeps, peer: PeerId, fields: Pick<PeerRecord, 'leaving' | 'ownsVote'>,
): Promise<void> {
  const { store, commit, isPartial = false } = deps
  const key = peerKeyOf(peer)
  const stored = parseObject(store.get(key)?.value)
  if (stored === undefined) return
  const conditions: readonly Condition[] = [{ kind: 'present', key, live: false }, ...(isPartial ? [] : [unchanged(store, key)])]
  const result = await commit({ conditions, writes: [putJson(key, { ...stored, ...fields })] }, manageTimeoutMs)
  const isOutdated = result.kind === 'refused' && result.condition === 1
  if (isOutdated) await noteVoting(deps, peer, fields)
}

/** Whether nobody else would hold the state: a witness has none. */
export const isLastPeer = (peers: readonly PeerRecord[], name: string): boolean => !peers.some((peer) => peer.role === 'peer' && peer.name !== name)

/**
 * Has others vote in the place of the peer of this name, if it does. To be called before anything else is given up. Throws
 * SHOAL_VOTE_NEEDED when nobody can, and SHOAL_NO_AGREEMENT.
 */
export async function giveVoteUp(deps: RemovalDeps, name: string): Promise<void> {
  const peer = readPeers(deps.store).find((record) => record.name === name)?.peer
  if (peer === undefined || !deps.voters().includes(peer)) return
  await noteLeaving(deps, peer, true)
  const endMs = deps.clock.bootMs() + voteMovesMs
  while (deps.voters().includes(peer)) {
    if (deps.clock.bootMs() >= endMs) {
      await noteLeaving(deps, peer, false)
      throw voteNeeded.make({ name })
    }
    await delay(deps.clock, lookEveryMs)
  }
}

/** Others remove a machine, whose disk may be in anybody's hands: what it had signed for people ends. `newKeys`: the keys that a trusted machine had are replaced. */
export interface Loss {
  readonly newKeys: boolean
}

/**
 * Removes the peer of this name; answers whether the keys of the cluster are replaced for that. Throws SHOAL_PEER_UNKNOWN, SHOAL_LAST_PEER,
 * SHOAL_VOTE_NEEDED, SHOAL_NO_AGREEMENT. A peer that removes itself may get no answer: it calls `removeSelf`.
 */
export async function removePeer(deps: RemovalDeps, name: string, loss?: Loss): Promise<boolean> {
  const peers = readPeers(deps.store)
  const record = peers.find((peer) => peer.name === name)
  if (record === undefined && loss !== undefined) return loseLeft(deps, name, loss)
  if (record === undefined) throw peerUnknown.make({ name })
  if (isLastPeer(peers, name)) throw lastPeer.make({ name })
  await giveVoteUp(deps, name)
  const { peer } = record
  const key = peerKeyOf(peer)
  const removedMs = deps.clock.wallMs()
  // A follower may have held the keys, or had a backup with them.
  const rotates = loss?.newKeys === true && isTrusted(record)
  const result = await deps.commit({
    conditions: [{ kind: 'present', key, live: false }],
    writes: [
      { kind: 'delete', key },
      { kind: 'delete', key: nameKeyOf(name) },
      { kind: 'delete', key: dataKeyKeyOf(peer) },
      { kind: 'delete', key: levelKeyOf(peer) },
      { kind: 'delete', key: upgradeReportKeyOf(peer) },
      putJson(removedKeyOf(peer), { name, removedMs, ...(loss === undefined ? {} : { lost: true }) }),
      ...(rotates ? [putJson(lostPrefix + peer, removedMs)] : []),
    ],
  }, manageTimeoutMs)
  if (result.kind === 'refused') throw peerUnknown.make({ name })
  return rotates
}

/**
 * Removes the peer that this is. The others hear it no more as soon as they have agreed on that, so their answer may never come: then one of
 * them tells it that it was removed, which `isRemoved` knows. Throws as `removePeer`.
 */
export async function removeSelf(deps: RemovalDeps, name: string, isRemoved: () => boolean): Promise<void> {
  let isAnswered = false
  const answer = removePeer(deps, name).finally(() => { isAnswered = true })
  const told = async (): Promise<void> => {
    while (!isAnswered && !isRemoved()) await delay(deps.clock, lookEveryMs)
  }
  await Promise.race([answer, told()])
}

/** Whoever took a machine may have had it leave, and then it is no peer that could be removed. */
async function loseLeft({ store, clock, commit }: RemovalDeps, name: string, { newKeys }: Loss): Promise<boolean> {
  const left = store.range(removedPrefix).items.flatMap(({ key, value }) => {
    const record = parseObject(value)
    return record?.['name'] === name && record['lost'] !== true && record['lostLog'] !== true ? [{ key, record }] : []
  })
  if (left.length === 0) throw peerUnknown.make({ name })
  const notes = newKeys ? left.map(({ key }) => putJson(lostPrefix + key.slice(removedPrefix.length), clock.wallMs())) : []
  await commit({ conditions: [], writes: [...left.map(({ key, record }) => putJson(key, { ...record, lost: true })), ...notes] }, manageTimeoutMs)
  return newKeys
}
