// One Pod at a time, and only when nothing else helps.
import { deepEqual, equal } from 'node:assert/strict'
import { Evictor } from '../../../../node/kubelet/eviction/evictor.ts'
import type { Reading } from '../../../../node/kubelet/eviction/signals.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'

/** A disk with a threshold of 100, and Pods that have written so much. */
class Disk {
  readonly clock = new ManualClock()
  readonly written: Map<string, number>
  readonly evicted: string[] = []
  /** What can go without an eviction; 0 for what frees its room only later. */
  readonly spare: number[] = []
  available = 50
  measures = 0
  whileMeasuring = (): void => undefined
  readonly #evictor = new Evictor({
    clock: this.clock,
    running: { list: () => [...this.written.keys()].map((uid) => makePod({}, { uid })), evict: ({ metadata: { uid = '' } }) => this.evicted.push(uid) },
    read: () => Promise.resolve(this.#readings()),
    reclaim: () => {
      const freed = this.spare.shift()
      this.available += freed ?? 0
      return Promise.resolve(freed === undefined ? 'nothing' : freed === 0 ? 'freeing' : 'freed')
    },
    measure: (pods) => {
      this.measures++
      this.whileMeasuring()
      return Promise.resolve(pods.map((pod) => ({ pod, used: this.written.get(pod.metadata.uid ?? '') ?? 0 })))
    },
    onAttempt: () => undefined,
  }, 30_000)

  constructor(written: { readonly [uid: string]: number }) {
    this.written = new Map(Object.entries(written))
  }

  #readings(): readonly Reading[] {
    return [{ signal: 'nodefs.available', capacity: 1_000, available: this.available, threshold: 100 }]
  }

  /** Looks once a second. */
  async pass(seconds: number): Promise<readonly string[]> {
    for (let second = 0; second < seconds; second++) {
      await this.#evictor.look(this.#readings())
      this.clock.advance(1_000)
    }
    return this.evicted
  }
}

describe('kubelet / eviction / evictor', () => {
  it('measures nobody while there is room', async () => {
    const disk = new Disk({ large: 800 })
    disk.available = 100
    deepEqual([await disk.pass(5), disk.measures], [[], 0])
  })
  it('removes what nobody misses first, and no more of it than it must', async () => {
    const disk = new Disk({ large: 800 })
    disk.spare.push(30, 30, 30)
    deepEqual([await disk.pass(5), disk.spare], [[], [30]])
  })
  it('waits for room that comes late', async () => {
    const disk = new Disk({ large: 800 })
    disk.spare.push(0)
    deepEqual(await disk.pass(30), [])
    deepEqual(await disk.pass(1), ['large'])
  })
  it('waits for the end of one and for what it had, before it blames another', async () => {
    const disk = new Disk({ other: 100, greedy: 300 })
    deepEqual(await disk.pass(50), ['greedy'])
    disk.written.delete('greedy')
    deepEqual(await disk.pass(29), ['greedy'])
    deepEqual(await disk.pass(3), ['greedy', 'other'])
  })
  it('acts at once on a new shortage when the last is over', async () => {
    const disk = new Disk({ other: 100, greedy: 300 })
    await disk.pass(1)
    disk.written.delete('greedy')
    disk.available = 350
    await disk.pass(1)
    disk.available = 50
    deepEqual(await disk.pass(1), ['greedy', 'other'])
  })
  it('does not wait for ever for one that cannot be ended', async () => {
    const disk = new Disk({ other: 100, stuck: 300 })
    deepEqual(await disk.pass(100), ['stuck', 'other'])
  })
  it('evicts nobody if the shortage has ended during the measure', async () => {
    const disk = new Disk({ innocent: 300 })
    disk.whileMeasuring = () => { disk.available = 500 }
    deepEqual(await disk.pass(2), [])
  })
  it('measures seldom where that takes long and finds nobody, but at once when things get worse', async () => {
    const disk = new Disk({ small: 1 })
    disk.whileMeasuring = () => disk.clock.advance(2_000)
    await disk.pass(50)
    equal(disk.measures, 1)
    disk.written.set('small', 40)
    disk.available = 10
    deepEqual(await disk.pass(1), ['small'])
  })
})
