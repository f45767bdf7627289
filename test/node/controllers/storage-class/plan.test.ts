// When the cluster's own class is made, and whether it is the default.
import { deepEqual, equal } from 'node:assert/strict'
import { planStorageClass } from '../../../../node/controllers/storage-class/plan.ts'
import { makeClass } from '../../../support/volumes/volume-fixtures.ts'

describe('controllers / storage class / plan', () => {
  it('makes it once, also in clusters that began without it', () => {
    equal(planStorageClass(undefined, []).kind, 'nothing')
    equal(planStorageClass({ metadata: { name: 'kube-system' } }, []).kind, 'make')
    equal(planStorageClass({ metadata: { name: 'kube-system', annotations: { 'shoal.dev/local-path-made': 'true', 'shoal.dev/copied-made': 'true' } } }, [], 8).kind, 'nothing')
  })

  it('makes the class with copies when all peers can make them, and not as the default', () => {
    const upgraded = { metadata: { name: 'kube-system', annotations: { 'shoal.dev/local-path-made': 'true' } } }
    equal(planStorageClass(upgraded, [], 7).kind, 'later')
    const plan = planStorageClass(upgraded, [], 8)
    deepEqual(plan.kind === 'make' && [plan.storageClass.metadata, plan.storageClass.parameters], [{ name: 'copied' }, { 'shoal.dev/copies': '2' }])
  })

  it('lets claims grow, as folders know no size', () => {
    const plan = planStorageClass({ metadata: { name: 'kube-system' } }, [])
    equal(plan.kind === 'make' && plan.storageClass.allowVolumeExpansion, true)
  })

  it('leaves the default to a class that is it already', () => {
    const theirs = makeClass({ metadata: { name: 'theirs', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } } })
    const plan = planStorageClass({ metadata: { name: 'kube-system' } }, [theirs])
    deepEqual(plan.kind === 'make' ? plan.storageClass.metadata.annotations : 'none', {})
  })
})
