// What a place keeps: the newest backups, and every copy of a volume that one of them names.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { placeFailed } from '../../../../node/backup/errors.ts'
import { marksAt, saveMark } from '../../../../node/backup/places/marks.ts'
import { backupName } from '../../../../node/backup/places/names.ts'
import { openPlace } from '../../../../node/backup/places/place.ts'
import { staleMarks, surplusOf, thinOut } from '../../../../node/backup/places/thinning.ts'
import { placeFiles } from '../../../../node/backup/restic/place-files.ts'
import { bytesOf } from '../../../support/buckets/suite.ts'

const dayMs = 86_400_000
const of = (day: number, cluster = 'c1'): string => backupName(cluster, Date.UTC(2026, 0, 1) + day * dayMs)
const repository = '0123456789abcdef-1-0'

describe('backup / places / thinning', () => {
  it('takes the oldest, first those of a clock that was ahead, and never the new one or a file of people', () => {
    const surplus = (count: number, newest: number, ...days: readonly number[]) =>
      surplusOf([...days.map((day) => of(day)), 'shoal-c1-notes.txt'], { cluster: 'c1', count, newest: of(newest) })
    deepEqual(surplus(2, 4, 1, 2, 3, 4), [of(1), of(2)])
    deepEqual(surplus(2, 4, 3, 4, 101, 102), [of(101), of(102)])
    deepEqual(surplus(1, -20_000, -20_000, 3), [of(3)])
    deepEqual(surplus(5, 2, 1, 2), [])
  })

  it('leaves the marks of other clusters, and of a backup that is just being written', () => {
    const marks = [of(1), of(2), of(8.5), of(8.9), of(9), of(1, 'other')].map((backup) => ({
      backup,
      repository,
      snapshot: 'aa',
    }))
    const stale = staleMarks(marks, [of(2), of(8.5), of(9)], [of(8.5)], { cluster: 'c1', count: 2, newest: of(9) })
    deepEqual(
      stale.map(({ backup }) => backup),
      [of(1), of(8.5)],
    )
  })

  it('holds a snapshot and its repository as long as a backup names it', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-thinning-'))
    try {
      const place = await openPlace(folder, {})
      const files = placeFiles(place)
      const snapshots = ['a', 'b', 'c'].map((digit) => ({ kind: 'snapshots', name: digit.repeat(64) }) as const)
      for (const [day, file] of snapshots.entries()) {
        await files.save(repository, file, bytesOf('x'), 1)
        await saveMark(place, { backup: of(day), repository, snapshot: file.name.slice(0, 12) })
        await place.save(of(day), bytesOf('x'))
      }
      const afterForgetting = async (): Promise<string> => {
        for (const file of snapshots) await files.remove(repository, file)
        await files.removeAll(repository)
        return (await files.list(repository, 'snapshots')).map(({ name }) => name[0]).join('')
      }
      equal(await afterForgetting(), 'abc')
      deepEqual(await thinOut(place, { cluster: 'c1', count: 2, newest: of(2) }), [of(0)])
      deepEqual([await afterForgetting(), await files.repositories()], ['bc', [repository]])
      await place.save(of(3), bytesOf('x'))
      await thinOut(place, { cluster: 'c1', count: 1, newest: of(3) })
      deepEqual([await afterForgetting(), await files.repositories(), await marksAt(place)], ['', [], []])
      equal(await files.read(repository, { kind: 'config', name: '' }), undefined)
    } finally {
      rmSync(folder, { recursive: true })
    }
  })

  it('takes a share that is not mounted for no empty repository', async () => {
    const files = placeFiles(await openPlace(join(tmpdir(), 'shoal-not-mounted'), {}))
    await rejects(files.read(repository, { kind: 'config', name: '' }), placeFailed.is)
    await rejects(files.list(repository, 'data'), placeFailed.is)
  })
})
