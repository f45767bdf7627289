// How long `shoal doctor` asks before it reports a missing path.
import { deepEqual } from 'node:assert/strict'
import { setImmediate } from 'node:timers/promises'
import { askUntilSettled } from '../../../node/tunnel/member/questions.ts'
import { type Said, tunnelFindings } from '../../../node/tunnel/report.ts'
import type { PathKind } from '../../../protocol/paths/types.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const answering = (name: string, to: string, kind: PathKind): Said => ({
  name,
  endpoints: [],
  view: { nat: 'unknown', isMapped: false, paths: [{ to, kind, mtu: 1420 }] },
})

/** The codes of the findings, and the time of the last question, if the members answer like this over time. */
async function examined(answersAt: (elapsedMs: number) => readonly Said[]) {
  const clock = new ManualClock()
  const startMs = clock.bootMs()
  let lastAskedMs = 0
  const asking = askUntilSettled(clock, async () => {
    lastAskedMs = clock.bootMs() - startMs
    return answersAt(lastAskedMs)
  })
  for (let step = 0; step < 100; step++) {
    await setImmediate()
    clock.advance(100)
  }
  return { codes: tunnelFindings('a', await asking).map(({ code }) => code), lastAskedMs }
}

describe('tunnel / questions of the doctor', () => {
  const downFor = (downMs: number) => (elapsedMs: number) => [
    answering('a', 'b', 'lan'),
    answering('b', 'a', elapsedMs < downMs ? 'none' : 'lan'),
  ]

  it('asks once if all paths work', async () => {
    deepEqual(await examined(downFor(0)), { codes: [], lastAskedMs: 0 })
  })

  it('does not report a path that is down for a second at one end', async () => {
    deepEqual(await examined(downFor(1_000)), { codes: [], lastAskedMs: 1_000 })
  })

  it('reports a path that stays down for five seconds', async () => {
    deepEqual(await examined(downFor(Infinity)), { codes: ['path-missing'], lastAskedMs: 5_000 })
  })

  it('reports the path to a member that does not answer at once', async () => {
    const answers = [answering('a', 'b', 'none'), { name: 'b', endpoints: [], view: undefined }]
    deepEqual(await examined(() => answers), { codes: ['path-missing'], lastAskedMs: 0 })
  })
})
