// How long a peer has been without a quorum, after its start and after a sleep of its machine.
import { deepEqual } from 'node:assert/strict'
import { QuorumHistory } from '../../../../node/peer/writes/quorum-history.ts'

describe('peer / writes / quorum history', () => {
  it('counts from the start, then from each loss, and the age from the last contact', () => {
    let nowMs = 100
    const history = new QuorumHistory({ bootMs: () => nowMs })
    const at = (ms: number, hasQuorum: boolean) => {
      nowMs = ms
      history.record(hasQuorum)
      return history.loss()
    }
    deepEqual(at(300, false), { forMs: 200, lastContactAgoMs: undefined })
    deepEqual(at(1_000, true), undefined)
    deepEqual(at(61_000, false), { forMs: 0, lastContactAgoMs: 60_000 })
    deepEqual(at(62_000, false), { forMs: 1_000, lastContactAgoMs: 61_000 })
    deepEqual(at(63_000, true), undefined)
  })
})
