// NFS volumes with a stand-in for `mount`, and with a mount whose server is gone. Needs root. A real server is in
// test/machines.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Volume } from '../../../../node/objects/generated/core-v1.ts'
import { mountOptionsOf } from '../../../../node/kubelet/volumes/mounting.ts'
import { isMountPoint, removeFolder } from '../../../../node/kubelet/volumes/mount-table.ts'
import { nfsAddress, nfsKind, nfsOptions } from '../../../../node/kubelet/volumes/nfs.ts'
import type { VolumeContext, VolumeKind } from '../../../../node/kubelet/volumes/types.ts'
import { hungMount } from '../../../support/volumes/hung-mount.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'
import { makeVolume } from '../../../support/volumes/volume-fixtures.ts'

const nfs = { server: 'nas', path: '/data' }
const context = (signal = new AbortController().signal): VolumeContext => ({
  podAddresses: [],
  hostAddresses: [],
  allocatable: {},
  signal,
  objects: { configMap: () => undefined, secret: () => undefined, claim: () => undefined, volume: () => undefined },
})

describe('kubelet / volumes / nfs', () => {
  const programs = process.env['PATH']
  let folder: string
  let kind: VolumeKind
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-nfs-'))
    kind = nfsKind({ podDirectory: (uid: string) => join(folder, uid) } as never)
  })
  afterEach(async () => {
    process.env['PATH'] = programs
    await removeFolder(folder)
  })
  const place = (): string => join(folder, 'uid-1/volumes/kubernetes.io~nfs/v')
  const mountDoes = (script: string): void => {
    mkdirSync(join(folder, 'bin'))
    writeFileSync(join(folder, 'bin/mount'), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    process.env['PATH'] = `${join(folder, 'bin')}:${programs}`
  }
  const volume: Volume = { name: 'v', nfs }

  it('writes addresses as mount wants them, of both families', () => {
    deepEqual(
      ['nas', '192.0.2.1', '2001:db8::1', '[2001:db8::1]'].map((server) => nfsAddress({ ...nfs, server })),
      ['nas:/data', '192.0.2.1:/data', '[2001:db8::1]:/data', '[2001:db8::1]:/data'],
    )
  })
  it('takes the options of the persistent volume, and makes it read-only if the Pod, the claim or the volume says so', () => {
    const claimed = (readOnly: boolean): Volume => ({ name: 'v', persistentVolumeClaim: { claimName: 'c', readOnly } })
    const persistent = makeVolume('pv', { nfs, mountOptions: ['nfsvers=4.1', 'hard'] })
    const pod = makePod()
    deepEqual(nfsOptions({ pod, volume }), ['retry=0'])
    deepEqual(nfsOptions({ pod, volume: { name: 'v', nfs: { ...nfs, readOnly: true } } }), ['retry=0', 'ro'])
    deepEqual(nfsOptions({ pod, volume: claimed(false), persistent }), ['retry=0', 'nfsvers=4.1', 'hard'])
    deepEqual(
      nfsOptions({ pod, volume: claimed(true), persistent: makeVolume('pv', { nfs, mountOptions: ['retry=1'] }) }),
      ['retry=1', 'ro'],
    )
    deepEqual(
      mountOptionsOf(
        makeVolume(
          'pv',
          { nfs, mountOptions: ['hard'] },
          { annotations: { 'volume.beta.kubernetes.io/mount-options': 'soft,ro' } },
        ),
      ),
      ['soft', 'ro'],
    )
  })
  it('mounts once for each Pod, and takes down what it finds mounted', async () => {
    mountDoes(`echo "$@" >> ${join(folder, 'said')}; for folder; do :; done; exec /bin/mount -t tmpfs tmpfs "$folder"`)
    const pod = makePod({ volumes: [volume] })
    for (let i = 0; i < 2; i++) equal(await kind.setUp({ pod, volume }, context()), place())
    equal(readFileSync(join(folder, 'said'), 'utf8'), `-t nfs -o retry=0 -- nas:/data ${place()}\n`)
    // Of another daemon, which knows nothing of what this one did.
    await nfsKind({ podDirectory: (uid: string) => join(folder, uid) } as never).tearDown('uid-1')
    equal(await isMountPoint(place()), false)
  })
  it('never hands mount a server that it would read as something else', async () => {
    mountDoes(`touch ${join(folder, 'said')}`)
    for (const server of ['-ofoo', '--bind', 'LABEL=root', '/etc', 'nas,addr=192.0.2.1', 'nas\n']) {
      await rejects(
        kind.setUp({ pod: makePod(), volume: { name: 'v', nfs: { server, path: '/x' } } }, context()),
        /the NFS server ".*" is neither a host name nor an address/,
      )
    }
    equal(existsSync(join(folder, 'said')), false)
  })
  it('says why it cannot, and which package is missing', async () => {
    mountDoes('echo "mount.nfs: Connection refused" >&2; exit 32')
    const failed = await Promise.resolve(kind.setUp({ pod: makePod(), volume }, context())).then(() => '', String)
    match(
      failed,
      /MountVolume.SetUp failed for volume "v" : cannot mount nas:\/data: (mount.nfs: Connection refused|this node has no mount.nfs: install it there \(apt install nfs-common\))$/,
    )
  })
  it('ends an attempt that hangs when its Pod is deleted', async () => {
    mountDoes('sleep 60')
    const ending = new AbortController()
    setTimeout(() => ending.abort(), 50)
    await rejects(kind.setUp({ pod: makePod(), volume }, context(ending.signal)), /cannot mount nas/)
  })
  it('neither refresh nor end of a volume touches the mount of a server that is gone (FUSE)', async () => {
    mkdirSync(place(), { recursive: true })
    const release = await hungMount(place())
    try {
      equal(await kind.setUp({ pod: makePod(), volume }, context()), place())
      await kind.tearDown('uid-1')
      equal(await isMountPoint(place()), false)
    } finally {
      await release()
    }
  })
})
