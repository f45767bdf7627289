// Names of archives of volumes, by which the newest of a claim is found.
import { equal } from 'node:assert/strict'
import { isArchiveName, newestArchive, volumeFileName } from '../../../../node/backup/places/volume-names.ts'

describe('backup / places / volume names', () => {
  it('find the newest of one claim among those of others', () => {
    const of = (claim: string, day: number): string => volumeFileName(claim, Date.UTC(2026, 0, day))
    const names = [
      of('default/data', 3),
      of('default/data', 2),
      of('default/data-1', 9),
      of('other/data', 9),
      'volume-default.data-notes.tar.gz',
    ]
    equal(newestArchive('default/data', names), 'volume-default.data-2026-01-03T00-00-00Z.tar.gz')
    equal(newestArchive('default/none', names), undefined)
    equal(isArchiveName(names[0] ?? ''), true)
  })
})
