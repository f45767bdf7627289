// The memory that a process may use, and the limits that follow from it.
import { deepEqual, equal } from 'node:assert/strict'
import { memoryCapacityBytes, scaledToMemory } from '../../../../node/platform/memory/capacity.ts'

const gibibyte = 2 ** 30

function capacityGiB(memberships: string, limits: Record<string, string | number>): number {
  const read = (path: string): string =>
    path === '/proc/self/cgroup' ? memberships : String(limits[path.replace('/sys/fs/cgroup/', '')] ?? '')
  return memoryCapacityBytes(8 * gibibyte, read) / gibibyte
}

describe('platform / memory / capacity', () => {
  it("is the machine's without a lower limit", () => {
    equal(capacityGiB('', {}), 8)
    equal(capacityGiB('0::/a/b\n', { 'a/b/memory.max': 'max', 'a/memory.max': 16 * gibibyte }), 8)
    equal(capacityGiB('4:memory:/a\n', { 'memory/a/memory.limit_in_bytes': '9223372036854771712' }), 8)
  })

  it('is the lowest limit of the cgroup and its ancestors, in either version', () => {
    equal(capacityGiB('0::/a/b\n', { 'a/b/memory.max': gibibyte, 'a/memory.max': 2 * gibibyte }), 1)
    equal(capacityGiB('0::/peer\n', { 'peer/memory.max': 'max', 'memory.max': 2 * gibibyte }), 2)
    equal(capacityGiB('5:cpu:/\n4:memory:/docker/a\n0::/\n', { 'memory/memory.limit_in_bytes': gibibyte }), 1)
  })

  it('scales a limit between 1 and 4 GiB', () => {
    const limits = [0.5, 1, 2, 4, 64].map((size) => scaledToMemory(64, size * gibibyte))
    deepEqual(limits, [16, 16, 32, 64, 64])
  })
})
