// What keeps the cluster from giving up or deleting a volume by itself.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { planLoss, whyNotMovable } from '../../../../node/copies/replacing/loss.ts'
import { claimNotedOn, planVolume } from '../../../../node/controllers/persistent-volume/volume-plan.ts'
import { comeBackSetting, copiesSetting, oneLineSetting } from '../../../../node/copies/model/settings.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../node/objects/generated/core-v1.ts'
import { tieAnnotation } from '../../../../node/objects/pods/tie.ts'
import {
  abandonVolume,
  claimToRemake,
  folderFinalizer,
  provisionedBy,
  volumeProtection,
} from '../../../../node/objects/volumes/annotations.ts'
import { unfencedAnnotation } from '../../../../node/objects/volumes/fencing.ts'
import { setAside } from '../../../../node/objects/volumes/set-aside.ts'
import { annotated, claimWith, copyOf, deleted, idleClaim, nodesWithout, volumeWith } from './views.ts'
import {
  atHome,
  makeClaim,
  makeClass,
  makeNode,
  makeUser,
  onInternet,
} from '../../../support/volumes/volume-fixtures.ts'

const volume = volumeWith(copyOf(1))

describe('copies / giving up a volume', () => {
  const storageClass = makeClass({ metadata: { annotations: { 'shoal.dev/on-peer-loss': 'recreate' } } })
  const view: Parameters<typeof planLoss>[0] = { claim: idleClaim, storageClass, nodes: nodesWithout('a'), users: [] }
  const isGivenUp = (fields: Partial<typeof view>, lost = volume): boolean =>
    planLoss({ ...view, ...fields }, lost) !== undefined

  it('not while its Pods may still write, unless a person has removed the machine', () => {
    const unfenced = annotated(volume, { [unfencedAnnotation]: '' })
    deepEqual(
      [isGivenUp({}), isGivenUp({}, unfenced), isGivenUp({ nodes: [makeNode('b')] }, unfenced)],
      [true, false, true],
    )
    const tied = annotated(makeUser('data', 'a'), { [tieAnnotation]: 'v1/uid-web/1' })
    match(whyNotMovable({ ...view, users: [tied] }, volume) ?? '', /has not confirmed/)
    equal(whyNotMovable({ ...view, users: [{ ...tied, status: { phase: 'Failed' } }] }, volume), undefined)
  })

  it('not on the only public machine, if the line of the others may be what is down', () => {
    const nodes = [
      onInternet(makeNode('a', { gone: true })),
      atHome(makeNode('b'), 'home'),
      onInternet(makeNode('c', { gone: true })),
    ]
    ok(!isGivenUp({ nodes }))
    ok(isGivenUp({ nodes: [...nodes, onInternet(makeNode('d'))] }))
    ok(isGivenUp({ nodes, claim: annotated(idleClaim, { [oneLineSetting]: 'true' }) }))
  })

  it('not if the claim is to come back from a copy that it has', () => {
    const claim = annotated(idleClaim, { [copiesSetting]: '2', [comeBackSetting]: '2m' })
    deepEqual(
      [isGivenUp({ claim: claimWith() }), isGivenUp({ claim }), isGivenUp({ claim }, volumeWith())],
      [false, false, true],
    )
  })

  it('notes the claim before it deletes it, and forgets that if the peer returns', () => {
    const asking = { ...view, claim: annotated(idleClaim, { [abandonVolume]: 'v', own: 'x' }) }
    const step = planLoss(asking, volume)?.step
    ok(step?.kind === 'remember')
    const noted = annotated(volume, { [claimToRemake]: step.text ?? null })
    deepEqual(claimNotedOn(noted)?.metadata.annotations, { own: 'x' })
    equal(planLoss(asking, noted)?.step?.kind, 'delete')
    deepEqual(planLoss({ ...view, nodes: nodesWithout() }, noted)?.step, {
      kind: 'remember',
      volume: noted,
      text: undefined,
    })
  })
})

describe('copies / deleting a volume', () => {
  const finalizers = [volumeProtection, folderFinalizer, 'other']
  const released = { ...volume, metadata: { ...volume.metadata, finalizers }, status: { phase: 'Released' } }
  const elsewhere = makeClaim({ volumeName: 'other' })
  const stepOf = (one: PersistentVolume, claim?: PersistentVolumeClaim) =>
    planVolume({ volume: one, claim, nodes: [makeNode('b')] }).step
  const withSpec = (spec: PersistentVolume['spec']): PersistentVolume => ({
    ...released,
    spec: { ...released.spec, ...spec },
  })

  it('never one that is set aside, until somebody deletes it', () => {
    const aside = annotated(released, { [setAside]: 'then' })
    for (const claim of [undefined, elsewhere]) {
      equal(stepOf(aside, claim), undefined)
      deepEqual(stepOf(deleted(aside), claim), { kind: 'finalizers', finalizers: ['other'] })
    }
  })

  it("never one that is retained, another provisioner's, or reserved for a claim", () => {
    equal(stepOf(withSpec({ persistentVolumeReclaimPolicy: 'Retain' }), elsewhere)?.kind, 'unbind')
    equal(stepOf(annotated(released, { [provisionedBy]: 'other' }), elsewhere), undefined)
    deepEqual(stepOf(withSpec({ claimRef: { name: 'data', uid: '' } })), { kind: 'phase', phase: 'Available' })
    equal(stepOf({ ...withSpec({ persistentVolumeReclaimPolicy: 'Recycle' }), status: { phase: 'Failed' } }), undefined)
  })

  it('protects one until it is released', () => {
    for (const one of [volume, annotated(volume, { [setAside]: 'then' })])
      deepEqual(stepOf(deleted(one), elsewhere), { kind: 'phase', phase: 'Released' })
    equal(stepOf(deleted({ ...volume, spec: {} })), undefined)
    equal(stepOf(deleted(released), elsewhere)?.kind, 'finalizers')
  })
})
