// The annotations of a replacement as the first version writes them, which every later one reads; and what is said of a
// copy.
import { deepEqual, equal, match } from 'node:assert/strict'
import { fillingFrom } from '../../../../../node/copies/model/copies.ts'
import { ageWords, choiceOf, choiceWords } from '../../../../../node/copies/model/replacing/choices.ts'
import { fillingOf } from '../../../../../node/copies/model/replacing/filling.ts'
import { runningOf } from '../../../../../node/copies/model/replacing/progress.ts'
import { makeClaim, makeVolume, onNode } from '../../../../support/volumes/volume-fixtures.ts'

const at = '2026-01-01T00:00:00Z'
const copy = { id: 'abcdef012345', round: 1, at, bytes: 1, holder: 'b', repository: '0123456789abcdef-1' }
const running = (progress: string) =>
  runningOf(
    makeClaim(
      { volumeName: 'v' },
      { annotations: { 'shoal.dev/replace-volume': 'v', 'shoal.dev/replace-progress': progress } },
    ),
  )

describe('copies / model / replacing', () => {
  it('reads the progress and the answer of version 1', () => {
    const progress = `{"version":1,"state":"running","message":"m","at":"${at}","request":"v newest","attempt":"7","from":"a","place":"b","noPlace":"","only":"","preferred":["a","b"]}`
    deepEqual(running(progress), {
      state: 'running',
      message: 'm',
      at,
      request: 'v newest',
      attempt: '7',
      from: 'a',
      place: 'b',
      noPlace: '',
      only: '',
      preferred: ['a', 'b'],
    })
    const annotations = {
      ...fillingFrom([copy]),
      'shoal.dev/filling': '{"version":1,"order":"abcdef012345","state":"filled","copy":"abcdef012345"}',
    }
    equal(fillingOf(makeVolume('v', {}, { annotations }))?.state, 'filled')
  })

  it('what people have spoilt counts as absent, and names no volume', () => {
    for (const text of [
      '{',
      'null',
      '{"version":2}',
      '{"version":1,"state":"running","request":"v newest","attempt":"x/../y"}',
    ])
      equal(running(text), undefined)
  })

  it('the newest copy is a whole one, and people are told of a newer one that is not', () => {
    const annotations = fillingFrom([{ ...copy, id: 'fedcba543210', round: 2, damage: 'a file is missing' }, copy])
    const volume = makeVolume('v', { nodeAffinity: onNode('a'), claimRef: { uid: 'c1' } }, { annotations })
    const choice = choiceOf(makeClaim({ volumeName: 'v' }), [volume], 'newest')
    const words = choice === undefined ? [] : choiceWords(choice, volume, Date.parse(at) + 240_000)
    match(words.join(' '), /The copy abcdef012345 was taken 4m ago .* The newer copy fedcba543210 may be damaged\./)
    equal(ageWords(at, Date.parse(at) - 86_400_000), 'an unknown time')
  })
})
