// Plays what the real server was asked in test/compare/recordings.ts to Shoal's API server: defaults, errors and
// patches. The whole answer must be the recorded one, but for the known differences.
import { deepEqual, ok } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { differencesOf } from '../compare/differences.ts'
import type { KnownDifference } from '../compare/known/types.ts'
import { knownDifferences } from '../compare/known-differences.ts'
import { conversationFiles, play } from '../compare/recordings.ts'
import type { Conversation } from '../compare/recordings.ts'
import { differenceLines, tally } from '../compare/report.ts'
import { startShoal } from '../compare/shoal-server.ts'

describe('golden / answers', function () {
  this.timeout(120_000)
  let shoal: Awaited<ReturnType<typeof startShoal>>
  before(async () => void (shoal = await startShoal()))
  after(() => shoal.end())

  const explained = new Set<KnownDifference>()

  for (const file of conversationFiles) {
    it(`are the recorded ${file}`, async () => {
      const lines = readFileSync(join(import.meta.dirname, `facts/${file}.jsonl`), 'utf8')
        .trimEnd()
        .split('\n')
      const recorded = lines.map((line): Conversation => JSON.parse(line))
      const ours = (await play(shoal.server, file, recorded)).flatMap(({ steps }) => steps)
      const real = recorded.flatMap(({ id, steps }) => steps.map(({ answer }) => ({ id, answer })))
      const outcomes = real.map(({ id, answer }, at) => ({
        id,
        differences: differencesOf(answer, ours[at]?.answer ?? { code: 0, body: {}, warnings: [] }),
      }))
      ok(outcomes.length > 100)
      const counted = tally(outcomes)
      for (const [known, count] of counted.covered) if (count > 0) explained.add(known)
      deepEqual(differenceLines(counted, Number.POSITIVE_INFINITY, 300), [])
    })
  }

  it('differ in each way that is known of them alone', () => {
    deepEqual(
      knownDifferences
        .filter((known) => known.inRecordings === true && !explained.has(known))
        .map(({ reason }) => reason),
      [],
    )
  })
})
