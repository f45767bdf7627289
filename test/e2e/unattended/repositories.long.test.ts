// Seeding, compression, and the listing and extraction of files, with the real restic and no cluster.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openPlace } from '../../../node/backup/places/place.ts'
import { persistentVolumes } from '../../../node/client/resource-types.ts'
import { assignmentAnnotation } from '../../../node/copies/model/assignment.ts'
import { storedText } from '../../../node/copies/model/stored.ts'
import { CopiesBench } from '../../support/copies/bench.ts'
import { filesSuite } from '../../support/copies/files-suite.ts'
import { makeAssignment, minuteMs } from '../../support/copies/fixtures.ts'
import { seedingSuite } from '../../support/copies/seeding-suite.ts'

describe('e2e / unattended / seeding in a folder', function () {
  this.timeout(200_000)
  let folder = ''
  seedingSuite(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-seeding-'))
    return openPlace(folder, {})
  })
  after(() => rmSync(folder, { recursive: true }))
})

describe('e2e / unattended / compression', function () {
  this.timeout(200_000)
  let bench: CopiesBench
  before(() => {
    bench = new CopiesBench()
  })
  after(() => bench.remove())

  it('begins in an existing repository, which keeps its copies and is not sent again', async () => {
    const photo = randomBytes(1_000_000)
    const table = Array.from({ length: 50_000 }, (_, row) => `order ${row} is paid and shipped\n`).join('')
    bench.write('photo', photo)
    await bench.round()
    const first = bench.newest
    const annotations = { [assignmentAnnotation]: storedText(makeAssignment({ mayCompress: true })) }
    await bench.deps.client.resource(persistentVolumes).patch('v', undefined, { metadata: { annotations } })
    bench.write('table', table)
    await bench.round(minuteMs)

    const { name, format, sent } = bench.record.repositories.at(-1) ?? {}
    deepEqual([bench.record.failures, name, format, sent?.overMs], [[], first.repository, 2, minuteMs])
    ok(sent !== undefined && sent.bytes > 1000 && sent.bytes < table.length / 10, `sent ${sent?.bytes}`)
    equal(readFileSync(join(await bench.restore(), 'table'), 'utf8'), table)
    ok(photo.equals(readFileSync(join(await bench.restore(first), 'photo'))))
  })
})

describe('e2e / unattended / files in backups', function () {
  this.timeout(200_000)
  filesSuite()
})
