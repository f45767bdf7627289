// When a peer examines its machine, and which findings become problems.
import { deepEqual, equal, notEqual } from 'node:assert/strict'
import { tmpdir } from 'node:os'
import { machineChecks } from '../../../node/notify/machine-checks.ts'
import { diskProblems, fromDoctor } from '../../../node/notify/model/problem.ts'
import { ManualClock } from '../../support/manual-clock.ts'

describe('notify / machine checks', () => {
  it('examines every five minutes, and every minute after a start and while something is broken', async () => {
    const clock = new ManualClock()
    let broken = ['the Pod network of a is not up', 'no answer from b']
    const check = machineChecks({
      self: 'a',
      clock,
      dataDirectory: tmpdir(),
      machines: () => ['a', 'b'],
      view: () => ({ hasQuorum: true, runsControllers: true, peers: [], missing: ['b'] }),
      examine: async () => [
        { level: 'warning', text: 'a path is slow' },
        ...broken.map((text) => ({ level: 'broken', text }) as const),
      ],
    })
    const after = async (minutes: number): Promise<readonly string[]> => {
      clock.advance(minutes * 60_000)
      return (await check()).filter(({ kind }) => kind === 'Cluster').map(({ cause }) => cause)
    }
    deepEqual(await after(1), ['the Pod network of a is not up'])
    broken = []
    deepEqual(await after(1), [])
    broken = ['a port is closed']
    deepEqual(await after(2), [])
    deepEqual(await after(1), broken)
  })

  it('knows a finding by its machines, and not by its figures', () => {
    const keyOf = (text: string): string => fromDoctor(text, ['peer-1', 'peer-2']).key
    equal(keyOf('the clock of peer-1 is 12 min ahead'), keyOf('the clock of peer-1 is 13 min ahead'))
    notEqual(keyOf('the clock of peer-1 is 12 min ahead'), keyOf('the clock of peer-2 is 12 min ahead'))
  })

  it('a disk is filling below a tenth and 10 GiB', () => {
    const count = (free: number, size: number): number => diskProblems('a', free * 2 ** 30, size * 2 ** 30).length
    deepEqual([count(3.9, 40), count(4.1, 40), count(9, 4_000), count(11, 4_000)], [1, 0, 1, 0])
  })
})
