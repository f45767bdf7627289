// When what is open in the name of a personal kubeconfig ends, in the test's time.
import { deepEqual, equal } from 'node:assert/strict'
import { setImmediate } from 'node:timers/promises'
import { cutOffMostMs, standingCheckMs } from '../../../../node/apiserver/team/limits.ts'
import { OpenStreams } from '../../../../node/apiserver/team/open-streams.ts'
import { silentLogger } from '../../../../node/base/logger.ts'
import { kubeconfigFact } from '../../../../node/objects/team/settings.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('apiserver / team / open streams', () => {
  it('bears an election, ends on a peer that stays cut off, and has a timer only while something is open', async () => {
    const clock = new ManualClock()
    const ended: string[] = []
    let hasQuorum = false
    const streams = new OpenStreams({
      clock,
      logger: silentLogger,
      hasQuorum: () => hasQuorum,
      authenticator: { lapse: () => Promise.resolve(undefined) },
    })
    const pass = async (ms: number): Promise<void> => {
      clock.advance(ms)
      await setImmediate()
    }
    equal(
      streams.guard({ name: 'admin', groups: [] }, (why) => ended.push(why)),
      undefined,
    )
    equal(clock.pending, 0)
    streams.guard({ name: 'ann', groups: [], extra: { [kubeconfigFact]: ['1'] } }, (why) => ended.push(why))
    await pass(cutOffMostMs / 2)
    hasQuorum = true
    await pass(cutOffMostMs)
    hasQuorum = false
    await pass(cutOffMostMs - standingCheckMs)
    deepEqual(ended, [])
    await pass(2 * standingCheckMs)
    deepEqual([ended, clock.pending], [['this node reaches no quorum'], 0])
  })
})
