// Rounds of copies by the real restic under faults: holders that break off, lose files, rot or fill up, daemons that
// end in the middle, volumes that are emptied or have odd files. With Debian's restic, and with the newest. Needs the
// machine's root.
import { deepEqual, equal, match, notEqual, ok, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { holderFailed } from '../../../node/copies/errors.ts'
import { checkParts, pruneAtSnapshots } from '../../../node/copies/limits.ts'
import { FolderFiles } from '../../../node/copies/repository/folder-files.ts'
import type { PersistentVolume } from '../../../node/objects/generated/core-v1.ts'
import { copiesOf } from '../../../node/copies/model/copies.ts'
import { copyHealthOf } from '../../../node/why/volumes/copy-health.ts'
import { recordAnnotation } from '../../../node/copies/model/record.ts'
import { storedText } from '../../../node/copies/model/stored.ts'
import { CopiesBench, filesWith } from '../../support/copies/bench.ts'
import { dayMs, minuteMs } from '../../support/copies/fixtures.ts'
import { digestOf } from '../../support/instant/differences.ts'
import { makeDisk } from '../../support/instant/disks.ts'

const root = join(import.meta.dirname, '../../..')
const mebibytes = (count: number): Buffer => randomBytes(count * 2 ** 20)
const machinesPath = process.env['PATH'] ?? ''
const programs = [
  { name: 'of this machine', folder: (): string => '/nonexistent' },
  {
    name: 'of Debian forky',
    folder: (): string =>
      join(
        execFileSync(join(root, 'test/later-package.sh'), ['forky', 'restic'], { encoding: 'utf8' }).trim(),
        'usr/bin',
      ),
  },
]

for (const program of programs)
  describe(`e2e / unattended / copies under faults / restic ${program.name}`, function () {
    this.timeout(400_000)
    let bench: CopiesBench

    beforeEach(() => {
      process.env['PATH'] = `${program.folder()}:${machinesPath}`
      bench = new CopiesBench()
      bench.write('table', mebibytes(2))
    })
    afterEach(() => {
      process.env['PATH'] = machinesPath
      bench.remove()
    })

    const isRestorable = async (): Promise<void> => equal(digestOf(await bench.restore()), digestOf(bench.folder))

    it('keeps owners, modes, attributes, links and odd names, and passes over sockets', async () => {
      execFileSync(
        'sh',
        [
          '-ec',
          `
      mkdir -p deep/empty && echo a > "$(printf 'caf\\351')" && echo b > -- && echo c > "$(printf 'two\\nlines')" && ln table deep/same && ln -s ../nowhere deep/link
      mkfifo pipe && truncate -s 64M holes && echo end >> holes && chown 70:71 . deep/same && chmod 2750 . && chmod 4711 table
      python3 -c 'import os; os.setxattr("table", "user.color", b"green")'`,
        ],
        { cwd: bench.folder },
      )
      const before = digestOf(bench.folder)
      execFileSync(
        'python3',
        [
          '-c',
          'import os, socket; time = os.stat("."); socket.socket(socket.AF_UNIX).bind("socket"); os.utime(".", ns=(time.st_atime_ns, time.st_mtime_ns))',
        ],
        { cwd: bench.folder },
      )
      await bench.round()
      const restored = await bench.restore()
      equal(digestOf(restored), before)
      equal(statSync(join(restored, 'table')).ino, statSync(join(restored, 'deep/same')).ino)
      const { uid, gid, mode } = statSync(restored)
      deepEqual([uid, gid, mode & 0o7777], [70, 71, 0o2750])
    })

    it('counts no copy of which a file could not be read', async () => {
      await bench.round()
      const good = bench.newest
      writeFileSync(join(bench.folder, 'unreadable'), 'text', { mode: 0 })
      // As for the root of a user namespace, to whom a file of another user is closed.
      const powerless = `#!/bin/sh\nPATH='${process.env['PATH']}' exec setpriv --bounding-set -dac_override,-dac_read_search restic "$@"\n`
      writeFileSync(join(bench.directory, 'restic'), powerless, { mode: 0o755 })
      process.env['PATH'] = `${bench.directory}:${process.env['PATH']}`
      await bench.round(minuteMs)
      equal(bench.newest.id, good.id)
      match(bench.record.failures[0]?.reason ?? '', /cannot read all files: .*unreadable/)
      equal(bench.record.failures[0]?.kind, 'volume')
    })

    for (const kind of ['data', 'index', 'snapshots']) {
      it(`keeps the good copy if the holder breaks off at a file of ${kind}, and then goes on`, async () => {
        await bench.round()
        const [good, before] = [bench.newest, digestOf(bench.folder)]
        const files = bench.folderFiles('b')
        bench.holders.set(
          'b',
          filesWith(files, {
            save: (repository, file, ...rest) =>
              file.kind === kind
                ? Promise.reject(holderFailed.make({ reason: 'b is gone' }))
                : files.save(repository, file, ...rest),
          }),
        )
        bench.write('table', mebibytes(2))
        await bench.round(minuteMs)
        deepEqual([bench.newest.id, bench.record.failures[0]?.reason], [good.id, 'b is gone'])
        equal(digestOf(await bench.restore()), before)
        bench.holders.clear()
        await bench.round(minuteMs)
        deepEqual([bench.record.failures, bench.newest.repository], [[], good.repository])
        await isRestorable()
      })
    }

    for (const kind of ['keys', 'config', 'data', 'snapshots']) {
      it(`makes its first copy although the daemon before has ended at a file of ${kind}`, async () => {
        const killed = new AbortController()
        const files = bench.folderFiles('b')
        bench.holders.set(
          'b',
          filesWith(files, {
            save: async (repository, file, ...rest) => {
              await files.save(repository, file, ...rest)
              if (file.kind === kind) killed.abort()
            },
          }),
        )
        await rejects(bench.round(0, killed.signal))
        deepEqual(copiesOf(bench.volume), [])
        bench.holders.clear()
        bench.restart()
        await bench.round(minuteMs)
        deepEqual([bench.events, await files.repositories()], [[], [bench.newest.repository]])
        await isRestorable()
      })
    }

    const losses: { readonly [name: string]: (bench: CopiesBench) => void } = {
      'has lost data': (one) => rmSync(one.filesOf(one.newest, 'data')[0] ?? ''),
      'has cut data off': (one) => truncateSync(one.filesOf(one.newest, 'data')[0] ?? '', 1000),
      'has lost its index': (one) => rmSync(one.filesOf(one.newest, 'index')[0] ?? ''),
      'has lost its key': (one) => rmSync(one.filesOf(one.newest, 'keys')[0] ?? ''),
      'has a new disk': (one) => rmSync(join(one.directory, 'b'), { recursive: true }),
    }
    for (const [name, lose] of Object.entries(losses)) {
      it(`builds on no repository whose holder ${name}, though the volume is unchanged`, async () => {
        await bench.round()
        const damaged = bench.newest
        lose(bench)
        await bench.round(minuteMs)
        match(bench.events.join(), /CopyDamaged/)
        notEqual(bench.newest.repository, damaged.repository)
        await isRestorable()
      })
    }

    it('finds a bit that has turned when it reads that part again, reports it, and makes the copy anew while the other holder keeps its own', async () => {
      bench.remove()
      bench = new CopiesBench({ holders: ['b', 'c'] })
      bench.write('table', mebibytes(2))
      await bench.round()
      const [rotten, other] = copiesOf(bench.volume)
      ok(rotten !== undefined && other !== undefined)
      const [pack = ''] = bench.filesOf(rotten, 'data')
      writeFileSync(
        pack,
        readFileSync(pack).map((byte, index) => (index === 5000 ? byte ^ 1 : byte)),
      )
      // Restic's parts go by the first byte of a pack's name.
      const checks = Number.parseInt(pack.slice(-64, -62), 16) % checkParts
      const record = storedText({
        ...bench.record,
        repositories: bench.record.repositories.map((one) => ({ ...one, checks })),
      })
      bench.api.change('/api/v1/persistentvolumes/v', (volume: PersistentVolume) => ({
        ...volume,
        metadata: { ...volume.metadata, annotations: { ...volume.metadata.annotations, [recordAnnotation]: record } },
      }))
      await bench.round(dayMs)
      match(
        copyHealthOf(bench.volume, bench.api.clock.wallMs())?.problems.join() ?? '',
        /the copy that b holds is damaged/,
      )
      equal(bench.newest.repository, other.repository)
      await rejects(bench.restore(rotten))
      await bench.round(minuteMs)
      deepEqual(copyHealthOf(bench.volume, bench.api.clock.wallMs())?.problems, [])
      const mended = copiesOf(bench.volume).find(({ holder }) => holder === 'b')
      equal(digestOf(await bench.restore(mended)), digestOf(bench.folder))
    })

    it('prunes what was thinned out, and keeps the last copy from before the volume was emptied', async () => {
      const rounds = pruneAtSnapshots + 5
      for (let round = 0; round < 3; round++) {
        bench.write('table', mebibytes(2))
        await bench.round(minuteMs)
      }
      const [full, before] = [bench.newest, digestOf(bench.folder)]
      rmSync(join(bench.folder, 'table'))
      for (let round = 3; round < rounds; round++) {
        bench.write('fresh', String(round))
        await bench.round(minuteMs)
      }
      equal(bench.filesOf(full, 'snapshots').length, copiesOf(bench.volume).length)
      equal(
        bench
          .filesOf(full, 'data')
          .filter((path) => statSync(path).size > 2 ** 19)
          .reduce((sum, path) => sum + statSync(path).size, 0) <
          3 * 2 ** 20,
        true,
      )
      deepEqual(
        bench.events.map((event) => event.split(':')[0]),
        ['VolumeShrank'],
      )
      equal(digestOf(await bench.restore(copiesOf(bench.volume).find(({ id }) => id === full.id))), before)
      await bench.round(minuteMs)
      await isRestorable()
    })

    it('leaves a full holder its reserve and its good copy, takes back what it had begun, and makes room by what was deleted', async () => {
      const disk = makeDisk('ext4', 64)
      try {
        mkdirSync(join(disk.folder, 'copies'))
        symlinkSync(join(disk.folder, 'copies'), join(bench.directory, 'b'))
        const deleted = join(disk.folder, 'deleted')
        const makeRoom = async (): Promise<boolean> => {
          const isThere = existsSync(deleted)
          rmSync(deleted, { force: true })
          return isThere
        }
        bench.holders.set('b', new FolderFiles(join(disk.folder, 'copies'), makeRoom))
        await bench.round()
        const good = bench.newest
        bench.write('large', mebibytes(60))
        await bench.round(minuteMs)
        deepEqual([bench.newest.id, bench.record.failures[0]?.kind], [good.id, 'full'])
        ok(bench.filesOf(good, 'data').reduce((sum, path) => sum + statSync(path).size, 0) < 3 * 2 ** 20)
        ok(!existsSync(join(await bench.restore(), 'large')))
        bench.write('large', mebibytes(10))
        writeFileSync(deleted, mebibytes(35), { flush: true })
        await bench.round(minuteMs)
        deepEqual([bench.record.failures, readdirSync(join(disk.folder, 'copies', '.passing'))], [[], []])
        await isRestorable()
      } finally {
        disk.remove()
      }
    })
  })
