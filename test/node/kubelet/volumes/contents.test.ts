// Archives of volumes, out and in again, on real folders. Needs root, for owners.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { VolumeContents } from '../../../../node/kubelet/volumes/contents.ts'
import { InstantBench } from '../../../support/instant/bench.ts'

describe('kubelet / volumes / contents', () => {
  let root: string
  let folder: string
  let bench: InstantBench
  let contents: VolumeContents
  let used: string
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'shoal-contents-'))
    bench = new InstantBench(root)
    folder = bench.volumesDirectory
    used = ''
    contents = new VolumeContents({
      clock: { wallMs: () => 5 },
      isUsed: (path) => path === used,
      instants: bench.instants,
      volumesDirectory: folder,
    })
    mkdirSync(join(folder, 'pvc-1'), { mode: 0o777 })
    writeFileSync(join(folder, 'pvc-1/data'), 'good', { mode: 0o640 })
    chownSync(join(folder, 'pvc-1/data'), 999, 998)
    chownSync(join(folder, 'pvc-1'), 0, 998)
  })
  afterEach(() => rmSync(root, { recursive: true }))
  const saved = async (): Promise<Buffer> => Buffer.concat(await (await contents.archive('pvc-1')).toArray())

  it('come back as they were, with owners and modes, in place of all that is there', async () => {
    const archive = await saved()
    writeFileSync(join(folder, 'pvc-1/data'), 'bad')
    writeFileSync(join(folder, 'pvc-1/later'), '')
    await contents.replace('pvc-1', Readable.from([archive]))
    const { uid, gid, mode } = statSync(join(folder, 'pvc-1/data'))
    deepEqual(
      [readFileSync(join(folder, 'pvc-1/data'), 'utf8'), uid, gid, mode & 0o7777, statSync(join(folder, 'pvc-1')).gid],
      ['good', 999, 998, 0o640, 998],
    )
    deepEqual(
      [readdirSync(join(folder, 'pvc-1')), readdirSync(folder)],
      [['data'], ['.instants', '.replaced', 'pvc-1']],
    )
  })
  it('stay as they are when an archive is cut off, or none at all', async () => {
    const archive = await saved()
    for (const part of [archive.subarray(0, archive.length / 2), Buffer.from('no archive')]) {
      await rejects(contents.replace('pvc-1', Readable.from([part])), /the volume was not changed: tar/)
    }
    deepEqual([readFileSync(join(folder, 'pvc-1/data'), 'utf8'), readdirSync(folder)], ['good', ['.instants', 'pvc-1']])
  })
  it('stay as they are when the sender of a plain archive fails, even between two entries', async () => {
    writeFileSync(join(root, 'zeros'), Buffer.alloc(1024))
    const whole = execFileSync('tar', ['-C', root, '-c', 'zeros'])
    const restore = (tar: Buffer): Promise<void> => contents.replace('pvc-1', Readable.from([gzipSync(tar)]))
    for (const size of [0, 100, 512, 1024, 1536, 1600])
      await rejects(restore(whole.subarray(0, size)), /was not changed/)
    await rejects(restore(execFileSync('tar', ['-c', '-T', '/dev/null'])), /the archive has no entries/)
    deepEqual(readdirSync(join(folder, 'pvc-1')), ['data'])
    await restore(whole)
    deepEqual(readdirSync(join(folder, 'pvc-1')), ['zeros'])
  })
  it('can be reverted after several restores, and the revert too', async () => {
    const file = join(folder, 'pvc-1/data')
    const archive = await saved()
    for (const text of ['first', 'second']) {
      writeFileSync(file, text)
      await contents.replace('pvc-1', Readable.from([archive]))
    }
    for (const steps of [0, 3]) await rejects(contents.revert('pvc-1', steps), /no such earlier version \(2 kept/)
    await rejects(contents.revert('pvc-2', 1), /0 kept/)
    deepEqual([await contents.revert('pvc-1', 2), readFileSync(file, 'utf8')], [5, 'first'])
    await contents.revert('pvc-1', 1)
    equal(readFileSync(file, 'utf8'), 'good')
  })
  it('stay as they are while a Pod has them', async () => {
    used = join(folder, 'pvc-1')
    await rejects(contents.replace('pvc-1', Readable.from([])), /a Pod uses the volume pvc-1/)
  })
  it('are only those of volumes', async () => {
    await rejects(contents.archive('pvc-2'), /there is no volume pvc-2 on this node/)
    for (const name of ['../etc', '.new-pvc-1', '']) await rejects(contents.archive(name), /is not a valid volume name/)
  })
  it('are whole after a daemon was killed at any step', async () => {
    // Unpacked, and the old one moved away.
    mkdirSync(join(folder, '.old-pvc-2'))
    mkdirSync(join(folder, '.new-pvc-2'))
    // The new one in its place.
    mkdirSync(join(folder, '.old-pvc-1'))
    mkdirSync(join(folder, '.copy-pvc-1-5'))
    await contents.tidy()
    deepEqual(readdirSync(folder), ['.replaced', 'pvc-1', 'pvc-2'])
    deepEqual(readdirSync(join(folder, '.replaced')), ['pvc-1@5'])
    equal(existsSync(join(folder, 'pvc-1/data')), true)
  })
})
