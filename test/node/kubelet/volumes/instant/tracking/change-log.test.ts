// The changes that are easy to miss between the scan and the freeze, on the real kernel.
import { deepEqual } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import {
  closeSync,
  mkdtempSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import koffi from 'koffi'
import { settleMs } from '../../../../../../node/kubelet/volumes/instant/limits.ts'
import { ChangeLog } from '../../../../../../node/kubelet/volumes/instant/tracking/change-log.ts'

const [readWrite, shared] = [3, 1]
const libc = koffi.load('libc.so.6')
const mmap = libc.func('void *mmap(void *, size_t, int, int, int, long)')
const munmap = libc.func('int munmap(void *, size_t)')
const memset = libc.func('void *memset(void *, int, size_t)')

function mapped(path: string): unknown {
  const descriptor = openSync(path, 'r+')
  const address: unknown = mmap(null, 1, readWrite, shared, descriptor, 0)
  closeSync(descriptor)
  return address
}

async function changesAfterScan(volume: string, act: () => void, maxWatches?: number): Promise<readonly string[]> {
  using log = new ChangeLog(volume, [], maxWatches)
  await log.start([])
  await log.scan()
  act()
  const paths = (await log.list([process.pid])).filter((path) => !path.endsWith('/'))
  return paths.map((path) => path.slice(volume.length + 1)).toSorted()
}

describe('kubelet / volumes / instant / tracking / change log', () => {
  const start = process.cwd()
  let home: string
  before(async () => {
    home = mkdtempSync(join(tmpdir(), 'shoal-changes-'))
    process.chdir(home)
    const script = `for v in mapped linked moved unwatched flooded; do
      for d in a b c; do mkdir -p $v/$d; echo > $v/$d/1; echo > $v/$d/2; done; done
      ln linked/a/1 linked/b/link; ln moved/a/1 'moved/b/a link'; ln moved/b/2 moved/c/link`
    execFileSync('sh', ['-ec', script])
    await pause(settleMs + 50)
  })
  after(() => {
    process.chdir(start)
    rmSync(home, { recursive: true })
  })

  it('has writes through mmap, also if the mapping is gone, but no file that is only open for writing', async () => {
    const [kept, closed, idle] = ['a/1', 'a/2', 'b/1'].map((path) => mapped(`mapped/${path}`))
    const changes = await changesAfterScan('mapped', () => {
      for (const address of [kept, closed]) memset(address, 1, 1)
      munmap(closed, 1)
      closeSync(openSync('mapped/b/2', 'r+'))
    })
    for (const address of [kept, idle]) munmap(address, 1)
    deepEqual(changes, ['a/1', 'a/2'])
  })

  it('has all names of a file', async () => {
    deepEqual(await changesAfterScan('linked', () => truncateSync('linked/a/1')), ['a/1', 'b/link'])
  })

  it('has all names of an unchanged file whose directory is renamed, but no other hard links', async () => {
    deepEqual(await changesAfterScan('moved', () => renameSync('moved/a', 'moved/d')), ['a', 'b/a link', 'd'])
  })

  it('scans where it has no watches left', async () => {
    const act = (): void => {
      writeFileSync('unwatched/a/1', 'x')
      rmSync('unwatched/b/1')
    }
    deepEqual(await changesAfterScan('unwatched', act, 1), ['a/1', 'b'])
  })

  it('scans if the kernel has dropped events', async () => {
    const act = (): void => {
      const files = ['1', '2'].map((name) => openSync(`flooded/a/${name}`, 'r+'))
      const queued = Number(readFileSync('/proc/sys/fs/inotify/max_queued_events', 'utf8'))
      for (let count = 0; count <= queued; count += files.length) for (const file of files) writeSync(file, 'x', 0)
      for (const file of files) closeSync(file)
      renameSync('flooded/b/1', 'flooded/b/3')
    }
    deepEqual(await changesAfterScan('flooded', act), ['a/1', 'a/2', 'b'])
  })
})
