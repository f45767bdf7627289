// Clusters short of processor time: all peers get a tenth of it, in slices. They may be slow, and nothing else: whoever
// leads goes on leading, writes go on, and a leader that dies is replaced.
import assert from 'node:assert/strict'
import { required } from '../../protocol/base/assert.ts'
import { createEngine } from '../../protocol/engine/engine.ts'
import { runOnce } from '../../sim/run.ts'
import { scenarios } from '../../sim/scenarios.ts'
import type { Fault } from '../../sim/faults/fault.ts'

const { options } = required(
  scenarios.find(({ name }) => name.startsWith('everybody gets a tenth')),
  'the scenario',
)
const starved: Fault & { readonly kind: 'starved' } = {
  kind: 'starved',
  victim: 'everybody',
  slices: 1,
  standUs: 0,
  forUs: options.faultyUs,
  atUs: 0,
}

/**
 * Runs three and five peers of some seeds; answers for each how often the leader changed, and how often somebody was
 * suspected.
 */
function starve(standUs: number, more: readonly Fault[] = []) {
  return [3, 5].flatMap((peers) =>
    [1, 2, 3, 4].map((seed) => {
      const { violation, leaders, acknowledged, wrong } = runOnce(
        { ...options, peers, seed, schedule: [{ ...starved, standUs, slices: seed }, ...more] },
        createEngine,
        false,
      )
      assert.equal(violation, undefined)
      assert.ok(acknowledged > 20, `${acknowledged} writes in a minute`)
      return { changes: leaders - 1, ...wrong }
    }),
  )
}

describe('sim / starved', function () {
  this.timeout(60_000)
  it('nobody is voted out for being late (P14, P19)', () => {
    for (const standUs of [50_000, 150_000, 250_000]) {
      for (const { changes, dead, suspect } of starve(standUs)) {
        assert.ok(
          changes <= 1 && dead === 0 && suspect <= 4,
          `${standUs} us: ${changes} changes of leader, ${suspect} suspected, ${dead} dead`,
        )
      }
    }
  })

  it('a leader that dies is replaced, once', () => {
    const death: Fault = { kind: 'crash', victim: { leader: true, peer: 0 }, downUs: 20_000_000, atUs: 20_000_000 }
    for (const { changes } of starve(150_000, [death])) assert.ok(changes >= 1 && changes <= 2, String(changes))
  })
})
