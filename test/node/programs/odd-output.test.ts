// Where the output of a program decides whether something is destroyed, trusted or taken for missing, a program that
// prints nothing or nonsense causes an error. wg has a test of its own, with a real device: e2e/root/odd-wg.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { machineFolders } from '../../../node/cli/machines/containerd-config.ts'
import { hasLiveContainers } from '../../../node/containerd/containers.ts'
import { memoryFiles } from '../../../node/copies/repository/memory-files.ts'
import { Restic } from '../../../node/copies/restic/restic.ts'
import { measureClaims } from '../../../node/kubelet/eviction/disk-use.ts'
import { ensureFileSystem } from '../../../node/kubelet/volumes/disk-format.ts'
import { realPathOf, roomAt, typeOfPath, whyNotPlainFiles } from '../../../node/kubelet/volumes/guarded-paths.ts'
import { lacksSubvolume } from '../../../node/kubelet/volumes/instant/subvolumes.ts'
import { linkDetails, listed } from '../../../node/network/iproute.ts'

const { signal } = new AbortController()
const snapshot = '0123456789ab'

describe('programs / empty or odd output', () => {
  const path = process.env['PATH']
  let folder: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-odd-'))
    process.env['PATH'] = `${folder}:${path}`
  })
  afterEach(() => {
    process.env['PATH'] = path
    rmSync(folder, { recursive: true })
  })

  const install = (name: string, script: string): void =>
    writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  const restic = (): Restic =>
    new Restic({ files: memoryFiles(), repository: 'r', password: 'p', cacheDirectory: join(folder, 'cache'), signal })

  for (const [kind, script] of Object.entries({ nothing: ':', nonsense: String.raw`printf 'what\t1\n'` })) {
    describe(kind, () => {
      it('of stat and readlink is no type, no full disk and no path', async () => {
        for (const name of ['stat', 'readlink']) install(name, script)
        for (const ask of [typeOfPath, roomAt, realPathOf]) await rejects(ask(folder), /no usable answer/)
      })

      it('of find does not clear a folder of sockets', async () => {
        equal(await whyNotPlainFiles(folder), undefined)
        install('find', script)
        match((await whyNotPlainFiles(folder)) ?? '', /socket/)
      })

      it('of a failing find does not pass a snapshot as complete', async () => {
        install('find', `${script}; exit 1`)
        await rejects(lacksSubvolume(folder), /cannot be searched/)
      })

      it('of blkid formats no disk', async () => {
        install('mkfs.ext4', `: > ${folder}/formatted`)
        const disk = { device: join(folder, 'mkfs.ext4'), type: 'ext4', isReadOnly: false, isShared: false }
        // The second finds no file system, but something else.
        for (const before of ['', 'case "$*" in *filesystem*) exit 2 ;; esac']) {
          install('blkid', `${before}\n${script}`)
          await rejects(ensureFileSystem('data', disk, signal), { code: 'SHOAL_VOLUME_FAILED' })
        }
        equal(existsSync(join(folder, 'formatted')), false)
      })

      it('of du gives no claim a size to be evicted for', async () => {
        install('du', script.replace('1', folder))
        const claim = { path: folder, claim: 'c', podUid: 'u' }
        deepEqual(await measureClaims([claim], { unit: 'bytes' }), [])
      })

      it('of ip does not mean that a device is wrong or missing', async () => {
        install('ip', script)
        await rejects(linkDetails('shoal.vx'), /does not name the device/)
        await rejects(listed('ip', 'link', 'show'), /not a JSON list/)
      })

      it('of runc does not mean that no container runs', async () => {
        install('runc', script)
        mkdirSync(join(folder, 'k8s.io'))
        await rejects(hasLiveContainers({ ...machineFolders, runcState: folder }))
      })

      it('of restic is neither an empty repository nor a damaged one', async () => {
        install('restic', script)
        const failed = { code: 'SHOAL_RESTIC_FAILED' }
        await rejects(restic().snapshots(), failed)
        await rejects(restic().format(), failed)
        await rejects(restic().folderName(snapshot), failed)
        await rejects(restic().read(snapshot), failed)
        await rejects(restic().sizeOf(snapshot), failed)
        await rejects(restic().save(folder, { parent: undefined }), failed)
        install('restic', `${script}; exit 1`)
        await rejects(restic().check(), failed)
      })
    })
  }

  it('a restic that does not know an option says nothing about the repository', async () => {
    install('restic', 'echo "unknown flag: --quiet" >&2; exit 1')
    await rejects(restic().check(), { code: 'SHOAL_RESTIC_FAILED' })
  })
})
