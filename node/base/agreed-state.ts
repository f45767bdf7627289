// How the rest of the daemon writes to and reads from the agreed state. The peer zone implements it; apiserver uses it.
import type { Revision } from '../../protocol/base/ids.ts'

/**
 * Why the cluster did not answer. `maybe`: the write may still be applied (time ran out after it left). `diskFull`: here, not
 * everywhere. `behind`: this peer's copy lags behind the others'. `removed`: this peer no longer belongs to it.
 */
export type NoAgreement = 'noMajority' | 'behind' | 'overloaded' | 'diskFull' | 'maybe' | 'stopped' | 'removed'

/** How long a peer has been without a quorum. */
export interface QuorumLoss {
  /** Since it noticed, or since the daemon started. */
  readonly forMs: number
  /** Undefined if it has had no quorum since the daemon started. */
  readonly lastContactAgoMs: number | undefined
}

/** The peer's side of agreement, generic over the transaction so that this contract needs no protocol types. */
export interface AgreedState<Transaction, Result> {
  /** Resolves after the transaction was applied here. Throws the peer zone's `noAgreement` error with its NoAgreement reason. */
  commit(transaction: Transaction, timeoutMs: number, signal?: AbortSignal): Promise<Result>
  /** Resolves once this peer's copy shows every write acknowledged before the call; answers its revision. Throws `noAgreement` as well. */
  barrier(timeoutMs: number, signal?: AbortSignal): Promise<Revision>
  /** Whether a majority was heard lately; without it writes are refused and reads carry their age. */
  quorum(): boolean
  /** Undefined while there is a quorum. */
  quorumLoss(): QuorumLoss | undefined
}
