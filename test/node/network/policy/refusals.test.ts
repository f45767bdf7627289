// Which policies are left out after a refusal, and when they are tried again.
import { deepEqual, equal } from 'node:assert/strict'
import { Refusals, sift } from '../../../../node/network/policy/refusals.ts'
import type { NetworkPolicy } from '../../../../node/objects/generated/networking-v1.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const policy = (name: string, resourceVersion = '1'): NetworkPolicy => ({
  metadata: { name, namespace: 'shop', uid: name, resourceVersion },
})

describe('network / policy / refusals', () => {
  it('finds those that are refused by themselves, in few questions', async () => {
    const all = Array.from({ length: 1_000 }, (_, at) => at)
    let asked = 0
    const refused = await sift(all, async (some) => {
      asked++
      return some.includes(7) || some.includes(900) ? 'no' : undefined
    })
    deepEqual(
      [...refused],
      [
        [7, 'no'],
        [900, 'no'],
      ],
    )
    equal(asked < 50, true)
  })

  it('where only all together are too much, the last ones are left out', async () => {
    deepEqual(
      [...(await sift([1, 2, 3, 4, 5], async (some) => (some.length > 3 ? 'too long' : undefined))).keys()],
      [4, 5],
    )
    deepEqual([...(await sift([], async () => 'no'))], [])
  })

  it('waits longer after each refusal, and not at all for a policy that was changed', () => {
    const clock = new ManualClock()
    const refusals = new Refusals(clock)
    const [good, bad] = [policy('good'), policy('bad')]
    const waits = Array.from({ length: 11 }, () => {
      refusals.add(new Map([[bad, 'no']]))
      deepEqual(refusals.due([bad, good]), [good])
      const waitMs = refusals.nextInMs() ?? 0
      clock.advance(waitMs)
      // Those that nobody has refused go first.
      deepEqual(refusals.due([bad, good]), [good, bad])
      return waitMs / 1_000
    })
    deepEqual(waits, [1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300])
    refusals.add(new Map([[bad, 'no']]))
    equal(refusals.reason(bad), 'no')
    equal(refusals.reason(policy('bad', '2')), undefined)
    refusals.taken([good], [good, bad])
    equal(refusals.nextInMs(), 300_000)
    refusals.taken([good], [good])
    equal(refusals.nextInMs(), undefined)
  })
})
