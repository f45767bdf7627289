// The last hour of what Pods use: a point a minute, no more than an hour, and no more Pods than have room.
import { deepEqual, equal } from 'node:assert/strict'
import { pastPodsMost } from '../../../../node/kubelet/limits.ts'
import { UsagePast } from '../../../../node/kubelet/stats/past.ts'
import type { MachineStats } from '../../../../node/kubelet/stats/summary.ts'

const usage = (cores: number, bytes: number) => ({
  atMs: 0,
  windowMs: 5_000,
  cpuNanos: 0,
  cpuNanoCores: cores * 1e9,
  memoryBytes: bytes,
})
const stats = (pods: { readonly [uid: string]: readonly (readonly [number, number])[] }): MachineStats => ({
  nodeName: 'n',
  node: usage(1, 100),
  containers: Object.entries(pods).flatMap(([podUid, all]) =>
    all.map(([cores, bytes], i) => ({
      namespace: 'default',
      pod: podUid,
      podUid,
      name: `c${i}`,
      startedMs: 0,
      usage: usage(cores, bytes),
    })),
  ),
})

describe('kubelet / stats / past', () => {
  it('has the average of the processors and the most memory of each minute, of all containers of a Pod', () => {
    const past = new UsagePast()
    past.note(
      stats({
        web: [
          [0.1, 10],
          [0.1, 10],
        ],
      }),
      60_000,
    )
    past.note(
      stats({
        web: [
          [0.3, 30],
          [0.1, 10],
        ],
      }),
      90_000,
    )
    past.note(stats({ web: [[0.5, 5]] }), 120_000)
    deepEqual(past.read(), {
      spanMs: 3_600_000,
      node: [
        [60_000, 1, 100],
        [120_000, 1, 100],
      ],
      pods: {
        web: [
          [60_000, 0.3, 40],
          [120_000, 0.5, 5],
        ],
      },
    })
  })

  it('forgets what is older than an hour, and Pods with it', () => {
    const past = new UsagePast()
    past.note(stats({ gone: [[1, 1]] }), 0)
    for (let minute = 1; minute <= 61; minute++) past.note(stats({ web: [[1, 1]] }), minute * 60_000)
    const { node, pods } = past.read()
    deepEqual([node.length, Object.keys(pods), node[0]?.[0]], [60, ['web'], 120_000])
  })

  it('keeps a bounded number of Pods', () => {
    const past = new UsagePast()
    for (let i = 0; i < pastPodsMost * 2; i++) past.note(stats({ [`p${i}`]: [[1, 1]] }), Math.floor(i / 50) * 60_000)
    equal(Object.keys(past.read().pods).length <= pastPodsMost + 50, true)
    equal(past.read().node.length > 0, true)
  })
})
