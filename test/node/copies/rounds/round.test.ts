// Rounds by the real restic. Its faults take long, and are in test/e2e/unattended/copies-faults.long.test.ts.
import { deepEqual, equal, match, notEqual, ok } from 'node:assert/strict'
import { chmodSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { randomBytes } from 'node:crypto'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { timestamp } from '../../../../node/base/clock.ts'
import { fingerprintOf } from '../../../../node/copies/rounds/fingerprint.ts'
import { fillingFrom } from '../../../../node/copies/model/copies.ts'
import { CopiesBench } from '../../../support/copies/bench.ts'
import { copiedVolume, makeAssignment, makeSnapshot, minuteMs, startMs } from '../../../support/copies/fixtures.ts'
import { filesWith } from '../../../support/clusters/disk-search.ts'

describe('copies / rounds / round', function () {
  this.timeout(120_000)
  let bench: CopiesBench
  beforeEach(() => {
    bench = new CopiesBench()
    bench.write('book', 'a line of the ledger')
  })
  afterEach(() => bench.remove())

  it('brings an encrypted copy, lets it count as new for one write while nothing changes, and copies no folder that is gone', async () => {
    await bench.round()
    const first = bench.newest
    deepEqual(filesWith('a line of the ledger', join(bench.directory, 'b')), [])
    equal(readFileSync(join(await bench.restore(), 'book'), 'utf8'), 'a line of the ledger')
    const writes = bench.api.writes.length
    await bench.round(5 * minuteMs)
    deepEqual(
      [bench.newest.id, bench.newest.at, bench.instants, bench.api.writes.length - writes],
      [first.id, timestamp(startMs + 5 * minuteMs), 1, 1],
    )
    rmSync(bench.folder, { recursive: true })
    await bench.round(5 * minuteMs)
    equal(bench.newest.id, first.id)
    match(bench.events.join(), /^CopyFailed: .*the volume's folder is missing/)
  })

  it('finds a changed bit in a file by a trial restore', async () => {
    bench.write('table', randomBytes(100_000))
    await bench.round()
    const [pack = ''] = bench.filesOf(bench.newest, 'data')
    const bytes = readFileSync(pack)
    writeFileSync(pack, bytes.with(50_000, bytes.readUInt8(50_000) ^ 1))
    await bench.round(10 * minuteMs)
    match(bench.record.repositories[0]?.damage ?? '', /ciphertext verification failed/)
  })

  it('takes no empty copy of a volume that has come back and lost its folder before its first round', async () => {
    const annotations = fillingFrom([{ ...makeSnapshot(1), holder: 'c', repository: '00000000000000cc-1-0' }])
    bench.api.change('/api/v1/persistentvolumes/v', () => copiedVolume({ assignment: makeAssignment(), annotations }))
    rmSync(bench.folder, { recursive: true })
    await bench.round()
    deepEqual([bench.newest.holder, bench.instants], ['c', 0])
  })

  it('says what to install on a machine without restic', async () => {
    const path = process.env['PATH']
    for (const name of ['setpriv', 'choom', 'nice', 'ionice'])
      symlinkSync(execFileSync('which', [name], { encoding: 'utf8' }).trim(), join(bench.directory, name))
    process.env['PATH'] = bench.directory
    await bench.round().finally(() => {
      process.env['PATH'] = path
    })
    deepEqual(
      bench.record.failures.map(({ kind, reason, lacksInstant }) => [kind, lacksInstant, reason]),
      [['volume', undefined, 'this node has no restic: install it there (apt install restic)']],
    )
  })

  it('sees every change by its fingerprint, and has none of a volume that was just written', async () => {
    const { signal } = new AbortController()
    const before = await fingerprintOf(bench.folder, signal, 0)
    ok(before !== undefined)
    equal(await fingerprintOf(bench.folder, signal, 0), before)
    chmodSync(join(bench.folder, 'book'), 0o600)
    notEqual(await fingerprintOf(bench.folder, signal, 0), before)
    equal(await fingerprintOf(bench.folder, signal, 60), undefined)
  })
})
