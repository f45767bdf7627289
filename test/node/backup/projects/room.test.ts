// A trial leaves production its reserve of disk space and memory.
import { equal, match } from 'node:assert/strict'
import { type Demand, whyNoRoom } from '../../../../node/backup/projects/room.ts'

const gibibyte = 2 ** 30
const disk = (free: number) => ({ capacityBytes: 100 * gibibyte, availableBytes: free * gibibyte })
const production = {
  podRef: { namespace: 'shop' },
  memory: { workingSetBytes: gibibyte },
  volume: [{ pvcRef: { name: 'db' }, ...disk(11) }],
}
const summary = { node: { fs: disk(30), memory: { availableBytes: gibibyte } }, pods: [production] }
const nothing: Demand = { project: 'shop', claims: [], diskBytes: 0, needsMemory: false }
const why = (demand: Partial<Demand>): string => whyNoRoom(summary, { ...nothing, ...demand }) ?? 'fits'

describe('backup / projects / room', () => {
  it('keeps a tenth of the disk that has the volumes free', () => {
    equal(why({ diskBytes: 20 * gibibyte }), 'fits')
    match(why({ diskBytes: 21 * gibibyte }), /1024 MiB of disk/)
    match(why({ diskBytes: 2 * gibibyte, claims: ['db'] }), /1024 MiB of disk/)
  })

  it('expects the clone to need the memory of its project', () => {
    match(why({ needsMemory: true }), /256 MiB of memory/)
    equal(why({ needsMemory: true, project: 'blog' }), 'fits')
  })

  it('finds no room on a node that does not answer', () =>
    match(whyNoRoom(undefined, nothing) ?? '', /does not report/))

  it('nor on one that reports only its disk or its memory', () => {
    const { fs, memory } = summary.node
    for (const node of [{ fs }, { memory }]) match(whyNoRoom({ node }, nothing) ?? '', /does not report/)
  })
})
