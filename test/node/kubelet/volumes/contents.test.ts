// Archives of volumes, out and in again, on real folders. Needs root, for owners.
import { deepEqual, equal, rejects } from 'node:assert/strict'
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
    deepEqual([readdirSync(join(folder, 'pvc-1')), readdirSync(folder)], [['data'], ['.instants', 'pvc-1']])
  })
  it('stay as they are when an archive is cut off, or none at all', async () => {
    const archive = await saved()
    for (const part of [archive.subarray(0, archive.length / 2), Buffer.from('no archive')]) {
      await rejects(contents.replace('pvc-1', Readable.from([part])), /the volume is as it was: tar/)
    }
    deepEqual([readFileSync(join(folder, 'pvc-1/data'), 'utf8'), readdirSync(folder)], ['good', ['.instants', 'pvc-1']])
  })
  it('stay as they are while a Pod has them', async () => {
    used = join(folder, 'pvc-1')
    await rejects(contents.replace('pvc-1', Readable.from([])), /a Pod uses the volume pvc-1/)
  })
  it('are only those of volumes', async () => {
    await rejects(contents.archive('pvc-2'), /there is no volume pvc-2 on this machine/)
    for (const name of ['../etc', '.new-pvc-1', ''])
      await rejects(contents.archive(name), /is not the name of a volume/)
  })
  it('are whole after a daemon was killed at any step', async () => {
    // Unpacked, and the old one moved away.
    mkdirSync(join(folder, '.old-pvc-2'))
    mkdirSync(join(folder, '.new-pvc-2'))
    // The new one in its place.
    mkdirSync(join(folder, '.old-pvc-1'))
    mkdirSync(join(folder, '.copy-pvc-1-5'))
    await contents.tidy()
    deepEqual(readdirSync(folder), ['pvc-1', 'pvc-2'])
    equal(existsSync(join(folder, 'pvc-1/data')), true)
  })
})
