// The verdict: who is named, who is excluded, and for how long. The simulator has whole runs (sim/lasting).
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { maxHealthRecords } from '../../../protocol/health/limits.ts'
import { isCurrent, type Observation, planHealth } from '../../../protocol/health/plan.ts'
import { type HealthCause, healthCauses, type HealthRecord } from '../../../protocol/health/types.ts'

const nowMs = 1_800_000_000_000

function node(peer: string, lasted: { [cause in HealthCause]?: number } = {}, more: Partial<Observation> = {}) {
  const symptoms = healthCauses.flatMap((cause) => (lasted[cause] === undefined ? [] : { cause, forMs: lasted[cause] }))
  return { peer, role: 'peer', isLive: true, symptoms, wellForMs: 0, hasLease: true, ...more } satisfies Observation
}

const verdicts = (observations: readonly Observation[], records: readonly HealthRecord[] = []): readonly string[] =>
  planHealth(records, observations, nowMs)
    .filter(isCurrent)
    .map(({ peer, cause, isExcluded }) => `${peer} ${cause} ${isExcluded ? 'excluded' : 'reported'}`)

const excluded: HealthRecord = { peer: 'a', cause: 'runtime', sinceMs: nowMs - 99_000, isExcluded: true, relapses: 0 }

describe('protocol / health / plan', () => {
  it('names a symptom after 10 s, and the cause before its effects', () => {
    assert.deepEqual(verdicts([node('a', { runtime: 9_999 }), node('b')]), [])
    assert.deepEqual(verdicts([node('a', { runtime: 10_000 }), node('b')]), ['a runtime excluded'])
    const starved = node('a', { runtime: 30_000, diskErrors: 30_000, descriptors: 10_000 })
    assert.deepEqual(verdicts([starved, node('b')]), ['a descriptors excluded'])
  })

  it('names a fork before its effects, and ends that as soon as the node is well', () => {
    const forked = node('a', { replication: 20_000, noLease: 20_000, forked: 10_000 })
    assert.deepEqual(verdicts([forked, node('b')]), ['a forked excluded'])
    const back = [node('a', {}, { wellForMs: 1000 }), node('b')]
    assert.deepEqual(verdicts(back, [{ ...excluded, cause: 'forked' }]), [])
    assert.deepEqual(verdicts(back, [excluded]), ['a runtime excluded'])
  })

  it('only reports a node whose duties nobody can take', () => {
    const ill = node('a', { slowDisk: 10_000 })
    for (const other of [{ isLive: false }, { role: 'witness' }, { role: 'guest' }] as const) {
      assert.deepEqual(verdicts([ill, node('b', {}, other)]), ['a slowDisk reported'])
    }
    assert.deepEqual(verdicts([node('a', { runtime: 10_000 }), node('b', {}, { role: 'guest' })]), [
      'a runtime excluded',
    ])
  })

  it('excludes nobody for a symptom that most have, however briefly', () => {
    const slow = [node('a', { slowDisk: 10_000 }), node('b', { slowDisk: 2_500 }), node('c')]
    assert.deepEqual(verdicts(slow), ['a slowDisk reported'])
  })

  it('ends an exclusion when the last healthy node falls ill or dies, and not for a moment of trouble', () => {
    const ill = node('a', { runtime: 99_000 })
    assert.deepEqual(verdicts([ill, node('b', { runtime: 3_000 })], [excluded]), ['a runtime excluded'])
    assert.deepEqual(verdicts([ill, node('b', {}, { isLive: false })], [excluded]), ['a runtime reported'])
    const both = verdicts([ill, node('b', { firewall: 10_000 })], [excluded])
    assert.deepEqual(both, ['a runtime reported', 'b firewall reported'])
  })

  it('doubles the time to recover with each relapse, and forgets a node after an hour or when it is removed', () => {
    const after = (wellForMs: number) => [node('a', {}, { wellForMs }), node('b')]
    assert.deepEqual(verdicts(after(239_000), [{ ...excluded, relapses: 2 }]), ['a runtime excluded'])
    const recovered = planHealth([{ ...excluded, relapses: 2 }], after(240_000), nowMs)
    assert.deepEqual(recovered, [{ ...excluded, relapses: 2, isExcluded: false, recoveredMs: nowMs }])
    assert.equal(planHealth(recovered, [node('a', { firewall: 10_000 })], nowMs + 1)[0]?.relapses, 3)
    assert.deepEqual(planHealth(recovered, after(0), nowMs + 3_600_000), [])
    assert.deepEqual(planHealth([excluded], [node('b')], nowMs), [])
  })

  it('holds a lease for lost until this leader has granted one', () => {
    const lost = [{ ...excluded, hasNoLease: true } as const]
    assert.equal(planHealth(lost, [node('a', {}, { hasLease: false })], nowMs)[0]?.hasNoLease, true)
    assert.equal(planHealth(lost, [node('a')], nowMs)[0]?.hasNoLease, undefined)
  })

  it('records no more nodes than its limit', () => {
    const all = Array.from({ length: 1000 }, (_, at) => node(`n${at}`, { noLease: 10_000 }))
    assert.equal(planHealth(planHealth([], all, nowMs), all, nowMs).length, maxHealthRecords)
  })

  it('always leaves a live node to take duties, and changes nothing when it is asked again', async () => {
    const lasted = fc.dictionary(fc.constantFrom(...healthCauses), fc.constantFrom(1_000, 20_000), { maxKeys: 2 })
    const role = fc.constantFrom('peer', 'peer', 'guest', 'witness')
    const rounds = fc.array(fc.array(fc.record({ lasted, role, isLive: fc.boolean() }), { maxLength: 5 }))
    await fc.assert(
      fc.property(rounds, (all) => {
        let records: readonly HealthRecord[] = []
        for (const round of all) {
          const seen = round.map(({ lasted: its, ...more }, at) => node(`n${at}`, its, more))
          records = planHealth(records, seen, nowMs)
          const live = seen.filter((one) => one.isLive && one.role !== 'witness')
          const isFree = ({ peer }: Observation) => !records.some((one) => one.peer === peer && one.isExcluded)
          assert.ok(live.length === 0 || live.some(isFree))
          assert.deepEqual(planHealth(records, seen, nowMs), records)
        }
      }),
    )
  })
})
