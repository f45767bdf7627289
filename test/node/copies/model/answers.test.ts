// Which copies and failures of a record count for a request, a holder and a new volume.
import { deepEqual } from 'node:assert/strict'
import { answersTo, failureAt, fillingFrom, sourcesOf } from '../../../../node/copies/model/copies.ts'
import {
  copiedVolume,
  makeAssignment,
  makeRepository,
  makeSnapshot,
  startMs,
} from '../../../support/copies/fixtures.ts'

describe('copies / model / answers', () => {
  it('only a whole copy that was taken for a request answers it', () => {
    const snapshots = ['move/1', 'move/2'].map((tag, index) => makeSnapshot(index + 1, startMs, { tags: [tag] }))
    const repositories = [makeRepository('b', snapshots), makeRepository('c', snapshots, { damage: 'bad' })]
    const answers = answersTo(copiedVolume({ assignment: makeAssignment(), record: { repositories } }), {
      by: 'move',
      id: '2',
    })
    deepEqual(
      answers.map(({ holder, round }) => holder + round),
      ['b2'],
    )
  })

  it("a failure is one holder's", () => {
    const volume = copiedVolume({ record: { failures: [{ holder: 'b', kind: 'full', reason: '', tries: 1 }] } })
    deepEqual([failureAt(volume, 'b')?.kind, failureAt(volume, 'c')], ['full', undefined])
  })

  it('no volume is filled from a repository whose name is a path', () => {
    deepEqual(
      sourcesOf(copiedVolume({ annotations: fillingFrom([{ ...makeSnapshot(1), holder: 'b', repository: '../x' }]) })),
      [],
    )
  })
})
