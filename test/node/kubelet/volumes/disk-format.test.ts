// Disks before they are mounted, here in files: empty ones are formatted, and nothing else ever is.
import { equal, match, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ensureFileSystem } from '../../../../node/kubelet/volumes/disk-format.ts'

describe('kubelet / volumes / disk format', () => {
  let folder: string
  let disk: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-disk-'))
    disk = join(folder, 'disk')
    writeFileSync(disk, '')
    truncateSync(disk, 16 * 1024 ** 2)
  })
  afterEach(() => rmSync(folder, { recursive: true }))
  const ensure = (type = 'ext4', isReadOnly = false): Promise<void> =>
    ensureFileSystem('v', { device: disk, type, isReadOnly, isShared: true }, new AbortController().signal)
  const typeNow = (): string =>
    execFileSync('blkid', ['-p', '-s', 'TYPE', '-o', 'value', disk], { encoding: 'utf8' }).trim()

  it('formats an empty one once, so that no second machine can mount it', async () => {
    await ensure()
    equal(typeNow(), 'ext4')
    const describe = (): string => execFileSync('dumpe2fs', ['-h', disk], { encoding: 'utf8', stdio: 'pipe' })
    match(describe(), /Filesystem features:.* mmp/)
    const uuid = /UUID:.*/.exec(describe())?.[0]
    await ensure()
    equal(/UUID:.*/.exec(describe())?.[0], uuid)
  })
  it('formats nothing that has something on it, or cannot be read', async () => {
    execFileSync('mke2fs', ['-q', '-t', 'ext3', disk])
    await rejects(ensure(), /it contains ext3, but the volume requests ext4; only empty devices are formatted/)
    equal(typeNow(), 'ext3')
    const table = Buffer.alloc(512)
    table.writeUInt8(0x83, 450)
    table.writeUInt32LE(2048, 454)
    table.writeUInt32LE(8192, 458)
    table.writeUInt16LE(0xaa55, 510)
    writeFileSync(disk, Buffer.concat([table, Buffer.alloc(1024 ** 2)]))
    await rejects(ensure(), /only empty devices are formatted/)
    rmSync(disk)
    await rejects(ensure(), /cannot be read/)
  })
  it('formats nothing that has a signature other than a file system', async () => {
    execFileSync('mkswap', [disk], { stdio: 'pipe' })
    await rejects(ensure(), /not empty/)
    equal(typeNow(), 'swap')
  })
  it('formats nothing for those who may only read', () =>
    rejects(ensure('ext4', true), /it is empty, and the volume is read-only/))
})
