// Whose turn it is to reboot, and what the others are told to wait for.
import { deepEqual, equal, match } from 'node:assert/strict'
import { rebootMostMs, rebootPauseMs, rebootSettleMs } from '../../../../node/upgrade/limits.ts'
import type { Machine } from '../../../../node/upgrade/machines.ts'
import { rebootFindings } from '../../../../node/upgrade/reboots/findings.ts'
import { planReboots, type RebootView } from '../../../../node/upgrade/reboots/plan.ts'
import type { RebootRequest, Reboots, Turn } from '../../../../node/upgrade/reboots/records.ts'

const build = { id: 'b', version: '1', level: 8, processor: 'x64' }
const asks = { bootId: 'first' }
const machine = (name: string, reboot?: RebootRequest, more: Partial<Machine> = {}): Machine => ({
  peer: name,
  name,
  leads: false,
  votes: true,
  state: 'alive',
  ready: true,
  report: { build, holds: '', ...(reboot === undefined ? {} : { reboot }) },
  ...more,
})
const none: Reboots = { version: 1, past: {}, notes: {} }
const inTurn = (stage: Turn['stage']): Reboots => ({ ...none, turn: { peer: 'a', bootId: 'first', stage, sinceMs: 0 } })
const plan = (before: Reboots, machines: readonly Machine[], more: Partial<RebootView> = {}): Reboots =>
  planReboots(before, {
    machines,
    budgets: () => ({ toDrain: 0, forbidding: undefined }),
    heldBy: undefined,
    nowMs: 0,
    ...more,
  })
const others = [machine('b', asks), machine('c')]

describe('upgrade / reboots / plan', () => {
  it('one at a time: guests first, the leader last', () => {
    const { turn, notes } = plan(none, [
      machine('a', asks, { leads: true }),
      machine('b', asks),
      machine('c'),
      machine('guest', asks, { votes: false }),
    ])
    deepEqual([turn?.peer, notes['a'], notes['c']], ['guest', 'it waits to reboot: it is the turn of guest', undefined])
    equal(plan(none, [machine('a', asks, { leads: true }), ...others]).turn?.peer, 'b')
  })

  it('a voter waits while the others would be no majority; one that votes alone does not, nor does a guest', () => {
    const off = machine('c', undefined, { state: 'gone' })
    const { turn, notes } = plan(none, [machine('a', asks), machine('b'), off])
    deepEqual([turn, notes['a']], [undefined, 'it waits to reboot: the other voters would have no quorum without c'])
    equal(plan(none, [machine('a', asks)]).turn?.peer, 'a')
    equal(plan(none, [machine('a'), machine('b'), off, machine('guest', asks, { votes: false })]).turn?.peer, 'guest')
    equal(plan(inTurn('draining'), [machine('a', asks), machine('b'), off]).turn, undefined)
  })

  it('waits for its window, an upgrade and a disruption budget, and says so', () => {
    const note = (request: RebootRequest, more: Partial<RebootView>): string | undefined =>
      plan(none, [machine('a', request)], more).notes['a']
    equal(note({ ...asks, waitsFor: 'Sun 03:00-05:00' }, {}), 'it waits to reboot: its window is Sun 03:00-05:00')
    equal(note(asks, { heldBy: 'an upgrade is under way' }), 'it waits to reboot: an upgrade is under way')
    equal(
      note(asks, { budgets: () => ({ toDrain: 1, forbidding: 'shop/db' }) }),
      'it waits to reboot: the disruption budget shop/db lets none of its Pods go',
    )
  })

  it('gets leave once it is drained, and loses its turn if that takes too long', () => {
    const machines = [machine('a', asks), ...others]
    const budgets = (name: string) =>
      name === 'a' ? { toDrain: 1, forbidding: 'shop/db' } : { toDrain: 0, forbidding: undefined }
    equal(plan(inTurn('draining'), machines).turn?.stage, 'rebooting')
    equal(plan(inTurn('draining'), machines, { budgets }).turn?.stage, 'draining')
    const late = plan(inTurn('draining'), machines, { budgets, nowMs: rebootMostMs })
    match(
      late.notes['a'] ?? '',
      /its last turn failed \(the disruption budget shop\/db has not let its Pods go within 15 minutes\)/,
    )
    equal(plan(late, machines, { nowMs: rebootMostMs }).turn?.peer, 'b')
  })

  it('a machine that does not come back stops the others until it is removed', () => {
    const { turn, notes } = plan(
      inTurn('rebooting'),
      [machine('a', asks, { state: 'gone' }), ...others, machine('d'), machine('e')],
      { nowMs: 100 * rebootPauseMs },
    )
    equal(turn?.peer, 'a')
    match(notes['a'] ?? '', /NOT BACK from its reboot after 15 minutes/)
    const levelsAt = (nowMs: number) =>
      rebootFindings({ ...inTurn('rebooting'), notes }, [machine('a'), ...others], nowMs).map(({ level }) => level)
    deepEqual([levelsAt(0), levelsAt(rebootMostMs)], [[], ['broken']])
    equal(plan(inTurn('rebooting'), [...others, machine('d')]).turn?.peer, 'b')
  })

  it('a system that asks again after each boot gets one turn a day', () => {
    const machines = [machine('a', { bootId: 'second' })]
    const returned = plan(inTurn('rebooting'), machines)
    equal(plan(returned, machines).turn?.stage, 'returned')
    const over = plan(returned, machines, { nowMs: rebootSettleMs })
    equal(
      plan(over, machines, { nowMs: rebootPauseMs }).notes['a'],
      'it waits to reboot: it has rebooted less than 20 hours ago',
    )
    equal(plan(over, machines, { nowMs: rebootSettleMs + rebootPauseMs }).turn?.bootId, 'second')
  })

  it('a reboot that is refused ends the turn', () => {
    const { turn, notes } = plan(inTurn('rebooting'), [machine('a', { ...asks, failure: 'inhibited' })])
    equal(turn, undefined)
    match(notes['a'] ?? '', /its last turn failed \(inhibited\)/)
  })
})
