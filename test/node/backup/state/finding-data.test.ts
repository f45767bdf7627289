// A restore promises a claim its data only if the copy is in the place and its key is in the backup.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import type { BackupVolume } from '../../../../node/backup/file/types.ts'
import { snapshotsAt } from '../../../../node/backup/places/marks.ts'
import { newestCopyOf } from '../../../../node/backup/restoring/data.ts'
import { DataFinder, type Search } from '../../../../node/backup/state/finding-data.ts'
import { placeSecretFor } from '../../../../node/backup/state/place-secrets.ts'
import { copyDamaged } from '../../../../node/copies/errors.ts'
import type { PersistentVolume } from '../../../../node/objects/generated/core-v1.ts'
import { bucketHolder, keySecretName, placeHolder } from '../../../../node/copies/model/names.ts'
import { BackupSite } from './backup-site.ts'
import {
  copiedVolume,
  dayMs,
  makeAssignment,
  makeSnapshot,
  startMs,
  testKey,
} from '../../../support/copies/fixtures.ts'
import { utimesSync } from 'node:fs'

const snapshots = [1, 2, 3].map((round) => makeSnapshot(round, startMs + round * dayMs))
const copyOf = (round: number, repository = `${testKey}-1`) => ({
  ...makeSnapshot(round, startMs + round * dayMs),
  repository,
})
const saved: BackupVolume = { claim: 'default/data', copy: copyOf(1), lack: 'late' }
const inBucket = copiedVolume({ assignment: makeAssignment({ holders: [bucketHolder] }) })

describe('backup / state / finding data', () => {
  let site: BackupSite
  const listSnapshots: Search['listSnapshots'] = async (place, repository) => {
    if (repository.endsWith('-9')) throw copyDamaged.make({ reason: 'it does not open' })
    const ids = (await snapshotsAt(place, repository)).map(({ id }) => id)
    return snapshots.filter(({ id }) => ids.includes(id))
  }
  const finderOf = (search: Partial<Search> = {}): DataFinder =>
    new DataFinder({
      peer: 'a',
      nowMs: startMs + 9 * dayMs,
      source: { to: site.directory },
      wantsNewest: false,
      secret: (name) => (name === keySecretName(testKey) ? { password: 'p' } : undefined),
      listSnapshots,
      ...search,
    })

  async function find(
    named: BackupVolume | undefined,
    volume?: PersistentVolume,
    search?: Partial<Search>,
  ): Promise<string> {
    const data = await finderOf(search).find(named, volume)
    if (data === undefined) return 'nothing to find'
    return 'missing' in data ? data.missing : `copy ${Number(data.copy.id)}, ${data.lack ?? 'current'}`
  }

  beforeEach(() => void (site = new BackupSite()))
  afterEach(() => site.remove())

  it('tells data that was never to be saved from data that is missing', async () => {
    equal(await find(undefined, copiedVolume({ assignment: makeAssignment() })), 'nothing to find')
    equal(await find({ claim: 'default/data', lack: 'late' }), 'the backup lacks it: late')
    match(await find(saved, undefined, { source: undefined }), /a pipe does not bring/)
    match(await find(undefined, inBucket), /^no copy of it/)
  })

  it('needs the very snapshot, and its key', async () => {
    await site.hold(copyOf(2))
    equal(
      await find(saved, undefined, { secret: () => ({ to: site.directory, password: 'p' }) }),
      `no copy of it is in ${site.directory}`,
    )
    await site.hold(copyOf(1))
    equal(await find(saved), 'copy 1, late')
    match(await find(saved, undefined, { secret: () => undefined }), /^no copy of it/)
    match(await find(saved, inBucket, { secret: () => undefined }), /volume-key-/)
  })

  it("takes a newer copy only if that is wanted or the backup's own is gone, and none of another volume", async () => {
    for (const copy of [copyOf(2), copyOf(3, '00000000000000bb-1'), copyOf(3, `${testKey}-stray`)])
      await site.hold(copy)
    equal(await find(saved, inBucket), 'copy 2, current')
    await site.hold(copyOf(1))
    equal(await find(saved, inBucket), 'copy 1, late')
    equal(await find(saved, inBucket, { wantsNewest: true }), 'copy 2, current')
  })

  it('reports a repository that does not open only if no other does', async () => {
    await site.hold(copyOf(3, `${testKey}-9`))
    equal(await find(undefined, inBucket), 'it does not open')
    await site.hold(copyOf(2))
    equal(await find(undefined, inBucket), 'copy 2, current')
    await rejects(find(undefined, inBucket, { listSnapshots: () => Promise.reject(new TypeError('a bug')) }), TypeError)
  })

  it('renews the credentials of its own places only', () => {
    const finder = finderOf()
    const secret = placeSecretFor({ to: site.directory }, 'a')
    deepEqual(
      [finder.renew(bucketHolder), finder.renew(placeHolder(secret.name)), [...finder.used]],
      [false, true, [secret]],
    )
  })

  it('goes by the time of the place only for a copy from the future', () => {
    const dated = (day: number, savedDay: number) => ({
      copy: { ...copyOf(day), holder: 'b' },
      savedMs: startMs + savedDay * dayMs,
    })
    equal(newestCopyOf([dated(1, 1), dated(2, 0), dated(99, 0)], startMs + 9 * dayMs)?.round, 2)
  })

  it('also looks in the place of the schedule', async () => {
    await site.hold(copyOf(1))
    const source = { to: `${site.directory}/volumes` }
    equal(
      await find(saved, undefined, { source, secret: () => ({ to: site.directory, password: 'p' }) }),
      'copy 1, late',
    )
  })

  it('takes the copy that arrived last if all are from the future', async () => {
    for (const { id, repository, round } of [copyOf(1), copyOf(2)]) {
      await site.hold({ id, repository })
      utimesSync(`${site.directory}/volumes/${repository}/snapshots/${id}`, round, round)
    }
    equal(await find(undefined, inBucket, { nowMs: 0 }), 'copy 2, current')
  })
})
