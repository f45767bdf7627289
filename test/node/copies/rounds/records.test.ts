// What the record keeps of holders that were replaced and repositories that are damaged, and how it counts failures.
import { deepEqual } from 'node:assert/strict'
import { timestamp } from '../../../../node/base/clock.ts'
import { currentAt, tidied, withFailure } from '../../../../node/copies/rounds/records.ts'
import type { CopyRecord, Repository } from '../../../../node/copies/model/record.ts'
import {
  dayMs,
  makeAssignment,
  makeRepository,
  makeSnapshot,
  minuteMs,
  startMs,
} from '../../../support/copies/fixtures.ts'

const recordWith = (...repositories: readonly Repository[]): CopyRecord => ({ round: 9, repositories, failures: [] })

/** The repositories that are left some days after a round, in which the holders are these. */
function left(record: CopyRecord, holders: readonly string[], days: number): readonly string[] {
  const assignment = makeAssignment({ holders })
  return tidied(tidied(record, assignment, startMs), assignment, startMs + days * dayMs).repositories.map(
    ({ name }) => name,
  )
}

describe('copies / rounds / records', () => {
  const old = makeRepository('b', [makeSnapshot(1)], { name: 'old' })

  it('keeps the copies of a former holder until three days after the new one has its own', () => {
    deepEqual(left(recordWith(old, makeRepository('c', [], { name: 'new' })), ['c'], 99), ['old', 'new'])
    deepEqual(left(recordWith(old), [], 99), ['old'])
    const both = recordWith(old, makeRepository('c', [makeSnapshot(9)], { name: 'new' }))
    deepEqual([left(both, ['c'], 2), left(both, ['c'], 3)], [['old', 'new'], ['new']])
  })

  it('keeps a damaged repository until it is replaced, and no more than two', () => {
    const damaged = (name: string): Repository => ({ ...old, name, damage: 'a file is missing' })
    deepEqual(left(recordWith(damaged('first')), ['b'], 99), ['first'])
    deepEqual(left(recordWith(damaged('first'), damaged('second'), damaged('third')), ['b'], 0), ['second', 'third'])
    deepEqual(left(recordWith(damaged('first'), makeRepository('b', [makeSnapshot(9)], { name: 'new' })), ['b'], 3), [
      'new',
    ])
  })

  it('sends no further copies to a damaged repository', () => {
    const damaged = { ...old, damage: 'a file is missing' }
    deepEqual([currentAt([old], 'b'), currentAt([damaged], 'b')], [old, undefined])
  })

  it('counts failures in a row, anew for a new request, and remembers since when a holder fails', () => {
    const failure = { holder: 'b', kind: 'holder', reason: 'b is gone' } as const
    const twice = withFailure(withFailure(recordWith(), failure, startMs), failure, startMs + minuteMs)
    const requested = withFailure(twice, { ...failure, tags: ['move/1'] }, startMs + 2 * minuteMs)
    deepEqual(
      [twice, requested].map(({ failures: [one] }) => [one?.tries, one?.since]),
      [
        [2, timestamp(startMs)],
        [1, timestamp(startMs)],
      ],
    )
  })

  it('retires no repository before all holders have a copy', () => {
    const record = recordWith(makeRepository('b', [makeSnapshot(1)]), makeRepository('c', [makeSnapshot(9)]))
    deepEqual(left(record, ['c', 'd'], 99).length, 2)
  })

  it('does not thin out a repository that has got no new copy', () => {
    const record = recordWith(makeRepository('c', [makeSnapshot(1), makeSnapshot(2)]))
    deepEqual(tidied(record, makeAssignment(), startMs).repositories[0]?.snapshots.length, 2)
  })

  it('drops a repository with copies only for later damaged ones of the same holder', () => {
    const of = (holder: string, name: string, damage?: string): Repository =>
      makeRepository(holder, [makeSnapshot(1)], { name, damage })
    const empty = [makeRepository('d', []), makeRepository('e', [], { damage: 'bad' })]
    const record = recordWith(of('b', '1', 'bad'), of('b', '2', 'bad'), of('b', '3'), of('c', '4', 'bad'), ...empty)
    deepEqual(left(record, ['b', 'c', 'e'], 0), ['1', '2', '3', '4'])
  })

  it('counts the failures of each holder on its own, while it is one', () => {
    const failing = (record: CopyRecord, holder: string, index: number): CopyRecord =>
      withFailure(record, { holder, reason: '', kind: 'full', tags: ['move/1'] }, startMs - index * minuteMs)
    const { failures } = tidied(
      ['b', 'c', 'b', 'd'].reduce(failing, recordWith()),
      makeAssignment({ holders: ['b', 'c'] }),
      startMs,
    )
    deepEqual(
      failures.map(({ holder, tries }) => holder + tries),
      ['c1', 'b2'],
    )
    deepEqual(failures[1]?.since, timestamp(startMs - 2 * minuteMs), 'the clock was set back')
  })
})
