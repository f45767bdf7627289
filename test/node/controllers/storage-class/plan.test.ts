// When the cluster's own class is made, and whether it is the default.
import { deepEqual, equal } from 'node:assert/strict'
import { planStorageClass } from '../../../../node/controllers/storage-class/plan.ts'
import { copiedClass } from '../../../../node/copies/model/settings.ts'
import { makeClass } from '../../../support/volumes/volume-fixtures.ts'

describe('controllers / storage class / plan', () => {
  it('makes it once, also in clusters that began without it', () => {
    equal(planStorageClass(undefined, [], [copiedClass]).kind, 'nothing')
    equal(planStorageClass({ metadata: { name: 'kube-system' } }, [], [copiedClass]).kind, 'make')
    equal(planStorageClass({ metadata: { name: 'kube-system', annotations: { 'shoal.dev/local-path-made': 'true', 'shoal.dev/copied-made': 'true' } } }, [], [copiedClass], 8).kind, 'nothing')
  })

  it('makes the class with copies when all peers can make them, and not as the default', () => {
    const upgraded = { metadata: { name: 'kube-system', annotations: { 'shoal.dev/local-path-made': 'true' } } }
    equal(planStorageClass(upgraded, [], [copiedClass], 7).kind, 'later')
    const plan = planStorageClass(upgraded, [], [copiedClass], 8)
    deepEqual(plan.kind === 'make' && [plan.storageClass.metadata, plan.storageClass.parameters], [{ name: 'copied' }, { 'shoal.dev/copies': '2' }])
  })

  it('lets claims grow, as folders know no size', () => {
    const plan = planStorageClass({ metadata: { name: 'kube-system' } }, [], [copiedClass])
    equal(plan.kind === 'make' && plan.storageClass.allowVolumeExpansion, true)
  })

  it('leaves the default to a class that is it already', () => {
    const theirs = makeClass({ metadata: { name: 'theirs', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } } })
    const plan = planStorageClass({ metadata: { name: 'kube-system' } }, [theirs], [copiedClass])
    deepEqual(plan.kind === 'make' ? plan.storageClass.metadata.annotations : 'none', {})
  })
})
