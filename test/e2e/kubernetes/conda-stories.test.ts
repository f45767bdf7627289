// A seeded sample of the stories that hold Shoal's controllers and scheduler against the real ones.
// conda-stories.long.test.ts has all.
import { seededRandom } from '../../../protocol/base/random.ts'
import { stories } from '../../compare/stories/all.ts'
import { itTellsTheSame } from '../../compare/stories/suite.ts'

const sampleSize = 24

describe('e2e / kubernetes / a sample of the stories', () => {
  const random = seededRandom(43)
  const drawn = stories
    .filter(({ isSlow }) => isSlow !== true)
    .map((story) => ({ story, lot: random.integer(1_000_000) }))
  itTellsTheSame(
    drawn
      .sort((a, b) => a.lot - b.lot)
      .slice(0, sampleSize)
      .map(({ story }) => story),
  )
})
