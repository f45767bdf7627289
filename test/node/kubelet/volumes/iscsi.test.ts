// iSCSI volumes with stand-ins for open-iscsi and mount: what they are told, and what stays. Needs root. A real target
// is in test/machines.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { diskOf, iscsiKind } from '../../../../node/kubelet/volumes/iscsi.ts'
import { removeFolder } from '../../../../node/kubelet/volumes/mount-table.ts'
import type { VolumeContext, VolumeKind } from '../../../../node/kubelet/volumes/types.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'

const iscsi = { iqn: 'iqn.a', lun: 1, targetPortal: 'nas' }
const context = { signal: new AbortController().signal } as VolumeContext

describe('kubelet / volumes / iscsi', () => {
  const programs = process.env['PATH']
  let folder: string
  let kind: VolumeKind
  let api: FakeApi
  const makeKind = (): VolumeKind =>
    iscsiKind(
      {
        transport: api,
        podDirectory: (uid: string) => join(folder, 'pods', uid),
        folders: { podsDirectory: join(folder, 'pods') },
      } as never,
      join(folder, 'sys'),
    )
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-iscsi-'))
    api = new FakeApi()
    kind = makeKind()
    mkdirSync(join(folder, 'bin'))
    const program = (name: string, script: string): void =>
      writeFileSync(join(folder, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    // A login brings a session with a disk, and a logout takes it away.
    program(
      'iscsiadm',
      `echo "$@" >> ${folder}/said; case "$*" in *--login) mkdir -p ${folder}/sys/session1/device/target1:0:0/1:0:0:1/block/sdx; echo iqn.a > ${folder}/sys/session1/targetname;; *--logout) rm -r ${folder}/sys/session1;; esac`,
    )
    program('dd', 'exit 0')
    program('fsck', 'exit 0')
    program('blkid', 'echo TYPE=ext4')
    program('mount', 'for folder; do :; done; exec /bin/mount -t tmpfs tmpfs "$folder"')
    process.env['PATH'] = `${join(folder, 'bin')}:${programs}`
  })
  afterEach(async () => {
    process.env['PATH'] = programs
    await removeFolder(folder)
  })
  const said = (): readonly string[] => {
    const lines = readFileSync(join(folder, 'said'), 'utf8')
      .trim()
      .split('\n')
      .map((line) => line.replace('-m node -p nas:3260 -T iqn.a -I default ', ''))
    rmSync(join(folder, 'said'))
    return lines
  }
  const setUp = (uid: string, more = {}) =>
    kind.setUp({ pod: makePod({}, { uid }), volume: { name: 'v', iscsi: { ...iscsi, ...more } } }, context)

  it('names portals with their ports, each once', () => {
    deepEqual(diskOf({ ...iscsi, portals: ['nas:3260', '192.0.2.1:3261', '2001:db8::1', '[2001:db8::2]'] }).portals, [
      'nas:3260',
      '192.0.2.1:3261',
      '[2001:db8::1]:3260',
      '[2001:db8::2]:3260',
    ])
  })
  it('logs in for the first Pod, and out after the last, also in a later daemon', async () => {
    equal(await setUp('one'), join(folder, 'pods/one/volumes/kubernetes.io~iscsi/v'))
    const logIn = ['-o new', '-o update -n node.startup -v manual', '--login', '--rescan']
    deepEqual(said(), logIn)
    await setUp('two')
    deepEqual(said(), logIn)
    kind = makeKind()
    await kind.tearDown('one')
    equal(existsSync(join(folder, 'said')), false)
    await kind.tearDown('two')
    deepEqual(said(), ['--logout', '-o delete'])
    await kind.tearDown('two')
    equal(existsSync(join(folder, 'said')), false)
  })
  it('leaves a session that the machine had before', async () => {
    mkdirSync(join(folder, 'sys/session1'), { recursive: true })
    writeFileSync(join(folder, 'sys/session1/targetname'), 'iqn.a\n')
    await setUp('one')
    said()
    await kind.tearDown('one')
    equal(existsSync(join(folder, 'said')), false)
  })
  it('hands no program a name that would be an option, a path or a second setting', async () => {
    for (const more of [
      { targetPortal: '-d8' },
      { portals: ['nas,1'] },
      { iscsiInterface: '../../x' },
      { iqn: 'iqn.2000-01.a:../../b' },
      { iqn: 'iqn\niqn.2000-01.a:b' },
    ]) {
      await rejects(setUp('one', more), /is not a valid target, portal or interface name/)
    }
    for (const fsType of ['/../../tmp/x', 'ext4,nfs', 'fuse.sh', '-v'])
      await rejects(setUp('one', { fsType }), /is not a file system type/)
    equal(existsSync(join(folder, 'pods/one')), false)
    api.put('/api/v1/namespaces/default/secrets', {
      metadata: { name: 'chap' },
      data: { 'node.session.auth.username': btoa('me\nnode.startup = automatic') },
    })
    await rejects(
      setUp('one', { chapAuthSession: true, secretRef: { name: 'chap' } }),
      /node.session.auth.username in the secret "chap" must be one line/,
    )
    equal(existsSync(join(folder, 'said')), false)
  })
  it('proves who it is by the Secret', async () => {
    const chap = { chapAuthSession: true, secretRef: { name: 'chap' } }
    await rejects(setUp('one', chap), /secret "chap" not found/)
    api.put('/api/v1/namespaces/default/secrets', {
      metadata: { name: 'chap' },
      data: { 'node.session.auth.username': btoa('me\n'), other: '' },
    } as never)
    await setUp('one', chap)
    deepEqual(said().slice(2, 4), [
      '-o update -n node.session.auth.authmethod -v CHAP',
      '-o update -n node.session.auth.username -v me',
    ])
  })
  it('says which package is missing', async () => {
    process.env['PATH'] = join(folder, 'none')
    await rejects(setUp('one'), /apt install open-iscsi/)
  })
})
