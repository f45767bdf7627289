// A state in memory to which a test writes as if the peers had agreed on it, for rules that only read it.
import { noMetrics } from '../../../node/base/metrics.ts'
import { peerKeyOf, putJson } from '../../../node/peer/records.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { memoryStore } from './memory-store.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import { encodeTransaction } from '../../../protocol/message/codec.ts'
import type { Transaction, TransactionResult, Write } from '../../../protocol/message/transaction.ts'

export class AgreedTable {
  readonly store = memoryStore({ clock: systemClock(), metrics: noMetrics })

  /** What a peer's own `commit` does. */
  commit(transaction: Transaction): Promise<TransactionResult> {
    const index = this.store.appliedIndex() + 1
    const [applied] = this.store.apply([
      {
        term: 1,
        index,
        timeMs: index,
        body: { kind: 'command', proposal: { peer: 'one', counter: index }, command: encodeTransaction(transaction) },
      },
    ])
    return applied === undefined ? Promise.reject(new Error('nothing was applied')) : Promise.resolve(applied.result)
  }

  write(...writes: readonly Write[]): void {
    void this.commit({ conditions: [], writes })
  }

  /** Members by the name that is their id too, at these IPv4 addresses. */
  member(name: string, role: PeerRecord['role'], ...hosts: readonly string[]): void {
    const record: PeerRecord = {
      peer: name,
      name,
      role,
      addresses: hosts.map((host) => `/ip4/${host}/tcp/7447`),
      zone: '',
    }
    this.write(putJson(peerKeyOf(name), record))
  }
}
