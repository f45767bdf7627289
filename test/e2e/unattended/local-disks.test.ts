// Local volumes on a loop device: formatted once, shared by Pods, expanded. Needs the real root, but no cluster.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmdirSync, statfsSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { mountsIn } from '../../../node/kubelet/volumes/mount-table.ts'
import { CsiBench } from '../../support/csi/bench.ts'
import { growLoopDevice, loopDevice } from '../../support/csi/mounts.ts'

const mebibyte = 1024 * 1024

describe('e2e / unattended / local disks', () => {
  let bench: CsiBench
  let image: string
  let device: string
  beforeEach(async () => {
    bench = await CsiBench.start()
    image = join(bench.folder, 'disk')
    writeFileSync(image, '')
    truncateSync(image, 8 * mebibyte)
    device = await loopDevice(image)
  })
  afterEach(async () => {
    await bench.stop()
    execFileSync('losetup', ['-d', device])
  })
  const resizeDisk = async (mebibytes: number): Promise<void> => {
    truncateSync(image, mebibytes * mebibyte)
    await growLoopDevice(image)
  }
  const addDisk = (fsType?: string): void => bench.addVolume('v1', { csi: undefined, local: { path: device, fsType } })
  const folderOf = async (uid: string): Promise<string> => (await bench.look(bench.podOf(uid, 'v1'))).get('v1') ?? ''

  it('formats an empty disk once, mounts it for each Pod, and keeps its data', async () => {
    addDisk()
    const [a, b] = await Promise.all([folderOf('a'), folderOf('b')])
    writeFileSync(join(a, 'page'), 'kept')
    equal(readFileSync(join(b, 'page'), 'utf8'), 'kept')
    for (const uid of ['a', 'b']) await bench.volumes.tearDown(uid)
    deepEqual(await mountsIn(bench.folder), [])
    equal(readFileSync(join(await folderOf('c'), 'page'), 'utf8'), 'kept')
  })

  it('refuses a disk that the node uses, and later mounts the file system that it has', async () => {
    addDisk()
    const own = join(bench.folder, 'own')
    mkdirSync(own)
    execFileSync('mkfs.ext3', ['-q', device])
    execFileSync('mount', [device, own])
    writeFileSync(join(own, 'page'), 'kept')
    await rejects(folderOf('a'), /is in use on the node/)
    execFileSync('umount', [own])
    // This also removes the copies of the mount in namespaces that other tests have made meanwhile.
    rmdirSync(own)
    equal(readFileSync(join(await folderOf('a'), 'page'), 'utf8'), 'kept')
  })

  it('refuses an fsType that is no name', async () => {
    addDisk('../ext4')
    await rejects(folderOf('a'), /is not a file system/)
  })

  it('expands the file system when its claim waits for that', async () => {
    // To expand a mounted ext4 takes a capability that containers lack. XFS needs 300 MiB.
    await resizeDisk(300)
    addDisk('xfs')
    const folder = await folderOf('a')
    const before = statfsSync(folder).blocks
    await resizeDisk(400)
    bench.expand('v1', '400Mi')
    await folderOf('a')
    ok(statfsSync(folder).blocks > before, bench.events.join())
    equal(bench.claim('v1')?.status?.capacity?.['storage'], '400Mi')
  })
})
