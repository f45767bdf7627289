// How a workload stands while old and new Pods are there side by side.
import { deepEqual } from 'node:assert/strict'
import type { WorkloadObject } from '../../../../node/deploy/convert/types.ts'
import { healthOf, type Running } from '../../../../node/deploy/rollout/health.ts'
import type { Pod, PodStatus } from '../../../../node/objects/generated/core-v1.ts'
import type { ObjectMeta } from '../../../../node/objects/generated/meta-v1.ts'
import { retained } from '../../../support/controllers/retained-pod.ts'

const template = { spec: { containers: [] } }
const metadata = { name: 'web', uid: 'web', generation: 2 }
const ownedBy = (uid: string, more: ObjectMeta = {}): ObjectMeta => ({
  ownerReferences: [{ apiVersion: '', kind: '', name: uid, uid, controller: true }],
  ...more,
})
const hashed = (hash: string): ObjectMeta => ownedBy('web', { labels: { 'controller-revision-hash': hash } })

const container = { name: 'web', image: '', imageID: '', ready: false }
const ready: PodStatus = { conditions: [{ type: 'Ready', status: 'True' }] }
const crashing: PodStatus = {
  containerStatuses: [{ ...container, restartCount: 5, state: { waiting: { reason: 'CrashLoopBackOff' } } }],
}

function standing(object: WorkloadObject, running: Partial<Running>): readonly unknown[] {
  const { stage, isDown, obstacle } = healthOf(object, {
    workloads: [],
    replicaSets: [],
    revisions: [],
    pods: [],
    ...running,
  })
  return [stage, isDown, obstacle]
}

describe('deploy / rollout / health', () => {
  const deployment = (updatedReplicas: number): WorkloadObject => ({
    apiVersion: '',
    kind: 'Deployment',
    metadata,
    spec: { selector: {}, template },
    status: { observedGeneration: 2, replicas: 1, updatedReplicas },
  })
  const replicaSet = (uid: string, revision: string) => ({
    metadata: ownedBy('web', { uid, annotations: { 'deployment.kubernetes.io/revision': revision } }),
  })

  it('does not hold the crashes of an old Pod against a new version', () => {
    const pods = [{ metadata: ownedBy('old'), status: crashing }]
    deepEqual(standing(deployment(0), { pods, replicaSets: [replicaSet('old', '9')] }), ['pending', false, undefined])
    deepEqual(standing(deployment(1), { pods, replicaSets: [replicaSet('new', '10'), replicaSet('old', '9')] }), [
      'pending',
      false,
      undefined,
    ])
  })

  it('does not hold the last status of a retained Pod against its replacement', () => {
    const pods = [retained({ metadata: ownedBy('new'), status: crashing })]
    deepEqual(standing(deployment(1), { pods, replicaSets: [replicaSet('new', '1')] }), ['pending', false, undefined])
  })

  it('sees no obstacle in a machine that an ending Pod still holds', () => {
    const unplaced: Pod = {
      metadata: ownedBy('new'),
      status: { conditions: [{ type: 'PodScheduled', status: 'False' }] },
    }
    const ending: Pod = { metadata: ownedBy('old', { deletionTimestamp: '2026-01-01T00:00:00Z' }) }
    const replicaSets = [replicaSet('new', '2')]
    deepEqual(standing(deployment(1), { replicaSets, pods: [unplaced, ending] }), ['pending', false, undefined])
    deepEqual(standing(deployment(1), { replicaSets, pods: [unplaced] }), ['pending', false, 'no machine can take it'])
  })

  it('judges a DaemonSet by its new Pods, though its status counts the old ones too', () => {
    const counts = {
      desiredNumberScheduled: 1,
      currentNumberScheduled: 1,
      updatedNumberScheduled: 1,
      numberReady: 1,
      numberAvailable: 1,
      numberMisscheduled: 0,
    }
    const set: WorkloadObject = {
      apiVersion: '',
      kind: 'DaemonSet',
      metadata,
      status: { observedGeneration: 2, ...counts },
    }
    const revisions = [
      { metadata: hashed('new'), revision: 2 },
      { metadata: hashed('old'), revision: 1 },
    ]
    const old = { metadata: hashed('old'), status: ready }
    deepEqual(standing(set, { revisions, pods: [old, { metadata: hashed('new'), status: crashing }] }), [
      'started',
      true,
      undefined,
    ])
    deepEqual(standing(set, { revisions, pods: [old, { metadata: hashed('new'), status: ready }] }), [
      'pending',
      false,
      undefined,
    ])
    deepEqual(standing(set, { revisions, pods: [{ metadata: hashed('new'), status: ready }] }), [
      'ready',
      false,
      undefined,
    ])
  })
})
