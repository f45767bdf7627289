// The content of volumes on real folders, given to the Pod's group. Needs root.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { lstatSync, mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { giveToGroup } from '../../../../node/kubelet/volumes/group-ownership.ts'
import { hungMount } from '../../../support/hung-mount.ts'

describe('kubelet / volumes / group ownership', () => {
  let folder: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-group-'))
  })
  afterEach(() => rmSync(folder, { recursive: true, force: true }))

  it('gives everything inside to the group, and follows no link', async () => {
    const root = join(folder, 'data')
    mkdirSync(join(root, 'sub'), { recursive: true })
    writeFileSync(join(root, 'sub', 'file'), 'x', { mode: 0o600 })
    writeFileSync(join(folder, 'outside'), 'x', { mode: 0o600 })
    symlinkSync(join(folder, 'outside'), join(root, 'link'))
    await giveToGroup(root, 1234, false)
    const seen = (path: string): readonly [number, number] => [lstatSync(path).gid, lstatSync(path).mode & 0o7777]
    deepEqual([seen(join(root, 'sub', 'file')), seen(join(root, 'sub'))[0], seen(join(root, 'sub'))[1] & 0o2070, lstatSync(join(root, 'link')).gid], [[1234, 0o660], 1234, 0o2070, 1234])
    deepEqual([statSync(join(folder, 'outside')).gid === 1234, statSync(join(folder, 'outside')).mode & 0o777], [false, 0o600])
    writeFileSync(join(root, 'later'), 'x', { mode: 0o600 })
    const before = lstatSync(join(root, 'later')).mode
    await giveToGroup(root, 1234, true)
    equal(lstatSync(join(root, 'later')).mode, before)
  })

  it('says what is wrong, and gives up where nobody answers, while this process goes on (FUSE)', async () => {
    await rejects(giveToGroup(join(folder, 'none'), 1234, false), /none: ENOENT/)
    const release = await hungMount(folder)
    try {
      // More than this process has threads for files.
      const hanging = Array.from({ length: 5 }, () => rejects(giveToGroup(folder, 1234, false, 1_000), /nothing in it has answered for 1 s/))
      equal(typeof await readFile('/proc/uptime', 'utf8'), 'string')
      await Promise.all(hanging)
    } finally {
      await release()
    }
  })
})
