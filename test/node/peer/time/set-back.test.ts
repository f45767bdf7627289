// What a state does when the agreed time is set back: the same on every peer and after every restart, and nothing is
// lost to it.
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { authorKey, encodeAuthor } from '../../../../node/store/journal/author.ts'
import { Journal } from '../../../../node/store/journal/journal.ts'
import { openStore } from '../../../../node/store/level-store.ts'
import { historyMs } from '../../../../node/store/limits.ts'
import type { Entry } from '../../../../protocol/message/entry.ts'
import { StateMachine } from '../../../../protocol/state/machine.ts'
import { timeKey } from '../../../../protocol/state/rows.ts'
import { EntryMaker, put } from '../../../contract/store.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const nowMs = Date.UTC(2026, 0, 1)
const futureMs = nowMs + 100 * 86_400_000

describe('peer / time / set back', () => {
  const make = new EntryMaker()
  const at = (timeMs: number, key: string): Entry => {
    make.timeMs = timeMs
    return make.writes(put(key, '{}'), {
      kind: 'put',
      key: authorKey,
      value: encodeAuthor({ user: 'ann', agent: 'kubectl' }),
      terminating: false,
    })
  }
  const map = (name: string): string => `/registry/core/configmaps/default/${name}`
  const entries = [
    at(futureMs, map('a')),
    at(nowMs, map('b')),
    at(nowMs + 1, timeKey),
    at(nowMs, map('c')),
    at(nowMs + historyMs + 2, map('d')),
  ]

  it('only by its own transaction, so that earlier logs are replayed as they were', () => {
    const machine = new StateMachine()
    assert.deepEqual(
      entries.map((entry) => machine.apply(entry).timeMs),
      [futureMs, futureMs, nowMs + 1, nowMs + 1, nowMs + historyMs + 2],
    )
  })

  it('the journal goes on, has nothing twice after a replay, and history forgets as ever', async () => {
    const base = mkdtempSync(join(tmpdir(), 'shoal-time-'))
    try {
      for (const state of ['first', 'replayed']) {
        const journal = new Journal(silentLogger, { directory: join(base, 'journal'), mostBytes: 1 << 20 })
        const store = await openStore(
          { clock: new ManualClock(), logger: silentLogger, metrics: noMetrics },
          { directory: join(base, state), recorder: journal },
        )
        for (const entry of entries) {
          store.apply([entry])
          await journal.flush()
        }
        const revisions: number[] = []
        for await (const { revision } of journal.entries(0)) revisions.push(revision)
        assert.deepEqual(revisions, [1, 2, 3, 4])
        assert.equal(store.oldestRevision(), 3)
        await store.close()
      }
    } finally {
      rmSync(base, { recursive: true, force: true })
    }
  })
})
