// Instants of volumes on the file system of the temporary folder, with Pods that signals freeze. Needs root, for owners
// and mounts. test/e2e/unattended/instant-disks.long.test.ts has the other file systems, control groups, and random
// changes.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runtimeError } from '../../../../../node/kubelet/errors.ts'
import { failureCode } from '../../../../../node/platform/failures.ts'
import type { InstantWish } from '../../../../../node/kubelet/volumes/instant/types.ts'
import { removeFolder } from '../../../../../node/kubelet/volumes/mount-table.ts'
import type { Node } from '../../../../../node/objects/generated/core-v1.ts'
import { folderReportAnnotation, folderReportText } from '../../../../../node/objects/volumes/deleted.ts'
import { eventually } from '../../../../support/eventually.ts'
import { settle } from '../../../../support/api/fake-api.ts'
import { InstantBench } from '../../../../support/instant/bench.ts'
import { agreedCount, writer } from '../../../../support/instant/counters.ts'
import { digestOf } from '../../../../support/instant/differences.ts'

const idle = ['sh', '-c', 'echo; exec sleep 1000']
const namesIn = (folder: string): readonly string[] => readdirSync(folder)

describe('kubelet / volumes / instant / instants', () => {
  const programs = process.env['PATH']
  let folder: string
  let volume: string
  let bench: InstantBench
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-instants-'))
    bench = new InstantBench(folder)
    volume = join(bench.volumesDirectory, 'v')
    mkdirSync(volume)
  })
  afterEach(async () => {
    process.env['PATH'] = programs
    await bench.stop()
    await removeFolder(folder)
  })
  const seen = <T>(look: (instant: string) => T, wish: InstantWish = { isRepeated: true }): Promise<T> =>
    bench.instants.use('v', wish, (instant) => Promise.resolve(look(instant.folder)))
  function kept(): readonly string[] {
    const root = join(bench.volumesDirectory, '.instants')
    try {
      return readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((path) => path.includes('/'))
    } catch (error) {
      // A sweep has removed a folder during the listing.
      if (failureCode(error) === 'ENOENT' && existsSync(root)) return kept()
      throw error
    }
  }

  it('are of one instant while a Pod writes, also one that a new daemon knows only by its claim', async () => {
    await bench.run('writer', 'v', writer)
    const first = await seen(agreedCount)
    bench.restart()
    bench.api.put('/api/v1/namespaces/default/persistentvolumeclaims', {
      metadata: { name: 'v', namespace: 'default' },
      spec: { volumeName: 'v' },
    })
    ok((await seen(agreedCount)) > first, 'the writer goes on')
  })

  it('hold files of all kinds and names, and leave alone those that are the same', async () => {
    const script = `echo 1 > same; echo 1 > "$(printf 'caf\\351')"; echo 1 > ./--delete; echo 1 > '#new
line'; mkdir -m 2750 sub; echo 1 > sub/owned; chown 7:8 sub/owned; chmod 4711 sub/owned; ln sub/owned linked; ln -s /etc link; mkfifo pipe; truncate -s 8M holes`
    execFileSync('sh', ['-ec', script], { cwd: volume })
    const identity = (instant: string): readonly number[] => [
      statSync(join(instant, 'same')).ino,
      statSync(join(instant, 'same')).ctimeMs,
      statSync(join(instant, 'holes')).blocks,
    ]
    const [digest, before] = await seen((instant) => [digestOf(instant), identity(instant)] as const)
    deepEqual([digest, before[2]], [digestOf(volume), 0])
    execFileSync('sh', ['-ec', 'rm link pipe linked; mkdir link; echo 2 > link/passwd; mv sub pipe; ln -s pipe sub'], {
      cwd: volume,
    })
    deepEqual(await seen((instant) => [digestOf(instant), identity(instant)]), [digestOf(volume), before])
  })

  it('keep a staging folder only for who repeats them, until that is forgotten or the volume is gone', async () => {
    await seen(namesIn, {})
    deepEqual(kept(), [])
    await seen(namesIn)
    bench.restart()
    mkdirSync(join(bench.volumesDirectory, '.instants/folders/left-by-a-killed-daemon'))
    bench.instants.sweep()
    await eventually('only the one that is kept', () => kept().toSorted().join() === 'folders/v,notes/v,stamps/v')
    rmSync(volume, { recursive: true })
    await eventually('nothing to be kept', () => {
      bench.instants.sweep()
      return kept().length === 0
    })
    deepEqual(await seen(namesIn), [])
  })

  it('come after the hook, and not at all if that fails, hangs or has no container', async () => {
    await bench.run('db-0', 'v', idle)
    const hook = { command: ['dump'], timeoutMs: 3_000 }
    bench.exec = (_, command) => {
      writeFileSync(join(volume, 'dumped'), command.join())
      return Promise.resolve({ exitCode: 0, stdout: Buffer.of(), stderr: Buffer.of() })
    }
    equal(await seen((instant) => readFileSync(join(instant, 'dumped'), 'utf8'), { hook }), 'dump')
    await rejects(
      seen(namesIn, { hook: { ...hook, container: 'other' } }),
      /its hook is for the container other, which none of its Pods has/,
    )
    bench.exec = () => Promise.resolve({ exitCode: 2, stdout: Buffer.of(), stderr: Buffer.from('no such role\n') })
    await rejects(
      seen(namesIn, { hook }),
      /its hook in the container main of the Pod db-0 ended with status 2: no such role$/,
    )
    bench.exec = () =>
      Promise.reject(runtimeError.make({ call: 'ExecSync', notFound: false, reason: 'timeout', isLate: true }))
    await rejects(seen(namesIn, { hook }), /its hook .* did not end within 3 s/)
  })

  it('never fill the disk: they say what is missing, or warn who accepts the files as they change', async () => {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=10m', 'tmpfs', bench.volumesDirectory])
    mkdirSync(volume)
    writeFileSync(join(volume, 'large'), Buffer.alloc(4.5 * 1024 * 1024, 1))
    await rejects(
      seen(namesIn),
      /its staging folder needs 5 MiB more, the disk has 5 MiB, and 15 % of it is reserved: free some space/,
    )
    deepEqual(kept(), [])
    equal(await seen((instant) => instant, { acceptsLive: true }), volume)
    match(bench.events.join(), /^NotOneInstant: its files are read one after the other, .* needs 5 MiB more/)
  })

  it('take the room of deleted volumes, but only if that is enough', async () => {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=10m', 'tmpfs', bench.volumesDirectory])
    mkdirSync(volume)
    const deleted = join(bench.volumesDirectory, 'deleted')
    for (const file of [join(volume, 'large'), deleted]) writeFileSync(file, Buffer.alloc(3 * 1024 * 1024, 1))
    bench.makeRoom = () => rm(deleted).then(() => true)
    const keeping = (bytes: number): Node => {
      const report = folderReportText({
        sizes: new Map([['old', bytes]]),
        deleted: [{ volume: 'old', claim: 'default/old', deletedMs: 1 }],
        journalSinceMs: undefined,
      })
      return { metadata: { annotations: { [folderReportAnnotation]: report ?? '' } } }
    }
    bench.node = keeping(4096)
    await rejects(seen(namesIn), /needs 3 MiB more/)
    equal(existsSync(deleted), true)
    bench.node = keeping(3 * 1024 * 1024)
    deepEqual([await seen(namesIn), existsSync(deleted)], [['large'], false])
  })

  it('name the package of a machine without rsync, where snapshots are made as before', async () => {
    mkdirSync(join(folder, 'bin'))
    for (const program of ['cp', 'rm', 'sync']) symlinkSync(`/bin/${program}`, join(folder, 'bin', program))
    process.env['PATH'] = join(folder, 'bin')
    writeFileSync(join(volume, 'data'), '')
    await rejects(seen(namesIn), /this node has no rsync: install it there \(apt install rsync\)/)
    await bench.instants.copyTo('v', join(bench.volumesDirectory, 'snapshot'))
    deepEqual([existsSync(join(bench.volumesDirectory, 'snapshot/data')), bench.events.length], [true, 1])
  })

  it('say that a volume is unused only when its last container has ended', async () => {
    const container = await bench.run('db-0', 'v', idle)
    const { signal } = new AbortController()
    const unused = bench.instants.whenUnused('v', signal).then(() => container.killed)
    await bench.instants.whenUnused('other', signal)
    await settle()
    container.kill()
    equal(await unused, true)
  })

  it('are only of folders of volumes', async () => {
    symlinkSync(volume, join(bench.volumesDirectory, 'link'))
    await rejects(
      bench.instants.use('link', {}, () => Promise.resolve()),
      /it is not a folder/,
    )
    for (const name of ['../v', '.instants', '', '-v'])
      await rejects(bench.instants.copyTo(name, join(folder, 'copy')), /volume name is invalid/)
  })
})
