// Which volumes are deleted, set aside or opened after a replacement, and which Pods are ended.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { planPod } from '../../../../node/copies/replacing/pod-plan.ts'
import { planLeftVolume } from '../../../../node/copies/replacing/volume-plan.ts'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../../node/objects/generated/core-v1.ts'
import { claimToRemake } from '../../../../node/objects/volumes/annotations.ts'
import { sourcesOf } from '../../../../node/copies/model/copies.ts'
import { requesting } from '../../../../node/copies/model/requests.ts'
import {
  moveFinalizer,
  moving,
  previousVolume,
  replacedBy,
  whyClosed,
} from '../../../../node/objects/volumes/replacement.ts'
import { setAside } from '../../../../node/objects/volumes/set-aside.ts'
import {
  annotated,
  claimWith,
  copyOf,
  deleted,
  filledFrom,
  idleClaim,
  newName,
  successorWith,
  volumeWith,
} from './views.ts'
import { startMs } from '../../../support/copies/fixtures.ts'
import { makeClaim, makeUser } from '../../../support/volumes/volume-fixtures.ts'

function next(volume: PersistentVolume, claim: PersistentVolumeClaim | undefined): string {
  const step = planLeftVolume({ volume, claim, nowMs: startMs })?.step
  if (step?.kind !== 'volume') return step?.kind === 'discard' ? 'is deleted' : 'stays'
  return whyClosed(annotated(volume, step.annotations)) ?? 'is opened'
}

describe('copies / replacing / volume plan', () => {
  const old = volumeWith(copyOf(1))
  const replaced = annotated(old, { [replacedBy]: newName })
  const moved = annotated(replaced, { [moving]: 'true' })
  const aside = annotated(old, { [setAside]: 'then' })
  const abandoned = annotated(old, { [claimToRemake]: '{}' })
  const filled = filledFrom(copyOf(1))
  const switched = makeClaim({ volumeName: newName }, { annotations: { [previousVolume]: 'v' } })
  const elsewhere = makeClaim({ volumeName: 'third' })
  const namesake = makeClaim({ volumeName: newName }, { uid: 'c2' })

  for (const [what, volume, claim, expected] of [
    ['a volume in use', old, idleClaim, 'stays'],
    ['a volume during its move', moved, claimWith(), 'stays'],
    ['a volume whose move has failed', moved, idleClaim, 'is opened'],
    [
      'a volume whose first pass has failed',
      annotated(old, requesting({ by: 'move', id: '1' })),
      idleClaim,
      'is opened',
    ],
    ['a volume that has moved', moved, switched, 'is deleted'],
    ['a moved volume that is being deleted', deleted(moved), switched, 'stays'],
    ['a moving volume whose claim got a third one', moved, elsewhere, 'stays'],
    ['a moving volume whose claim is gone', moved, undefined, 'stays'],
    ['a moving volume whose claim is another of that name', moved, namesake, 'stays'],
    ['a volume that a copy has replaced', replaced, switched, 'is set aside'],
    ['a replaced volume whose claim is gone', replaced, undefined, 'is set aside'],
    ["a claim's previous volume without any mark", old, switched, 'is set aside'],
    ['a volume that is set aside', aside, switched, 'stays'],
    ['a volume to which its claim has returned', aside, idleClaim, 'is opened'],
    ['the new volume of a running attempt', filled, claimWith(), 'stays'],
    ['the new volume of an earlier attempt', filled, claimWith({}, { attempt: '2' }), 'is deleted'],
    ['the new volume of a failed attempt', filled, idleClaim, 'is deleted'],
    ['a new volume that its claim has', filled, switched, 'is opened'],
    ['an unfilled volume that its claim has', successorWith([copyOf(1)]), switched, 'stays'],
    ['a filled volume that replaces none', annotated(filled, { 'shoal.dev/replaces': null }), switched, 'stays'],
    ['a new volume whose claim is gone', filled, undefined, 'is opened'],
    ['an unfilled volume whose claim is gone', successorWith([copyOf(1)]), undefined, 'is deleted'],
    ['an abandoned volume with copies', abandoned, namesake, 'is set aside'],
    ['an abandoned volume without copies', annotated(volumeWith(), { [claimToRemake]: '{}' }), namesake, 'stays'],
    ['an abandoned volume before its claim is made anew', abandoned, undefined, 'stays'],
    ['an abandoned volume whose old claim is still there', abandoned, elsewhere, 'stays'],
    ['the volume of an earlier claim of that name', old, namesake, 'stays'],
  ] as const) {
    it(`${what} ${expected}`, () => equal(next(volume, claim), expected))
  }

  it('a new volume counts neither on unreadable copies nor on those of its own peer', () => {
    const volume = successorWith([copyOf(3, 'c'), copyOf(2), copyOf(2, 'c'), copyOf(1, 'c')], {
      state: 'filled',
      copy: copyOf(2),
    })
    const step = planLeftVolume({ volume, claim: switched, nowMs: startMs })?.step
    ok(step?.kind === 'volume')
    deepEqual(
      sourcesOf(annotated(volume, step.annotations)).map(({ holder, round }) => holder + round),
      ['c2', 'c1'],
    )
  })
})

describe('copies / replacing / pod plan', () => {
  const pod: Pod = { ...makeUser('data', 'a'), metadata: { creationTimestamp: '2026-01-01T00:00:00Z' } }
  const done = claimWith({}, { state: 'done' })

  it('ends only a Pod that was sent to the old peer and waits there', () => {
    equal(planPod(pod, [done]), 'end')
    const later = { ...pod, metadata: { creationTimestamp: '2026-01-01T00:00:01Z' } }
    for (const other of [later, deleted(pod), makeUser('data', 'b'), { ...pod, status: { phase: 'Running' } }])
      equal(planPod(other, [done]), undefined)
    equal(planPod(pod, [claimWith(), claimWith({}, { state: 'done', place: 'a' })]), undefined)
  })

  it('holds an evicted Pod while one of its claims moves', () => {
    const held = { ...pod, metadata: { finalizers: [moveFinalizer] } }
    equal(planPod(held, [idleClaim, claimWith()]), undefined)
    equal(planPod(held, [idleClaim, deleted(claimWith())]), 'release')
    equal(planPod(pod, [idleClaim]), undefined)
  })
})
