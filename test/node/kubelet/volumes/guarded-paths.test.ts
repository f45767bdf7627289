// Looks at paths of the machine that end, also where a server is gone. Needs root.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, statfsSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  makeFile,
  makeFolders,
  realPathOf,
  roomAt,
  typeOfPath,
} from '../../../../node/kubelet/volumes/guarded-paths.ts'
import { removeFolder } from '../../../../node/kubelet/volumes/mount-table.ts'
import { mountSubPath } from '../../../../node/kubelet/volumes/sub-path.ts'
import { hungMount } from '../../../support/volumes/hung-mount.ts'

describe('kubelet / volumes / guarded paths', () => {
  let folder: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal paths-'))
  })
  afterEach(() => removeFolder(folder))

  it('say what is there, and where it really is', async () => {
    writeFileSync(join(folder, '-file'), '')
    symlinkSync('-file', join(folder, 'link'))
    deepEqual(
      await Promise.all(
        [folder, join(folder, 'link'), join(folder, 'none'), join(folder, 'link/below'), '/dev/null'].map((path) =>
          typeOfPath(path),
        ),
      ),
      ['folder', 'file', undefined, undefined, 'character device'],
    )
    deepEqual(await Promise.all([join(folder, 'link'), join(folder, 'none')].map(realPathOf)), [
      join(folder, '-file'),
      undefined,
    ])
  })
  it('make what is missing, and say why they cannot', async () => {
    await makeFolders(join(folder, 'a/b'))
    await makeFile(join(folder, 'a/b/c'))
    equal(await typeOfPath(join(folder, 'a/b/c')), 'file')
    await rejects(makeFile('/proc/none'), /^ShoalError: \/proc\/none: /)
  })
  it('measure the room', async () => {
    const { bsize, blocks, files } = statfsSync('/dev/shm')
    const room = await roomAt('/dev/shm')
    deepEqual([room?.bytes, room?.inodes], [bsize * blocks, files])
  })
  it('give up where nobody answers, all at the same time (FUSE)', async () => {
    const hung = join(folder, 'hung')
    mkdirSync(hung)
    const release = await hungMount(hung)
    const silent = /no response within 0.3 s/
    try {
      await Promise.all([
        // More than this process has threads for what may hang.
        ...Array.from({ length: 5 }, () => rejects(typeOfPath(hung, 300), silent)),
        rejects(roomAt(hung, 300), silent),
        rejects(
          mountSubPath(hung, 'part', join(folder, 'target'), { mount: 'v', container: 'main' }, 300),
          /no response within 0.3 s/,
        ),
      ])
    } finally {
      await release()
    }
  })
})
