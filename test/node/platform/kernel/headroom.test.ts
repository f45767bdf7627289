// What is left, from the files of both versions of control groups.
import { deepEqual, ok } from 'node:assert/strict'
import { GroupFiles, kernelHeadroom } from '../../../../node/platform/kernel/headroom.ts'

const kernel = {
  '/proc/meminfo': 'MemTotal:        8000 kB\nMemFree:          100 kB\nMemAvailable:    6000 kB\n',
  '/proc/loadavg': '0.10 0.20 0.30 2/345 6789\n',
  '/proc/sys/kernel/pid_max': '4194304\n',
  '/proc/sys/kernel/threads-max': '7000\n',
}
const groups = (isUnified: boolean, files: { readonly [path: string]: string }): GroupFiles => {
  const all = new Map([
    ...Object.entries(kernel),
    ...Object.entries(files).map(([path, text]) => [`/sys/fs/cgroup/${path}`, text] as const),
  ])
  return new GroupFiles(
    () => isUnified,
    (path) => all.get(path) ?? '',
  )
}

describe('platform / kernel / headroom', () => {
  it('this kernel has something left', () => {
    for (const { capacity, used } of [kernelHeadroom('memory'), kernelHeadroom('pids')]) ok(used > 0 && used < capacity)
  })
  it("a machine without a bound has the kernel's", () => {
    const files = groups(false, { 'memory/memory.limit_in_bytes': '9223372036854771712\n' })
    deepEqual(
      [files.machineHeadroom('/kubepods', 'memory'), files.machineHeadroom('/kubepods', 'pids')],
      [
        { capacity: 8_192_000, used: 2_048_000 },
        { capacity: 7_000, used: 345 },
      ],
    )
  })
  it('one in a container has that of the container, where caches are not used memory', () => {
    const files = groups(true, {
      'memory.max': '1000\n',
      'memory.current': '990\n',
      'memory.stat': 'anon 300\nfile 600\nshmem 100\ninactive_file 50\nactive_file 450\nslab_reclaimable 40\n',
      'pids.max': 'max\n',
    })
    deepEqual(
      [files.machineHeadroom('/kubepods', 'memory'), files.workingSet('/')],
      [{ capacity: 1_000, used: 450 }, 940],
    )
    deepEqual(
      [files.limit('/', 'pids'), files.limit('/kubepods', 'pids'), files.headroom('/', 'pids')],
      [Infinity, undefined, undefined],
    )
  })
  it('and no more left than its host', () => {
    const files = groups(false, {
      'pids/a/pids.max': '6900\n',
      'pids/a/pids.current': '10\n',
      'pids/a/b/kubepods/pids.max': '5\n',
    })
    deepEqual(files.machineHeadroom('/a/b/kubepods', 'pids'), { capacity: 6_900, used: 245 })
  })
  it('version 1 counts what cannot be taken back', () => {
    const files = groups(false, {
      'memory/g/memory.limit_in_bytes': '1000\n',
      'memory/g/memory.usage_in_bytes': '990\n',
      'memory/g/memory.stat':
        'active_anon 1\ntotal_inactive_anon 200\ntotal_active_anon 100\ntotal_inactive_file 90\ntotal_active_file 500\ntotal_unevictable 5\n',
    })
    deepEqual([files.headroom('/g', 'memory'), files.workingSet('/g')], [{ capacity: 1_000, used: 305 }, 900])
  })
})
