// The content of volumes on real folders, given to the Pod's group. Needs root.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { execFileSync } from 'node:child_process'
import { existsSync, lstatSync, mkdirSync, mkdtempSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { giveToGroup, GroupOwnership } from '../../../../node/kubelet/volumes/group-ownership.ts'
import { removeFolder } from '../../../../node/kubelet/volumes/mount-table.ts'
import { hungMount } from '../../../support/volumes/hung-mount.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / volumes / group ownership', () => {
  let folder: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-group-'))
  })
  afterEach(() => removeFolder(folder))

  it('gives everything inside to the group, and follows no link', async () => {
    const root = join(folder, 'data')
    mkdirSync(join(root, 'sub'), { recursive: true })
    writeFileSync(join(root, 'sub', 'file'), 'x', { mode: 0o600 })
    writeFileSync(join(folder, 'outside'), 'x', { mode: 0o600 })
    symlinkSync(join(folder, 'outside'), join(root, 'link'))
    await giveToGroup(root, 1234, false)
    const seen = (path: string): readonly [number, number] => [lstatSync(path).gid, lstatSync(path).mode & 0o7777]
    deepEqual(
      [
        seen(join(root, 'sub', 'file')),
        seen(join(root, 'sub'))[0],
        seen(join(root, 'sub'))[1] & 0o2070,
        lstatSync(join(root, 'link')).gid,
      ],
      [[1234, 0o660], 1234, 0o2070, 1234],
    )
    deepEqual(
      [statSync(join(folder, 'outside')).gid === 1234, statSync(join(folder, 'outside')).mode & 0o777],
      [false, 0o600],
    )
    writeFileSync(join(root, 'later'), 'x', { mode: 0o600 })
    const before = lstatSync(join(root, 'later')).mode
    await giveToGroup(root, 1234, true)
    equal(lstatSync(join(root, 'later')).mode, before)
  })

  it('gives files whose names are not UTF-8, and those with paths longer than the kernel takes', async () => {
    const long = 'x'.repeat(250)
    const script = `mkdir "$(printf 'caf\\351')"; touch "$(printf 'caf\\351/th\\351')"; for i in $(seq 20); do mkdir ${long}; cd -P ${long}; done; touch deep`
    execFileSync('bash', ['-ec', script], { cwd: folder })
    equal(await giveToGroup(folder, 1234, false), undefined)
    equal(execFileSync('find', [folder, '!', '-gid', '1234'], { encoding: 'utf8' }), '')
    await removeFolder(folder)
    equal(existsSync(folder), false)
  })

  it('passes over what cannot be given, tells the Pod, and lets it start', async () => {
    for (const name of ['fixed', 'free']) writeFileSync(join(folder, name), '')
    execFileSync('mount', ['--bind', '-o', 'ro', join(folder, 'fixed'), join(folder, 'fixed')])
    const told: string[] = []
    const ownership = new GroupOwnership({
      event: (_about, _type, reason, message) => void told.push(`${reason}: ${message}`),
    })
    await ownership.give(makePod({ securityContext: { fsGroup: 2000 } }), 'v', folder)
    deepEqual([statSync(join(folder, 'free')).gid, statSync(folder).gid], [2000, 2000])
    deepEqual(told, [
      'FailedFsGroup: the Pod starts, but not all files of its volume "v" could be given to the group 2000: "./fixed": EROFS',
    ])
  })

  it('says what is wrong, and gives up where nobody answers, while this process goes on (FUSE)', async () => {
    await rejects(giveToGroup(join(folder, 'none'), 1234, false), /none: ENOENT/)
    const release = await hungMount(folder)
    try {
      // More than this process has threads for files.
      const hanging = Array.from({ length: 5 }, () =>
        rejects(giveToGroup(folder, 1234, false, 1_000), /no response for 1 s/),
      )
      equal(typeof (await readFile('/proc/uptime', 'utf8')), 'string')
      await Promise.all(hanging)
    } finally {
      await release()
    }
  })
})
