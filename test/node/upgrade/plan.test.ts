// The steps of an upgrade, one by one, as the leader decides them.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { Machine } from '../../../node/upgrade/machines.ts'
import { otherProcessors, owes, planUpgrade, standing, turnMostMs } from '../../../node/upgrade/plan.ts'
import type { Attempt, Wish } from '../../../node/upgrade/records.ts'

const build = (id: string) => ({ id, version: '1.0.0', level: 2, processor: 'x64' })
const hash = 'ab'.repeat(32)

/** Three machines run `old`; a votes and leads. */
const wish = (more: Partial<Wish> = {}): Wish => ({
  id: 'w',
  build: build('new'),
  package: { hash, sizeBytes: 1 },
  aim: 'forward',
  reached: false,
  from: { a: 'old', b: 'old', c: 'old' },
  unready: [],
  passed: [],
  sinceMs: 0,
  ...more,
})
const machine = (peer: string, runs = 'old', more: Partial<Machine> = {}, attempt?: Omit<Attempt, 'id'>): Machine => ({
  peer,
  name: peer,
  leads: peer === 'a',
  votes: true,
  state: 'alive',
  ready: true,
  report: { build: build(runs), holds: hash, ...(attempt === undefined ? {} : { attempt: { id: 'w', ...attempt } }) },
  ...more,
})
const well = (peer: string, more: Partial<Machine> = {}): Machine =>
  machine(peer, 'new', more, { aim: 'forward', outcome: 'well' })
const undone = (peer: string, more: Partial<Machine> = {}): Machine =>
  machine(peer, 'old', more, { aim: 'forward', outcome: 'undone', reason: 'it broke' })

/** What changes in the wish, or what is waited for. */
function next(now: Wish, machines: readonly Machine[], nowMs = 0): unknown {
  const step = planUpgrade(now, machines, nowMs)
  if (step.kind === 'wait') return step.for
  const { aim, reached, turn, passed, why } = step.wish
  return { aim, reached, turn, passed, ...(why === undefined ? {} : { why }) }
}
const forward = (more: object) => ({ aim: 'forward', reached: false, turn: undefined, passed: [], ...more })

describe('upgrade / plan', () => {
  it('those that do not vote come first, the leader last, each when the one before is well', () => {
    const machines = [machine('a'), machine('b'), machine('c', 'old', { votes: false })]
    deepEqual(next(wish(), machines), forward({ turn: 'c' }))
    equal(next(wish({ turn: 'c' }), machines), 'c, whose turn it is')
    deepEqual(next(wish({ turn: 'c' }), [machine('a'), machine('b'), well('c')]), forward({}))
    equal(next(wish(), [machine('a'), machine('b'), well('c', { ready: false })]), 'c to be well again')
    deepEqual(next(wish(), [machine('a'), machine('b'), well('c')]), forward({ turn: 'b' }))
    deepEqual(next(wish(), [machine('a'), well('b'), well('c')]), forward({ turn: 'a' }))
    deepEqual(next(wish(), [well('a'), well('b'), well('c')]), forward({ reached: true }))
  })

  it('nobody begins before all that are there have the package, and while one is in doubt', () => {
    equal(
      next(wish(), [machine('a'), machine('b', 'old', { report: { build: build('old'), holds: '' } })]),
      'b to have the package',
    )
    equal(next(wish(), [machine('a'), machine('b', 'old', { state: 'suspect' })]), 'word of b')
  })

  it('all go back when one does, when it does not return, and when it is not well', () => {
    deepEqual(next(wish({ turn: 'b' }), [machine('a'), undone('b'), well('c')]), {
      aim: 'back',
      reached: false,
      turn: undefined,
      passed: [],
      why: 'b: it broke',
    })
    const lost = [machine('a'), machine('b', 'old', { state: 'gone' }, { aim: 'forward', outcome: 'begun' }), well('c')]
    equal(next(wish({ turn: 'b' }), lost, turnMostMs), 'b, whose turn it is')
    match(
      JSON.stringify(next(wish({ turn: 'b' }), lost, turnMostMs + 1)),
      /"aim":"back".*b: it was not back within 15 minutes/,
    )
    match(
      JSON.stringify(next(wish(), [machine('a'), well('b', { ready: false })], turnMostMs + 1)),
      /"aim":"back".*b: not well/,
    )
    // It was no better before.
    deepEqual(next(wish({ unready: ['b'] }), [machine('a'), well('b', { ready: false })]), forward({ turn: 'a' }))
  })

  it('back again one after the other, until nobody runs the new build', () => {
    const back = wish({ aim: 'back', why: 'b: it broke' })
    const machines = [well('a'), undone('b'), well('c')]
    deepEqual(next(back, machines), { aim: 'back', reached: false, turn: 'c', passed: [], why: 'b: it broke' })
    const returned = machine('c', 'old', {}, { aim: 'back', outcome: 'well' })
    deepEqual(next({ ...back, turn: 'c' }, [well('a'), undone('b'), returned]), {
      aim: 'back',
      reached: false,
      turn: undefined,
      passed: [],
      why: 'b: it broke',
    })
    deepEqual(next(back, [machine('a'), undone('b'), returned]), {
      aim: 'back',
      reached: true,
      turn: undefined,
      passed: [],
      why: 'b: it broke',
    })
    // One that does not manage to stays as it is, and does not keep the others.
    const stays = machine('c', 'new', {}, { aim: 'back', outcome: 'undone', reason: 'no' })
    deepEqual(next(back, [well('a'), undone('b'), stays]), {
      aim: 'back',
      reached: false,
      turn: 'a',
      passed: [],
      why: 'b: it broke',
    })
  })

  it('a machine that was off gets its turn when it returns, and no other goes back for it', () => {
    const off = [well('a'), well('b'), machine('c', 'old', { state: 'gone' })]
    deepEqual(next(wish(), off), forward({ reached: true }))
    const reached = wish({ reached: true })
    equal(next(reached, off), 'machines that are off')
    deepEqual(next(reached, [well('a'), well('b'), machine('c')]), forward({ reached: true, turn: 'c' }))
    deepEqual(next({ ...reached, turn: 'c' }, [well('a'), well('b'), undone('c')]), forward({ reached: true }))
    equal(next(reached, [well('a'), well('b'), undone('c')]), 'machines that are off')
    deepEqual(
      next({ ...reached, turn: 'c' }, [well('a'), well('b'), machine('c')], turnMostMs + 1),
      forward({ reached: true, passed: ['c'] }),
    )
  })

  it('one that goes off before it began loses its turn, and nothing else', () => {
    deepEqual(next(wish({ turn: 'b' }), [machine('a'), machine('b', 'old', { state: 'gone' })]), forward({}))
    deepEqual(next(wish({ turn: 'b' }), [machine('a')]), forward({}))
  })

  it('what somebody installed since is left alone', () => {
    equal(owes(wish(), machine('b', 'newest')), false)
    equal(owes(wish(), machine('joined-since')), false)
    equal(owes(wish({ aim: 'back', from: { b: 'new' } }), machine('b', 'new')), false)
  })

  it('a machine with another processor is left as it is, and nobody waits for it', () => {
    const pi = (runs: string): Machine =>
      machine('pi', runs, { report: { build: { ...build(runs), processor: 'arm64' }, holds: '' } })
    const now = wish({ from: { a: 'old' } })
    deepEqual(next(now, [machine('a'), pi('old')]), forward({ turn: 'a' }))
    deepEqual(next(now, [well('a'), pi('old')]), forward({ reached: true }))
    equal(standing(now, pi('old')).text, 'keeps its version: the package is for another type of processor')
    deepEqual(otherProcessors(now.build, [well('a'), pi('old')]), [{ name: 'pi', processor: 'arm64' }])
    equal(standing(now, pi('new')).text, 'runs the new version')
    deepEqual(otherProcessors(now.build, [well('a'), pi('new')]), [])
  })

  it('an abort waits for the machine that is at it', () => {
    const aborted = wish({ why: 'enough', turn: 'b' })
    equal(next(aborted, [machine('a'), machine('b')]), 'b, whose turn it is')
    deepEqual(next({ ...aborted, turn: 'b' }, [machine('a'), well('b')]), forward({ why: 'enough' }))
    deepEqual(next(wish({ why: 'enough' }), [machine('a'), well('b')]), {
      aim: 'back',
      reached: false,
      turn: undefined,
      passed: [],
      why: 'enough',
    })
  })

  it('says of each machine where it stands', () => {
    const says = (now: Wish, of: Machine): string => standing(now, of).text
    deepEqual(
      [machine('b'), well('b'), undone('b'), machine('b', 'old', { state: 'gone' }), machine('b', 'other')].map((of) =>
        says(wish(), of),
      ),
      [
        'has the package',
        'runs the new version',
        'went back to the version that it had: it broke',
        'is off, and gets the new version when it returns',
        'runs another version, which somebody has installed since',
      ],
    )
    equal(says(wish({ turn: 'b' }), machine('b')), 'is being upgraded')
    equal(says(wish({ aim: 'back' }), undone('b')), 'runs the version that it had')
  })
})
