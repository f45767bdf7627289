// Rotation of logs on real files and the fake runtime.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mock } from 'node:test'
import { removeLog, rotateLogs, shiftLogs } from '../../../../node/kubelet/logs/rotation.ts'
import { FakeRuntime } from '../../../support/kubelet/fake-runtime.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { makeContainer } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / logs / rotation', () => {
  let folder: string
  let logs: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-rotate-'))
    logs = join(folder, 'default_web_uid-1/main')
    mkdirSync(logs, { recursive: true })
  })
  afterEach(() => rmSync(folder, { recursive: true, force: true }))

  it('renames what is too large and tells the runtime', async () => {
    const runtime = new FakeRuntime(new ManualClock())
    runtime.containers.set('a', makeContainer({ id: 'a' }))
    writeFileSync(join(logs, '0.log'), 'x'.repeat(11))
    await rotateLogs(folder, runtime, { fileBytes: 10, filesKept: 2 })
    deepEqual([readdirSync(logs), runtime.calls], [['0.log.1'], ['reopenLog main']])
  })
  it('leaves small logs and ended containers alone', async () => {
    const runtime = new FakeRuntime(new ManualClock())
    runtime.containers.set('a', makeContainer({ id: 'a' }))
    writeFileSync(join(logs, '0.log'), 'x'.repeat(10))
    await rotateLogs(folder, runtime, { fileBytes: 10, filesKept: 2 })
    runtime.containers.set('a', makeContainer({ id: 'a', state: 'exited' }))
    await rotateLogs(folder, runtime, { fileBytes: 1, filesKept: 2 })
    deepEqual([readdirSync(logs), runtime.calls], [['0.log'], []])
  })
  it('by an earlier list calls the runtime only for a large log, and spares that of an ended container', async () => {
    const runtime = new FakeRuntime(new ManualClock())
    const lists = mock.method(runtime, 'listContainers').mock
    const rotateAbove = (fileBytes: number): Promise<void> =>
      rotateLogs(folder, runtime, { fileBytes, filesKept: 2 }, [makeContainer({ id: 'a' })])
    writeFileSync(join(logs, '0.log'), 'x'.repeat(10))
    await rotateAbove(10)
    equal(lists.callCount(), 0)
    runtime.containers.set('a', makeContainer({ id: 'a', state: 'exited' }))
    await rotateAbove(1)
    deepEqual([readdirSync(logs), runtime.calls], [['0.log'], []])
    runtime.containers.set('a', makeContainer({ id: 'a' }))
    await rotateAbove(1)
    deepEqual([readdirSync(logs), runtime.calls], [['0.log.1'], ['reopenLog main']])
  })
  it('keeps a number of old ones', async () => {
    for (const text of ['1', '2', '3', '4']) {
      writeFileSync(join(logs, '0.log'), text)
      await shiftLogs(logs, '0.log', 2)
    }
    deepEqual(readdirSync(logs).sort(), ['0.log.1', '0.log.2'])
    equal(readFileSync(join(logs, '0.log.2'), 'utf8'), '3')
  })
  it('of one container goes on when that of another fails, and what the runtime was not told it is told at the next look', async () => {
    const runtime = new FakeRuntime(new ManualClock())
    const beside = join(folder, 'default_web_uid-1/side')
    mkdirSync(beside)
    for (const [name, path] of [['main', logs], ['side', beside]] as const) {
      runtime.containers.set(name, makeContainer({ id: name, name }))
      writeFileSync(join(path, '0.log'), 'x'.repeat(11))
    }
    runtime.failures.set('reopenLog', 'busy')
    await rejects(rotateLogs(folder, runtime, { fileBytes: 10, filesKept: 2 }), /busy/)
    deepEqual([readdirSync(logs), readdirSync(beside)], [['0.log.1'], ['0.log.1']])
    runtime.failures.clear()
    runtime.calls.length = 0
    await rotateLogs(folder, runtime, { fileBytes: 10, filesKept: 2 })
    deepEqual([readdirSync(logs), runtime.calls], [['0.log.1'], ['reopenLog main', 'reopenLog side']])
  })
  it('leaves nothing when the log is removed', async () => {
    for (const name of ['1.log', '1.log.1', '1.log.2', '11.log']) writeFileSync(join(logs, name), '')
    await removeLog(join(logs, '1.log'))
    deepEqual(readdirSync(logs), ['11.log'])
  })
})
