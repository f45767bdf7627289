// What becomes of the assignment of a volume that its claim has no more, and which keys count as used.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { timestamp } from '../../../../node/base/clock.ts'
import { planAssignment } from '../../../../node/copies/controller/plan.ts'
import { type SweepView, verdictOn } from '../../../../node/copies/controller/sweep-plan.ts'
import { assignmentAnnotation, assignmentOf } from '../../../../node/copies/model/assignment.ts'
import { copyBeforeRollback, fillAnnotation } from '../../../../node/copies/api.ts'
import { type Copy, fillingFrom } from '../../../../node/copies/model/copies.ts'
import { bucketHolder, keySecretName } from '../../../../node/copies/model/names.ts'
import { requesting } from '../../../../node/copies/model/requests.ts'
import { copiedAt } from '../../../../node/objects/volumes/snapshots.ts'
import {
  copiedVolume,
  dayMs,
  makeAssignment,
  makeRepository,
  makeSnapshot,
  startMs,
  testKey,
} from '../../../support/copies/fixtures.ts'
import { importedVolume, makeClaim, makeNode, reportingNode } from '../../../support/volumes/volume-fixtures.ts'

describe('copies / controller / plan', () => {
  it('ends the rounds of a volume whose claim has got another, and keeps its key and its record', () => {
    const plan = planAssignment({
      volume: copiedVolume({ assignment: makeAssignment(), record: {} }),
      claim: makeClaim({ volumeName: 'successor' }, { annotations: { 'shoal.dev/copies': '1' } }),
      storageClass: undefined,
      nodes: [makeNode('a'), makeNode('b')],
      load: () => 0,
      hasBucket: false,
      key: testKey,
      sources: [],
      nowMs: startMs,
    })
    ok(plan.kind === 'annotate')
    deepEqual(Object.keys(plan.annotations), [assignmentAnnotation])
    const after = assignmentOf(
      copiedVolume({ annotations: { [assignmentAnnotation]: plan.annotations[assignmentAnnotation] ?? '' } }),
    )
    deepEqual([after?.key, after?.holders, after?.everyMs], [testKey, [], undefined])
  })

  it('copies an imported volume for a backup, and to no other node', () => {
    const plan = planAssignment({
      volume: importedVolume({}, requesting({ by: 'backup', to: bucketHolder, id: '1' })),
      claim: makeClaim({ volumeName: 'pv' }, { annotations: { 'shoal.dev/copies': '1' } }),
      storageClass: undefined,
      nodes: [makeNode('n1'), makeNode('n2')],
      load: () => 0,
      hasBucket: true,
      key: testKey,
      sources: [],
      nowMs: startMs,
    })
    ok(plan.kind === 'annotate')
    const after = assignmentOf(importedVolume({}, plan.annotations))
    deepEqual([after?.holders, after?.requests.map(({ to }) => to)], [[], [bucketHolder]])
  })

  it('a moved volume names the copies from before a rollback for as long as they are spared', () => {
    const source = { holder: 'b', repository: '00000000000000bb-1-0' }
    const spared = { ...makeSnapshot(1, startMs - dayMs, { setBackAt: timestamp(startMs) }), ...source }
    function dropsSources(copies: readonly Copy[], days: number): boolean {
      const volume = copiedVolume({
        assignment: makeAssignment(),
        record: { repositories: [makeRepository('b', [makeSnapshot(1)])] },
        annotations: { ...fillingFrom(copies), [copiedAt]: timestamp(startMs) },
      })
      const plan = planAssignment({
        volume,
        claim: makeClaim({ volumeName: 'v' }, { annotations: { 'shoal.dev/copies': '1' } }),
        storageClass: undefined,
        nodes: [makeNode('a'), makeNode('b')],
        load: () => 0,
        hasBucket: false,
        key: testKey,
        sources: [],
        nowMs: startMs + days * dayMs,
      })
      const drops = plan.kind === 'annotate' && plan.annotations[fillAnnotation] === null
      equal(copyBeforeRollback(volume, startMs + days * dayMs) === undefined, drops)
      return drops
    }
    const moved = [{ ...makeSnapshot(2), ...source }, spared]
    const recovered = [spared, { ...spared, holder: 'c' }]
    deepEqual([dropsSources(moved, 29), dropsSources(moved, 30), dropsSources(recovered, 29)], [false, true, true])
  })

  it('keeps the repositories of a volume that is gone while undo can bring it back, or another is filled from them', () => {
    const repository = `${testKey}-1-0`
    const annotations = {
      'shoal.dev/volume': 'v',
      'shoal.dev/cluster': 'ours',
      'shoal.dev/unused-since': timestamp(startMs - 9 * dayMs),
    }
    const view: SweepView = {
      cluster: 'ours',
      keys: [{ metadata: { name: keySecretName(testKey), annotations } }],
      volumes: [],
      nodes: [],
      nowMs: startMs,
    }
    const onPeer = { holder: 'b', repositories: [repository] }
    equal(verdictOn(onPeer, repository, view), 'remove')
    equal(
      verdictOn(onPeer, repository, {
        ...view,
        nodes: [reportingNode('a', { deleted: [{ volume: 'v', claim: 'default/data', deletedMs: 1 }] })],
      }),
      'keep',
    )
    equal(
      verdictOn(onPeer, repository, {
        ...view,
        volumes: [copiedVolume({ annotations: fillingFrom([{ ...makeSnapshot(1), holder: 'b', repository }]) })],
      }),
      'keep',
    )
    equal(verdictOn({ ...onPeer, holder: bucketHolder }, repository, { ...view, cluster: 'restored' }), 'foreign')
    equal(verdictOn(onPeer, repository, { ...view, keys: [] }), 'keyless')
  })

  it('removes no repository of a holder before the one that replaces it is there', () => {
    const [before, after] = [`${testKey}-1-0`, `${testKey}-2-0`]
    const volume = copiedVolume({
      assignment: makeAssignment(),
      record: { round: 2, repositories: [makeRepository('b', [makeSnapshot(2)], { name: after })] },
    })
    const view: SweepView = {
      cluster: 'ours',
      keys: [{ metadata: { name: keySecretName(testKey) } }],
      volumes: [volume],
      nodes: [],
      nowMs: startMs,
    }
    equal(verdictOn({ holder: 'b', repositories: [before] }, before, view), 'keep')
    equal(verdictOn({ holder: 'b', repositories: [before, after] }, before, view), 'remove')
  })
})
