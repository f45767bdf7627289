// A place vouches only for what it has read back, and a failure of it never passes for "gone".
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { refusalsMost } from '../../../../node/backup/limits.ts'
import { marksAt, saveMark } from '../../../../node/backup/places/marks.ts'
import { backupName } from '../../../../node/backup/places/names.ts'
import { Written } from '../../../../node/backup/places/read-back.ts'
import { thinOut } from '../../../../node/backup/places/thinning.ts'
import { placeFiles } from '../../../../node/backup/restic/place-files.ts'
import { BackupSite } from '../state/backup-site.ts'
import { dayMs, testKey } from '../../../support/copies/fixtures.ts'

const bytesOf = (text: string): Readable => Readable.from([Buffer.from(text)])
const repository = `${testKey}-1`
const config = { kind: 'config', name: '' } as const

describe('backup / places / guards', () => {
  let site: BackupSite
  beforeEach(() => void (site = new BackupSite()))
  afterEach(() => site.remove())

  it('notices other bytes and missing bytes when it reads a file back', async () => {
    const written = new Written()
    await buffer(written.passing(bytesOf('abc')))
    equal(await written.differenceTo(bytesOf('abc')), undefined)
    equal(await written.differenceTo(bytesOf('abd')), 'other bytes are read back than were written')
    equal(await written.differenceTo(bytesOf('ab')), '3 bytes were written, and 2 are read back')
  })

  it('keeps the copies of a backup that it could not remove, tries some others, and fails', async () => {
    const { place } = site
    const of = (day: number): string => backupName('c', day * dayMs)
    for (let day = 0; day <= refusalsMost; day++) await place.save(of(day), bytesOf('x'))
    await saveMark(place, { backup: of(0), repository, snapshot: 'aa' })
    const tried: string[] = []
    place.remove = async (name) => {
      tried.push(name)
      throw new Error('locked')
    }
    await rejects(thinOut(place, { cluster: 'c', count: 1, newest: of(999) }), /locked/)
    deepEqual(
      tried,
      Array.from({ length: refusalsMost }, (_, day) => of(day)),
    )
  })

  it('holds only what a mark names', async () => {
    const files = placeFiles(site.place)
    const data = { kind: 'data', name: 'aa' } as const
    const mark = { backup: 'b', repository, snapshot: 'aa' }
    await saveMark(site.place, mark)
    await site.place.save('volumes/in-backups/notes.txt', bytesOf(''))
    for (const name of [repository, `${testKey}-2`]) await files.save(name, data, bytesOf('x'), 1)
    await files.remove(repository, data)
    await files.removeAll(`${testKey}-2`)
    deepEqual(
      [await marksAt(site.place), await files.size(repository, data), await files.size(`${testKey}-2`, data)],
      [[mark], undefined, undefined],
    )
  })

  it('copies the index and then the missing data of a repository, and stops at a failure', async () => {
    const files = placeFiles(site.place)
    const next = `${testKey}-2`
    for (const kind of ['data', 'index', 'keys', 'snapshots'] as const)
      await files.save(repository, { kind, name: 'aa' }, bytesOf('x'), 1)
    for (const name of [repository, next]) await files.save(name, { kind: 'data', name: 'bb' }, bytesOf('x'), 1)
    const copyData = async (signal = new AbortController().signal) => files.copyData?.(repository, next, signal)
    const copied: string[] = []
    site.place.copy = async (_from, to) => void copied.push(to)
    await rejects(copyData(AbortSignal.abort()), /aborted/)
    await copyData()
    deepEqual(copied, [`volumes/${next}/index/aa`, `volumes/${next}/data/aa/aa`])
    site.place.copy = () => Promise.reject(new Error('not implemented'))
    await rejects(copyData(), /not implemented/)
  })

  it('does not take an unreadable file for a missing one', async () => {
    const files = placeFiles(site.place)
    await site.place.save(`volumes/${repository}/config.old`, bytesOf('x'))
    equal(await files.read(repository, config), undefined)
    await files.save(repository, config, bytesOf('x'), 1)
    site.place.open = () => Promise.reject(new Error('unreadable'))
    await rejects(files.read(repository, config), /unreadable/)
  })
})
