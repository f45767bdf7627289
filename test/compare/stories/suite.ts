// Stories as tests: both sides are started once, and the stories are played side by side.
import { deepEqual } from 'node:assert/strict'
import { play } from './all.ts'
import { startRealSide } from './real-side.ts'
import { startShoalSide } from './shoal-side.ts'
import type { Finding, Sides, Story } from './stage.ts'

/** Only sides that differ wait so long. */
const patienceMs = 30_000

/** One test for each story, in the suite that is being described. */
export function itTellsTheSame(stories: readonly Story[]): void {
  let sides: Sides
  let findings: readonly Promise<readonly Finding[]>[]

  before(async () => {
    const [real, shoal] = await Promise.all([startRealSide(), startShoalSide()])
    sides = { real, shoal }
    findings = play(stories, sides, { suffix: 'story', patienceMs })
  })

  after(() => Promise.all([sides.real.stop(), sides.shoal.stop()]))

  for (const [at, { name }] of stories.entries()) it(name, async () => deepEqual(await findings[at], []))
}
