// Which of two runs with one key is the copy.
import { deepEqual } from 'node:assert/strict'
import { Copies } from '../../../protocol/paths/copies.ts'

/** The runs that were taken for copies, of messages given as run and time. */
function copiesAmong(...messages: readonly (readonly [number, number])[]): readonly number[] {
  const copies = new Copies()
  return [...new Set(messages.filter(([run, atMs]) => copies.heard(run, atMs)).map(([run]) => run))]
}

describe('paths / copies', () => {
  it('restarts are none, also if last words come late', () => {
    deepEqual(copiesAmong([1, 0], [2, 1_000], [1, 1_100], [2, 2_000], [3, 3_000], [3, 4_000]), [])
  })

  it('the newer of two that speak in turns is one', () => {
    deepEqual(copiesAmong([1, 0], [2, 1_000], [1, 3_000], [2, 5_000], [1, 7_000]), [2])
  })

  it('the first machine is none, though it has restarted a moment before its copy came', () => {
    const inTurns = [6_000, 8_000, 10_000, 12_000, 14_000, 16_000].map(
      (atMs, at) => [at % 2 === 0 ? 3 : 2, atMs] as const,
    )
    deepEqual(copiesAmong([1, 3_000], [2, 4_500], ...inTurns), [3])
  })
})
