// What control groups have used, by the files of the kernel in both versions.
import { deepEqual } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { readCgroupsBelow } from '../../../node/platform/cgroup-use.ts'

describe('platform / cgroup use', () => {
  const root = mkdtempSync(join(tmpdir(), 'shoal-cgroups-'))
  after(() => rmSync(root, { recursive: true }))
  const write = (files: { readonly [path: string]: string }): void => {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true })
      writeFileSync(join(root, path), text)
    }
  }
  const used = {
    cpuNanos: 5_000_000,
    periods: 10,
    throttledPeriods: 2,
    throttledNanos: 7_000,
    memoryBytes: 1000,
    workingSetBytes: 900,
    rssBytes: 600,
    cacheBytes: 300,
    swapBytes: 50,
    disks: [{ device: '8:0', reads: 1, writes: 2, readBytes: 4096, writtenBytes: 8192 }],
  }

  it('reads the one hierarchy of version 2', async () => {
    write({
      'v2/pod1/abc/cpu.stat': 'usage_usec 5000\nuser_usec 3000\nnr_periods 10\nnr_throttled 2\nthrottled_usec 7\n',
      'v2/pod1/abc/memory.current': '1000\n',
      'v2/pod1/abc/memory.swap.current': '50\n',
      'v2/pod1/abc/memory.stat': 'anon 600\nfile 300\ninactive_file 100\n',
      'v2/pod1/abc/io.stat': '8:0 rbytes=4096 wbytes=8192 rios=1 wios=2 dbytes=0 dios=0\n',
      'v2/pod1/abc/cgroup.procs': '41\n42\n',
    })
    deepEqual(
      await readCgroupsBelow('/pod1', true, join(root, 'v2')),
      new Map([['abc', { ...used, path: '/pod1/abc', process: 41 }]]),
    )
  })
  it('reads the trees of version 1', async () => {
    write({
      'v1/cpuacct/pod1/abc/cpuacct.usage': '5000000\n',
      'v1/cpu/pod1/abc/cpu.stat': 'nr_periods 10\nnr_throttled 2\nthrottled_time 7000\n',
      'v1/memory/pod1/abc/memory.usage_in_bytes': '1000\n',
      'v1/memory/pod1/abc/memory.stat':
        'rss 1\ntotal_rss 600\ntotal_cache 300\ntotal_swap 50\ntotal_inactive_file 100\n',
      'v1/memory/pod1/abc/cgroup.procs': '41\n',
      'v1/blkio/pod1/abc/blkio.throttle.io_service_bytes_recursive':
        '8:0 Read 4096\n8:0 Write 8192\n8:0 Total 12288\nTotal 12288\n',
      'v1/blkio/pod1/abc/blkio.throttle.io_serviced_recursive': '8:0 Read 1\n8:0 Write 2\n8:0 Total 3\nTotal 3\n',
    })
    deepEqual(
      await readCgroupsBelow('/pod1', false, join(root, 'v1')),
      new Map([['abc', { ...used, path: '/pod1/abc', process: 41 }]]),
    )
  })
  it('finds nothing where there is no group, and zeros where the kernel counts nothing', async () => {
    deepEqual(await readCgroupsBelow('/pod2', true, join(root, 'v2')), new Map())
    write({ 'v2/pod3/abc/cgroup.procs': '' })
    const none = {
      cpuNanos: 0,
      periods: 0,
      throttledPeriods: 0,
      throttledNanos: 0,
      memoryBytes: 0,
      workingSetBytes: 0,
      rssBytes: 0,
      cacheBytes: 0,
      swapBytes: 0,
      disks: [],
    }
    deepEqual(
      await readCgroupsBelow('/pod3', true, join(root, 'v2')),
      new Map([['abc', { ...none, path: '/pod3/abc', process: undefined }]]),
    )
  })
})
