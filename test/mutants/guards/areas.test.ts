// The lists of the mutation tests are sound, and CI's sample has the guards that volumes depend on most.
import { deepEqual, doesNotThrow, throws } from 'node:assert/strict'
import { acceptedIn, accepts, parseAccepted } from './accepted.ts'
import { areas, filesOf, mutantsOf, sample } from './areas.ts'

const volumeGuards = [
  'obstacleOf: request.source === current && isGone -> false',
  'obstacleOf: request.source === current && isToBeFilled(volume) -> false',
  'obstacleOf: successorOf(attempt)?.metadata.deletionTimestamp !== undefined -> false',
  "obstacleOf: request.because === 'peer-loss' && !isGone -> false",
  'obstacleOf: held !== undefined -> false',
  'run: await draft.write() -> deleted',
  'run: await keepUp(',
  'deliver: await instants.whenUnused(',
  'backUp: await this.#checkStill(',
  'backUp: await this.#verify(',
]

describe('mutants / guards / areas', () => {
  it('names only files that exist', () => {
    for (const { sources, tests } of [...areas, ...sample])
      doesNotThrow(() => filesOf([...sources, ...tests].map((line) => line.replace(/ .*/, ''))))
    throws(() => filesOf(['node/{main,renamed}.ts']), /renamed\.ts, which does not exist/)
  })

  it('accepts no survivor without a reason', () => {
    for (const { name } of areas) doesNotThrow(() => acceptedIn(name))
    deepEqual(parseAccepted('a.ts\n  # Why.\n  f: x -> true\n'), ['a.ts f: x -> true'])
    throws(() => parseAccepted('a.ts\n  # Why.\nb.ts\n  f: x -> true\n'), /without a reason/)
  })

  it('has the guards of volumes in the sample, and accepts none of them', () => {
    const entries = sample.flatMap(({ name }) => acceptedIn(name))
    const tried = sample.flatMap(mutantsOf).filter(({ id }) => !entries.some((entry) => accepts(entry, id)))
    deepEqual(
      volumeGuards.filter((guard) => !tried.some(({ id }) => id.includes(guard))),
      [],
    )
  })
})
