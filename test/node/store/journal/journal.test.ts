// The journal keeps what people did, across restarts and torn ends, and never takes more than its bound.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { createHash } from 'node:crypto'
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { authorKey, encodeAuthor } from '../../../../node/store/journal/author.ts'
import type { JournalEntry } from '../../../../node/store/journal/entry.ts'
import { Journal } from '../../../../node/store/journal/journal.ts'
import { keyOf } from '../../../../node/store/history.ts'
import { openStore } from '../../../../node/store/level-store.ts'
import { persistDelayMs } from '../../../../node/store/limits.ts'
import type { StateStore } from '../../../../node/store/types.ts'
import type { Write } from '../../../../protocol/message/transaction.ts'
import { EntryMaker, put, text } from '../../../contract/store.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const maps = '/registry/core/configmaps/default/'
/** Text that hardly becomes shorter. */
const noise = (seed: number): string =>
  Array.from({ length: 8 }, (_, part) => createHash('sha256').update(`${seed}/${part}`).digest('base64')).join('')
const by = (user: string): Write => ({
  kind: 'put',
  key: authorKey,
  value: encodeAuthor({ user, agent: 'kubectl' }),
  terminating: false,
})

describe('store / journal', () => {
  let base: string
  let journal: Journal
  let store: StateStore
  let clock: ManualClock
  let make: EntryMaker

  const open = async (mostBytes = 1 << 20): Promise<void> => {
    journal = new Journal(silentLogger, { directory: join(base, 'journal'), mostBytes })
    store = await openStore(
      { clock, logger: silentLogger, metrics: noMetrics },
      { directory: join(base, 'state'), recorder: journal },
    )
  }
  const all = async (sinceMs = 0): Promise<readonly JournalEntry[]> => {
    const entries: JournalEntry[] = []
    for await (const entry of journal.entries(sinceMs)) entries.push(entry)
    return entries
  }
  const shown = async (): Promise<readonly string[]> =>
    (await all()).flatMap((entry) =>
      entry.events.map(
        (event) =>
          `${entry.by?.user ?? '-'} ${keyOf(event).split('/').at(-1)}: ${text(event.previous?.value) ?? ''} > ${event.kind === 'put' ? text(event.value.value) : ''}`,
      ),
    )
  const files = (): readonly string[] =>
    readdirSync(join(base, 'journal'))
      .filter((name) => name.endsWith('.journal'))
      .sort()
      .map((name) => join(base, 'journal', name))

  beforeEach(async () => {
    base = mkdtempSync(join(tmpdir(), 'shoal-journal-'))
    clock = new ManualClock()
    make = new EntryMaker()
    await open()
  })
  afterEach(async () => {
    await store.close()
    rmSync(base, { recursive: true, force: true })
  })

  it('keeps what somebody wrote with what was before, and what the cluster deletes', async () => {
    store.apply([
      make.writes(put(`${maps}a`, '1'), by('ann')),
      make.put(`${maps}a`, '2'),
      make.writes(put(`${maps}a`, '3'), by('ben')),
      make.del(`${maps}a`),
      make.writes(put('/registry/coordination.k8s.io/leases/x/y', '1'), by('ann')),
    ])
    deepEqual(await shown(), ['ann a:  > 1', 'ben a: 2 > 3', '- a: 3 > '])
  })

  it('leaves out Pods that their controllers remove, and keeps the beginning of an end', async () => {
    const pods = '/registry/core/pods/default/'
    const ends = (key: string): Write => ({
      kind: 'put',
      key,
      value: new TextEncoder().encode('ends'),
      terminating: true,
    })
    store.apply([
      make.put(`${pods}managed`, '{"metadata":{"ownerReferences":[{"controller":true}]}}'),
      make.put(`${pods}bare`, '{}'),
      make.del(`${pods}managed`),
      make.writes(ends(`${pods}bare`)),
      make.writes(ends(`${pods}bare`)),
      make.del(`${pods}bare`),
    ])
    deepEqual(await shown(), ['- bare: {} > ends', '- bare: ends > '])
  })

  it('reads what the first version with a journal wrote', async () => {
    await store.close()
    cpSync(join(import.meta.dirname, 'format-1.journal'), join(base, 'journal/0000000001.journal'))
    await open()
    deepEqual(await shown(), ['ann a: {"data":{"a":"1"}} > {"data":{"a":"2"}}', '- a: {"data":{"a":"2"}} > '])
    deepEqual(
      (await all()).map(({ index, timeMs, revision, by: author, missedSinceMs }) => [
        index,
        timeMs,
        revision,
        author?.command,
        missedSinceMs,
      ]),
      [
        [7, 1_700_000_000_000, 2, 'kubectl apply', undefined],
        [9, 1_700_000_001_000, 3, undefined, 1_699_999_999_000],
      ],
    )
  })

  it('is there after a kill, and knows what is applied again', async () => {
    const entries = ['1', '2', '3', '4'].map((value) => make.writes(put(`${maps}a`, value), by('ann')))
    store.apply(entries.slice(0, 2))
    await store.close()
    cpSync(join(base, 'state'), join(base, 'older'), { recursive: true })
    await open()
    store.apply(entries.slice(2, 3))
    await store.close()
    // Killed before the state was on disk: the log has the third entry once more.
    rmSync(join(base, 'state'), { recursive: true })
    cpSync(join(base, 'older'), join(base, 'state'), { recursive: true })
    await open()
    store.apply(entries.slice(2))
    deepEqual(await shown(), ['ann a:  > 1', 'ann a: 1 > 2', 'ann a: 2 > 3', 'ann a: 3 > 4'])
  })

  it('passes over a torn end, and goes on after it', async () => {
    for (const value of ['1', '2']) {
      store.apply([make.writes(put(`${maps}a`, value), by('ann'))])
      await store.flush()
    }
    const [file = ''] = files()
    const whole = statSync(file).size
    await store.close()
    truncateSync(file, whole - 5)
    await open()
    deepEqual(await shown(), ['ann a:  > 1'])
    appendFileSync(file, 'noise')
    store.apply([make.writes(put(`${maps}b`, '3'), by('ann'))])
    await store.flush()
    deepEqual(await shown(), ['ann a:  > 1', 'ann b:  > 3'])
  })

  it('reads nothing of a damaged frame and what is behind it', async () => {
    store.apply([make.writes(put(`${maps}a`, '1'), by('ann'))])
    await store.flush()
    store.apply([make.writes(put(`${maps}a`, '2'), by('ann'))])
    await store.flush()
    const [file = ''] = files()
    const bytes = readFileSync(file)
    bytes[30] = (bytes[30] ?? 0) ^ 1
    writeFileSync(file, bytes)
    deepEqual(await shown(), [])
  })

  it('forgets the oldest first, and never takes more than it may', async () => {
    await store.close()
    await open(64 * 1024)
    for (let round = 0; round < 400; round++) {
      make.timeMs += 1_000
      store.apply([make.writes(put(`${maps}${round}`, noise(round)), by('ann'))])
      clock.advance(persistDelayMs)
      await store.flush()
    }
    const sizeBytes = files().reduce((sum, file) => sum + statSync(file).size, 0)
    ok(sizeBytes <= 64 * 1024 && sizeBytes > 32 * 1024, String(sizeBytes))
    const kept = await all()
    equal(kept.at(-1)?.timeMs, make.timeMs)
    equal(kept.length, ((kept.at(-1)?.timeMs ?? 0) - (kept[0]?.timeMs ?? 0)) / 1_000 + 1)
    deepEqual(journal.reach(), { oldestMs: kept[0]?.timeMs, sizeBytes, mostBytes: 64 * 1024 })
  })

  it('says what it missed when a state came from another peer', async () => {
    store.apply([make.writes(put(`${maps}a`, '1'), by('ann'))])
    const source = await openStore(
      { clock, logger: silentLogger, metrics: noMetrics },
      { directory: join(base, 'source') },
    )
    const other = new EntryMaker()
    other.timeMs = 9_000
    source.apply([other.put(`${maps}a`, '1'), other.put(`${maps}a`, '2')])
    const snapshot = await source.snapshot()
    const sink = await store.receive(snapshot.mark)
    for (let number = 0; number < snapshot.chunks; number++) await sink.add(number, await snapshot.chunk(number))
    await sink.finish()
    await source.close()
    deepEqual(
      (await all()).map(({ timeMs, missedSinceMs }) => [timeMs, missedSinceMs]),
      [
        [5_000, undefined],
        [9_000, 5_000],
      ],
    )
  })

  it('changes rows where they lie', async () => {
    store.apply([make.writes(put(`${maps}a`, 'old'), by('ann')), make.writes(put(`${maps}a`, 'new'), by('ann'))])
    await journal.rewrite(
      (row) => ({ ...row, value: new TextEncoder().encode(text(row.value)?.toUpperCase()) }),
      'capitals',
    )
    equal(await journal.rewrittenFor(), 'capitals')
    deepEqual(await shown(), ['ann a:  > OLD', 'ann a: OLD > NEW'])
  })

  it('is removed by a bound of nothing', async () => {
    store.apply([make.writes(put(`${maps}a`, '1'), by('ann'))])
    await store.close()
    await open(0)
    store.apply([make.writes(put(`${maps}a`, '2'), by('ann'))])
    await store.flush()
    equal(existsSync(join(base, 'journal')), false)
    deepEqual(await all(), [])
  })
})
