// Which copy is the newest, what a volume says of its copies as the first version stored it, and how they stand.
import { deepEqual, equal } from 'node:assert/strict'
import { assignmentOf } from '../../../../node/copies/model/assignment.ts'
import { answersTo, copiesOf, failureOf, newestCopy } from '../../../../node/copies/model/copies.ts'
import { copyHealthOf } from '../../../../node/why/volumes/copy-health.ts'
import { requestsOf } from '../../../../node/copies/model/requests.ts'
import {
  copiedVolume,
  dayMs,
  makeAssignment,
  makeRepository,
  makeSnapshot,
  minuteMs,
  startMs,
} from '../../../support/copies/fixtures.ts'

const assignment = makeAssignment({ holders: ['b', 'c'] })

describe('copies / model', () => {
  it('does not recover a volume from a backup that leaves files out', () => {
    const snapshots = [makeSnapshot(1), makeSnapshot(2, undefined, { isPartial: true })]
    const volume = copiedVolume({ assignment, record: { repositories: [makeRepository('b', snapshots)] } })
    equal(newestCopy(volume)?.round, 1)
  })

  it('reads what version 1 has stored', () => {
    const volume = copiedVolume({
      annotations: {
        'shoal.dev/copy-assignment':
          '{"version":1,"key":"5f0c1d2e3a4b5c6d","holders":["b"],"avoided":{},"everyMs":300000,"since":"2026-01-01T00:00:00Z","ofClass":{"shoal.dev/copies":"2"},"requests":[{"by":"move","id":"7","to":"c"}]}',
        'shoal.dev/copy-record':
          '{"version":1,"round":4,"repositories":[{"holder":"b","name":"5f0c1d2e3a4b5c6d-1-0","snapshots":[{"id":"3f9a1c07b2de","round":4,"at":"2026-01-01T00:15:00Z","bytes":12,"tags":["backup/1"]}],"checkedAt":"2026-01-01T00:00:00Z"}],"failures":[{"holder":"c","tags":["move/7"],"reason":"c is gone","kind":"holder","since":"2026-01-01T00:15:00Z","tries":2}]}',
        'copy-now.shoal.dev/move': '{"version":1,"id":"7","to":"c"}',
      },
    })
    deepEqual([assignmentOf(volume)?.holders, assignmentOf(volume)?.requests], [['b'], requestsOf(volume)])
    deepEqual(
      answersTo(volume, { by: 'backup', id: '1' }).map(({ id, holder, repository }) => [id, holder, repository]),
      [['3f9a1c07b2de', 'b', '5f0c1d2e3a4b5c6d-1-0']],
    )
    deepEqual(
      [failureOf(volume, { by: 'move', id: '7' })?.tries, failureOf(volume, { by: 'move', id: '8' })],
      [2, undefined],
    )
    const filled = copiedVolume({
      annotations: {
        'shoal.dev/fill-from':
          '{"version":1,"copies":[{"id":"3f9a1c07b2de","round":4,"at":"2026-01-01T00:15:00Z","bytes":12,"holder":"b","repository":"5f0c1d2e3a4b5c6d-1-0"}]}',
      },
    })
    equal(newestCopy(filled)?.id, '3f9a1c07b2de')
  })

  it('goes by rounds, not by times, and takes a damaged copy last', () => {
    const repositories = [
      makeRepository('b', [makeSnapshot(1, startMs + 100 * dayMs)]),
      makeRepository('c', [makeSnapshot(2)]),
      makeRepository('d', [makeSnapshot(3)], { damage: 'a file is missing' }),
    ]
    deepEqual(
      copiesOf(copiedVolume({ assignment, record: { repositories } })).map(({ holder }) => holder),
      ['c', 'b', 'd'],
    )
    equal(newestCopy(copiedVolume({ assignment, record: { repositories: repositories.slice(2) } })), undefined)
  })

  it('takes from a record no repository of another key, and nothing that could be a path or an option', () => {
    const repositories = [
      makeRepository('b', [makeSnapshot(1)], { name: '00000000000000bb-1-0' }),
      makeRepository('b', [makeSnapshot(1)], { name: '00000000000000aa-1/../..' }),
      makeRepository('b', [makeSnapshot(1, startMs, { id: '--help' })]),
    ]
    deepEqual(copiesOf(copiedVolume({ assignment, record: { repositories } })), [])
    for (const text of ['{', 'null', '{"version":2}', '{"version":1,"repositories":7}'])
      deepEqual(copiesOf(copiedVolume({ assignment, annotations: { 'shoal.dev/copy-record': text } })), [])
  })

  it('calls a copy overdue after two intervals and ten minutes, also one that never came', () => {
    const copied = copiedVolume({
      assignment,
      record: { repositories: [makeRepository('b', [makeSnapshot(1, startMs + dayMs)])] },
    })
    deepEqual(
      [19, 21].map((minutes) => copyHealthOf(copied, startMs + dayMs + minutes * minuteMs)?.isOverdue),
      [false, true],
    )
    deepEqual(
      [19, 21].map((minutes) => copyHealthOf(copiedVolume({ assignment }), startMs + minutes * minuteMs)?.isOverdue),
      [false, true],
    )
    equal(copyHealthOf(copiedVolume({ assignment: makeAssignment({ everyMs: undefined }) }), startMs), undefined)
  })
})
