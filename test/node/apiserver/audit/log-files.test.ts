// The audit log on a real disk: its bound, a line that a crash has torn, and a disk that fails.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { appendFileSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { lineOf } from '../../../../node/apiserver/audit/event-line.ts'
import { eventMostBytes, waitingMostBytes } from '../../../../node/apiserver/audit/limits.ts'
import { LogFiles } from '../../../../node/apiserver/audit/log-files.ts'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createMetrics } from '../../../../node/telemetry/metrics.ts'

const line = (number: number): Buffer => Buffer.from(`${String(number).padEnd(99_999)}\n`)

describe('apiserver / audit / log files', () => {
  let folder: string
  let metrics: ReturnType<typeof createMetrics>
  const open = (): LogFiles => new LogFiles({ logger: silentLogger, metrics }, join(folder, 'audit'))
  const paths = (): readonly string[] => readdirSync(join(folder, 'audit')).map((name) => join(folder, 'audit', name))
  const sizeOnDisk = (): number => paths().reduce((sum, path) => sum + statSync(path).size, 0)

  async function numbersIn(files: LogFiles): Promise<readonly number[]> {
    await files.flush()
    const pages = await Promise.all((await files.segments()).map(({ number }) => files.read(number, 0)))
    return pages.flatMap(({ lines }) => lines.map(Number))
  }

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-audit-'))
    metrics = createMetrics()
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  it('keeps the newest events within its size, over restarts and when the size shrinks', async () => {
    for (const first of [0, 35, 70]) {
      const files = open()
      for (let number = first; number < first + 35; number++) files.append(line(number), 4_000_000)
      await files.flush()
      ok(sizeOnDisk() <= 4_000_000)
    }
    const files = open()
    deepEqual(
      await numbersIn(files),
      Array.from({ length: 35 }, (_, at) => 70 + at),
    )
    files.append(line(105), 1_000_000)
    deepEqual(await numbersIn(files), [100, 101, 102, 103, 104, 105])
    equal(statSync(paths()[0] ?? '').mode & 0o077, 0)
  })

  it('a torn line spoils no other', async () => {
    const before = open()
    before.append(line(1), 4_000_000)
    await before.flush()
    appendFileSync(paths()[0] ?? '', '{"kind":')
    deepEqual(await numbersIn(before), [1])
    const after = open()
    after.append(line(2), 4_000_000)
    deepEqual(await numbersIn(after), [1, Number.NaN, 2])
  })

  it('counts what a disk that fails or lags loses, and goes on when it works again', async () => {
    const files = open()
    writeFileSync(join(folder, 'audit'), '')
    files.append(line(1), 4_000_000)
    await files.flush()
    rmSync(join(folder, 'audit'))
    files.append(line(2), 4_000_000)
    files.append(Buffer.alloc(waitingMostBytes + 1), 4_000_000)
    deepEqual(await numbersIn(files), [2])
    match(await metrics.text(), /apiserver_audit_error_total\{plugin="log"\} 2\n/)
  })

  it('an event that is too long loses its objects first, and says so', () => {
    const long = 'x'.repeat(eventMostBytes)
    equal(
      lineOf({ verb: 'create', requestObject: { long } }).toString(),
      '{"verb":"create","annotations":{"audit.k8s.io/truncated":"true"}}\n',
    )
    ok(lineOf({ objectRef: { name: long } }).length < 2_000)
  })

  it('keeps a long URL only for a known user', () => {
    const requestURI = 'x'.repeat(100_000)
    const users = [{}, { username: 'system:anonymous' }, { username: 'ann' }]
    const kept = users.map((user) => JSON.parse(lineOf({ user, requestURI }).toString()).requestURI.length)
    deepEqual(kept, [1_024, 1_024, 100_000])
  })
})
