// Instants of volumes on ext4, XFS and btrfs, with Pods in control groups of each version that the machine has. Needs
// the machine's root.
import { deepEqual, equal, notEqual, ok, rejects } from 'node:assert/strict'
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { WardenFiles } from '../../../node/kubelet/unique/warden-files.ts'
import { settleMs } from '../../../node/kubelet/volumes/instant/limits.ts'
import { makeVolumeFolder } from '../../../node/kubelet/volumes/instant/subvolumes.ts'
import type { Instant } from '../../../node/kubelet/volumes/instant/types.ts'
import { removeUnmounted } from '../../../node/kubelet/volumes/mount-table.ts'
import { killGroup } from '../../../node/platform/dialogue.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { eventually } from '../../support/eventually.ts'
import { InstantBench } from '../../support/instant/bench.ts'
import { agreedCount, writer } from '../../support/instant/counters.ts'
import { digestOf } from '../../support/instant/differences.ts'
import { type Disk, makeDisk } from '../../support/instant/disks.ts'

const cgroups = '/sys/fs/cgroup'
const podUid = `00000000-0000-4000-8000-${String(process.pid).padStart(12, '0')}`
const groupName = `shoal-test-pod${podUid}`
/** A Pod's group as the kubelet names it, and its folder. A machine with version 1 may have version 2 beside it. */
const groups = [
  { version: 1, group: groupName, folder: join(cgroups, 'freezer', groupName), sign: 'freezer/tasks' },
  {
    version: 2,
    group: `unified/${groupName}`,
    folder: join(cgroups, 'unified', groupName),
    sign: 'unified/cgroup.procs',
  },
  { version: 2, group: groupName, folder: join(cgroups, groupName), sign: 'cgroup.controllers' },
].filter(({ sign }) => existsSync(join(cgroups, sign)))

const within = (groupFolder: string, command: readonly string[]): readonly string[] => [
  'sh',
  '-c',
  'echo $$ > "$0/cgroup.procs" && exec "$@"',
  groupFolder,
  ...command,
]

const places = ['a', 'b', 'a/a', 'a/b', 'b/a', 'a/a/a', 'b/b']
/**
 * Each acts on the places $1 and $2, and may fail. Files have one size and one mtime, so that only ctimes and inodes
 * tell them apart.
 */
const changes = [
  'echo $3 > $1 && touch -d @5 $1',
  'echo $3 > $1 && touch -d @5 $1',
  'mkdir -p $1',
  'mkdir -p $1',
  'rm -rf $1',
  'mv -T $1 $2',
  'mv -T $1 t && mv -T $2 $1; mv -T t $2',
  'ln -fT $1 $2',
  'ln -sfT none $1',
  'chmod 7$(($3 % 8))0 $1',
  'chown -h $3 $1',
  'head -c ${3}000 /dev/urandom > $1',
]

const setups = [
  { type: 'ext4', isPlain: true },
  { type: 'xfs', isPlain: true },
  { type: 'btrfs', isPlain: true },
  { type: 'btrfs', isPlain: false },
] as const

for (const { type, isPlain } of setups) {
  describe(`e2e / instants of ${isPlain ? 'a folder' : 'a subvolume'} on ${type}`, () => {
    let disk: Disk
    let bench: InstantBench
    let volume: string
    beforeEach(async () => {
      disk = makeDisk(type, 320)
      bench = new InstantBench(disk.folder)
      volume = join(bench.volumesDirectory, 'v')
      await (isPlain ? mkdirSync(volume) : makeVolumeFolder(volume))
      for (const { folder } of groups) mkdirSync(folder)
    })
    afterEach(async () => {
      await bench.stop()
      for (const { folder } of groups) {
        await eventually('the group to be empty', () => readFileSync(join(folder, 'cgroup.procs'), 'utf8') === '')
        rmdirSync(folder)
      }
      disk.remove()
    })
    const seen = <T>(look: (instant: Instant) => T): Promise<T> =>
      bench.instants.use('v', { isRepeated: true }, (instant) => Promise.resolve(look(instant)))
    const settled = (): Promise<unknown> => {
      const sinceMs = Date.now()
      return eventually('the files to be quiet', () => Date.now() > sinceMs + settleMs + 50)
    }

    for (const { version, group, folder } of groups) {
      it(`are of one instant while a Pod writes in a group of version ${version}`, async () => {
        await bench.run('writer', 'v', within(folder, writer), group)
        let before = 0
        for (let round = 0; round < 8; round++) {
          // By then the file that is written through mmap looks as if nobody did.
          if (round === 2) await settled()
          const count = await seen((instant) => agreedCount(instant.folder))
          ok(count > before, 'the writer goes on')
          before = count
        }
      })
    }

    it('follow random changes, settled or not, and show each change of content to restic', async () => {
      const random = seededRandom(44)
      const looks = new Map<string, string>()
      for (let round = 0; round < 12; round++) {
        for (let step = 0; step < 25; step++) {
          spawnSync(
            'sh',
            [
              '-c',
              random.pick(changes),
              'sh',
              random.pick(places),
              random.pick(places),
              String(100 + random.integer(900)),
            ],
            { cwd: volume },
          )
        }
        if (round % 3 !== 0) await settled()
        await seen(({ folder }) => {
          equal(digestOf(folder), digestOf(volume), `round ${round}`)
          for (const { parentPath, name } of readdirSync(folder, { recursive: true, withFileTypes: true }).filter(
            (entry) => entry.isFile(),
          )) {
            const path = join(parentPath, name)
            const { ino, size, mtimeNs, ctimeNs } = statSync(path, { bigint: true })
            const [look, content] = [[path, ino, size, mtimeNs, ctimeNs].join(), readFileSync(path, 'latin1')]
            equal(looks.get(look) ?? content, content)
            looks.set(look, content)
          }
        })
      }
      ok(looks.size > 10)
    })

    it('hold nothing of the machine, though a Pod puts links in place of its folders meanwhile', async () => {
      const outside = join(disk.folder, 'outside')
      for (const [folder, text] of [
        [outside, 'secret'],
        [join(volume, 'real'), 'public'],
      ] as const) {
        mkdirSync(folder)
        for (let number = 0; number < 300; number++) writeFileSync(join(folder, String(number)), text)
      }
      await settled()
      const swapping = `$| = 1; symlink '${outside}', 'link'; print "ready"; while (1) { for (qw(real link)) { rename $_, 'used'; select undef, undef, undef, 0.002; rename 'used', $_ } }`
      await bench.run('swapper', 'v', ['perl', '-e', swapping])
      for (let round = 0; round < 5; round++) {
        const texts = await seen(({ folder }) => execFileSync('grep', ['-rh', '', folder], { encoding: 'utf8' }))
        equal(texts, 'public\n'.repeat(300))
      }
    })

    it('become volumes, and go without a trace', async () => {
      writeFileSync(join(volume, 'data'), 'then')
      await seen(() => undefined)
      const snapshot = join(bench.volumesDirectory, 'snapshot')
      await bench.instants.copyTo('v', snapshot)
      writeFileSync(join(volume, 'data'), 'now')
      deepEqual(
        [
          readFileSync(join(snapshot, 'data'), 'utf8'),
          await seen(({ folder }) => readFileSync(join(folder, 'data'), 'utf8')),
        ],
        ['then', 'now'],
      )
      equal(statSync(snapshot).dev === statSync(disk.folder).dev, isPlain)
      await bench.instants.forget('v')
      for (const folder of [snapshot, volume]) await removeUnmounted(folder)
      const left = readdirSync(bench.volumesDirectory, { recursive: true })
      const shared = ['', 'changes', 'folders', 'notes', 'sources', 'stamps'].map((name) => join('.instants', name))
      deepEqual(left.toSorted(), shared)
      deepEqual(bench.events, [])
    })

    it(type === 'ext4' ? 'are refused where a second copy has no room' : 'need no room for a second copy', async () => {
      execFileSync('dd', ['if=/dev/urandom', `of=${volume}/large`, 'bs=1M', 'count=140', 'conv=fsync', 'status=none'])
      const size = seen(({ folder }) => statSync(join(folder, 'large')).size)
      if (type === 'ext4') await rejects(size, /its staging folder needs 14\d MiB more/)
      else equal(await size, 140 * 1024 * 1024)
    })

    if (isPlain) {
      it('freeze no Pod that has written nothing', async () => {
        await bench.run('idle', 'v', ['sh', '-c', 'echo 1 > data; echo; exec sleep 1000'])
        await settled()
        // The first copy may or may not freeze: a slow pass is followed by another, which finds nothing left to do.
        await seen(() => undefined)
        equal(await seen(({ frozenMs }) => frozenMs), 0)
        await bench.run('writer', 'v', writer)
        notEqual(await seen(({ frozenMs }) => frozenMs), 0)
      })
    } else {
      it('hold the subvolumes that a Pod has made', async () => {
        await makeVolumeFolder(join(volume, 'inner'))
        writeFileSync(join(volume, 'inner/data'), 'deep')
        equal(await seen(({ folder }) => readFileSync(join(folder, 'inner/data'), 'utf8')), 'deep')
      })

      it('are made and removed by the root of a user namespace too', () => {
        const room = join(import.meta.dirname, '../../../node/kubelet/volumes/instant')
        execFileSync(
          'unshare',
          [
            '--user',
            '--map-root-user',
            process.execPath,
            '--input-type=module',
            '-e',
            `
          import { writeFileSync } from 'node:fs'
          import { canSnapshot, makeSnapshot, makeVolumeFolder, removeVolumeFolder } from '${room}/subvolumes.ts'
          await makeVolumeFolder('own')
          writeFileSync('own/data', '')
          if (!await canSnapshot('own')) process.exit(1)
          await makeSnapshot('own', 'snapshot', new AbortController().signal)
          for (const folder of ['own', 'snapshot']) await removeVolumeFolder(folder)`,
          ],
          { cwd: volume },
        )
        deepEqual(readdirSync(volume), [])
      })

      for (const { version, folder } of groups) {
        it(`the warden ends a unique Pod that a daemon left frozen in a group of version ${version}`, async () => {
          const pod = await bench.run('unique', 'v', within(folder, ['sh', '-c', 'echo; exec sleep 1000']))
          const [file, frozen, thawed] =
            version === 1 ? ['freezer.state', 'FROZEN', 'THAWED'] : ['cgroup.freeze', '1', '0']
          const files = new WardenFiles(bench.wardenDirectory)
          files.prepare()
          files.notePod(podUid, ['sandbox'])
          writeFileSync(join(bench.wardenDirectory, 'frozen'), `${thawed} ${join(folder, file)}\n`)
          writeFileSync(join(folder, file), frozen)
          const warden = spawn(
            join(import.meta.dirname, '../../../node/kubelet/unique/warden.sh'),
            [bench.wardenDirectory],
            { detached: true, stdio: 'ignore' },
          )
          try {
            deepEqual(await once(pod, 'exit', { signal: AbortSignal.timeout(30_000) }), [null, 'SIGKILL'])
          } finally {
            if (warden.pid !== undefined) killGroup(warden.pid)
          }
        })
      }
    }
  })
}
