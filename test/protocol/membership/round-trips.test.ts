// What is taken for a member's distance, and what is not: retransmissions, lateness, and this peer's own standstill.
import assert from 'node:assert/strict'
import { farthestMs, remeasuredMost } from '../../../protocol/membership/limits.ts'
import { RoundTrips } from '../../../protocol/membership/round-trips.ts'

/** Pings a peer once for each sample; answers whether each asked for another. */
function measure(roundTrips: RoundTrips, samplesMs: readonly number[], peer = 'a'): boolean[] {
  return samplesMs.map((sampleMs, sequence) => {
    roundTrips.pinged(peer, sequence, 0)
    return roundTrips.acked(peer, sequence, sampleMs)
  })
}

function after(samplesMs: readonly number[]): number {
  const roundTrips = new RoundTrips()
  measure(roundTrips, samplesMs)
  return roundTrips.of('a')
}

describe('protocol / membership / round trips', () => {
  it('the least of the last three counts, as none on a LAN, and never beyond the limit', () => {
    assert.equal(after([]), 0)
    assert.equal(after([20, 40]), 0)
    assert.equal(after([300, 800, 1800]), 300)
    assert.equal(after([0, 300, 300]), 0)
    assert.equal(after([0, 300, 310, 320]), 300)
    assert.equal(after([300, 300, 0]), 0)
    assert.equal(after([60_000]), farthestMs)
  })

  it('a slow answer asks for further pings until the distance is known', () => {
    assert.deepEqual(measure(new RoundTrips(), [0, 300, 300, 300, 300]), [false, true, true, true, false])
    assert.deepEqual(measure(new RoundTrips(), [60_000, 60_000]), [true, false])
  })

  it('only the answer to the timed ping counts, and none after a standstill of this peer', () => {
    const roundTrips = new RoundTrips()
    roundTrips.pinged('a', 5, 0)
    roundTrips.pinged('a', 6, 100)
    roundTrips.acked('a', 4, 200)
    roundTrips.acked('a', 6, 300)
    roundTrips.pinged('a', 7, 400)
    roundTrips.stoodStill()
    roundTrips.acked('a', 7, 900)
    assert.equal(roundTrips.of('a'), 0)
    assert.ok(roundTrips.isUnknown('a'))
  })

  it('a member that has not answered yet is presumed to be as far as the farthest', () => {
    const roundTrips = new RoundTrips()
    measure(roundTrips, [0], 'near')
    assert.equal(roundTrips.presumed('new'), 0)
    measure(roundTrips, [300], 'far')
    assert.deepEqual([roundTrips.presumed('new'), roundTrips.of('new'), roundTrips.presumed('near')], [300, 0, 0])
  })

  it('a few far members that are alive are measured again, the oldest results first', () => {
    const roundTrips = new RoundTrips()
    const far = [...'abcdefghijkl']
    measure(roundTrips, [0], 'near')
    for (const peer of [...far, 'a']) measure(roundTrips, [300], peer)
    roundTrips.forget('b')
    assert.deepEqual(
      roundTrips.oldest((peer) => peer !== 'c'),
      far.slice(3, 3 + remeasuredMost),
    )
  })
})
