// When the proxy adds threads, retires them, and collects garbage.
import { deepEqual, equal } from 'node:assert/strict'
import { maxThreadsFor, shouldCollect, wantedThreads } from '../../../../../node/ingress/proxy/threads/plan.ts'

const loadsOf = (threads: readonly number[], idleCores = 1) => threads.map((busy) => ({ busy, idleCores }))

describe('ingress / proxy / threads / plan', () => {
  for (const [what, loads, active, wanted] of [
    ['ignores two busy seconds', [0, 1, 1], 1, 1],
    ['adds one thread under lasting load', [0, 0.9, 1, 1], 1, 2],
    ['adds none while some have time', [1.4, 1.4, 1.4], 2, 2],
    ['adds none beyond the maximum', [4, 4, 4], 4, 4],
    ['keeps them during a pause', [2, 0, 0, 0], 3, 3],
    ['keeps those that the load needs', [0.9, 0.7], 4, 2],
    ['keeps the main thread', [0, 0], 4, 1],
  ] as const) {
    it(what, () => equal(wantedThreads(loadsOf(loads), active, 4), wanted))
  }

  it('adds none on a machine without idle CPU time', () => equal(wantedThreads(loadsOf([1, 1, 1], 0.1), 1, 4), 1))

  it('gives a small server few threads', () => {
    deepEqual([maxThreadsFor(1, 8e9), maxThreadsFor(8, 1e9), maxThreadsFor(64, 64e9)], [1, 2, 8])
  })

  it('collects only in a lull, and only if there is something to give back', () => {
    const settled = { residentBytes: 1e8, bufferBytes: 0, connections: 1_000, threads: 1 }
    const lull = loadsOf(Array.from({ length: 10 }, () => 0.01))
    const changes = [{ residentBytes: 1.1e8 }, { residentBytes: 2e8 }, { connections: 0 }, { threads: 0 }]
    deepEqual(
      changes.map((change) => shouldCollect(lull, settled, { ...settled, ...change })),
      [false, true, true, true],
    )
    equal(shouldCollect([...lull, ...loadsOf([0.5])], settled, { ...settled, residentBytes: 2e8 }), false)
  })

  it('collects again when a connection closes that may have held large buffers', () => {
    const lull = loadsOf(Array.from({ length: 10 }, () => 0.01))
    const collects = (bufferBytes: number, connections: number): boolean => {
      const settled = { residentBytes: 2e8, bufferBytes, connections: 10, threads: 1 }
      return shouldCollect(lull, settled, { ...settled, connections })
    }
    deepEqual([collects(1e8, 9), collects(1e8, 10), collects(1e6, 9)], [true, false, false])
  })
})
