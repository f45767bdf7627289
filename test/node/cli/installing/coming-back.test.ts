// When an update counts as failed: the judgement by itself, and the looks that lead to it.
import { equal } from 'node:assert/strict'
import type { DaemonState } from '../../../../node/base/control.ts'
import { comesBack, judge, type Look } from '../../../../node/cli/installing/coming-back.ts'

describe('cli / installing / coming back', () => {
  const daemon = (state: DaemonState['state'], pid = 1): DaemonState => ({ state, name: 'a', pid })

  it('is to be again what it was, and to stay', () => {
    const seen = { restarts: 0, waitedMs: 10_000, steadyMs: 6_000 }
    equal(judge('member', { ...seen, daemon: daemon('member') }), 'back')
    equal(judge('joining', { ...seen, daemon: daemon('member') }), 'back')
    equal(judge('fresh', { ...seen, daemon: daemon('fresh') }), 'back')
    equal(judge('member', { ...seen, daemon: daemon('joining') }), 'wait')
    equal(judge('member', { ...seen, daemon: daemon('member'), steadyMs: 1_000 }), 'wait')
    equal(judge('member', { ...seen, daemon: undefined, waitedMs: 299_000 }), 'wait')
  })

  it('has failed when it ends again and again, or is silent for too long', () => {
    equal(judge('member', { daemon: undefined, restarts: 5, waitedMs: 3_000, steadyMs: 0 }), 'failed')
    equal(judge('member', { daemon: daemon('joining'), restarts: 0, waitedMs: 300_000, steadyMs: 0 }), 'failed')
  })

  it('waits for the edge process of the new version, and has failed if that never comes', () => {
    const seen = { restarts: 0, waitedMs: 10_000, steadyMs: 6_000, daemon: { ...daemon('member'), awaitsEdge: true } }
    equal(judge('member', seen), 'wait')
    equal(judge('member', { ...seen, waitedMs: 300_000 }), 'failed')
  })

  it('begins to count anew with each process', async () => {
    const run = async (looks: readonly Look[]): Promise<readonly [boolean, number]> => {
      let turn = 0
      const back = await comesBack(
        'member',
        () => Promise.resolve(looks[Math.min(turn++, looks.length - 1)] ?? { daemon: undefined, restarts: 0 }),
        () => turn * 2_000,
        0,
      )
      return [back, turn]
    }
    const up = (pid: number, restarts: number): Look => ({ daemon: daemon('member', pid), restarts })
    equal(String(await run([{ daemon: undefined, restarts: 0 }, up(1, 0), up(1, 0), up(2, 1)])), 'true,7')
    equal(String(await run([up(1, 0), up(2, 3), up(3, 5)])), 'false,3')
  })
})
