// Rounds of copies to a bucket of SeaweedFS, by the real restic: changes, pruning, reading again, and a file that the
// bucket has lost.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { openPlace } from '../../../node/backup/places/place.ts'
import type { RepositoryFiles } from '../../../node/copies/repository/files.ts'
import { placeFiles } from '../../../node/backup/restic/place-files.ts'
import { copiesOf } from '../../../node/copies/model/copies.ts'
import { bucketHolder } from '../../../node/copies/model/names.ts'
import { Seaweed } from '../../support/buckets/seaweed.ts'
import { CopiesBench } from '../../support/copies/bench.ts'
import { dayMs, minuteMs } from '../../support/copies/fixtures.ts'
import { digestOf } from '../../support/instant/differences.ts'

describe('e2e / unattended / copies in a bucket', function () {
  this.timeout(400_000)
  const seaweed = new Seaweed()
  let bench: CopiesBench
  let files: RepositoryFiles

  before(async () => {
    await seaweed.start()
    files = placeFiles(await openPlace('s3://backups/home', seaweed.environment))
    bench = new CopiesBench({ holders: [bucketHolder] })
    bench.holders.set(bucketHolder, files)
  })
  after(async () => {
    await seaweed.stop()
    bench.remove()
  })

  it('brings what has changed, and a day later reads again and prunes', async () => {
    bench.write('table', randomBytes(20 * 2 ** 20))
    for (const laterMs of [0, minuteMs, minuteMs, minuteMs, minuteMs, dayMs]) {
      bench.write('log', randomBytes(2 ** 20))
      await bench.round(laterMs)
    }
    deepEqual([bench.events, bench.record.repositories[0]?.checks], [[], 1])
    deepEqual([(await files.list(bench.newest.repository, 'snapshots')).length, copiesOf(bench.volume).length], [4, 4])
    equal(digestOf(await bench.restore()), digestOf(bench.folder))
  })

  it('makes the copy anew when the bucket has lost a file', async () => {
    const { repository } = bench.newest
    const [largest] = (await files.list(repository, 'data')).toSorted((a, b) => b.size - a.size)
    ok(largest !== undefined)
    await files.remove(repository, { kind: 'data', name: largest.name })
    await bench.round(minuteMs)
    match(bench.events.join(), /^CopyDamaged: The copy that the bucket holds is damaged/)
    equal(digestOf(await bench.restore()), digestOf(bench.folder))
  })
})
