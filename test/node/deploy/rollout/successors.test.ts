// Which Pods a deployment stops before their successors run: those are the ones whose successors must be checked.
import { deepEqual, equal } from 'node:assert/strict'
import type { WorkloadObject } from '../../../../node/deploy/convert/types.ts'
import { keyOf } from '../../../../node/deploy/rollout/kinds.ts'
import { podOf } from '../../../../node/deploy/rollout/plan.ts'
import { plannedSuccessors, stopsFirst, successorsOf } from '../../../../node/deploy/rollout/successors.ts'
import type { Pod } from '../../../../node/objects/generated/core-v1.ts'
import { oneOffLabel } from '../../../../node/objects/pods/projects.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { converted } from '../../../support/projects/folders.ts'

const workloadOf = (service: object, name = 'app'): WorkloadObject =>
  required(converted(JSON.stringify({ services: { [name]: service } })).conversion.workloads[0], 'a workload').object
const version = (image: string, order: string, deploy: object = {}, more: object = {}) => ({
  image,
  deploy: { update_config: { order }, ...deploy },
  ...more,
})

function podOn(nodeName: string | undefined, of: WorkloadObject, status = 'True', metadata: object = {}): Pod {
  const { metadata: own, spec } = podOf(of)
  return {
    metadata: { ...own, ...metadata },
    spec: { containers: [], ...spec, nodeName },
    status: { phase: 'Running', conditions: [{ type: 'Ready', status }] },
  }
}

interface Change {
  readonly present: readonly WorkloadObject[]
  readonly pods: readonly Pod[]
  readonly obstacles?: readonly WorkloadObject[]
  /** The API refuses the change in place. */
  readonly isReplaced?: boolean
}

/** The node of each successor, and how many Pods stop for it. */
function planned(next: WorkloadObject, { present, pods, obstacles = [], isReplaced = false }: Change): unknown {
  const rehearsed = new Map(isReplaced ? [] : [[keyOf(next), next]])
  const running = { workloads: present, pods, replicaSets: [], revisions: [] }
  return plannedSuccessors({ writes: [next], obstacles }, rehearsed, running).map(
    ({ pod, replaces }) => `${pod.spec?.nodeName ?? pod.status?.nominatedNodeName ?? 'any'} ${replaces.length}`,
  )
}

describe('deploy / rollout / successors', () => {
  const old = workloadOf(version('one', 'stop-first'))
  const next = workloadOf(version('two', 'stop-first'))
  const gentle = workloadOf(version('two', 'start-first'))
  const serving = { present: [old], pods: [podOn('a', old)] }

  it('knows the updates that stop first', () => {
    const metadata = { name: 'app' }
    const spec = { selector: {}, template: {} }
    const deployment = (strategy: object): WorkloadObject => ({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { ...spec, strategy },
    })
    const daemons = (updateStrategy: object): WorkloadObject => ({
      apiVersion: 'apps/v1',
      kind: 'DaemonSet',
      metadata,
      spec: { ...spec, updateStrategy },
    })
    const surge = (maxSurge: number) => ({ rollingUpdate: { maxSurge } })
    const stopping = [deployment({ type: 'Recreate' }), deployment(surge(0)), daemons({}), daemons(surge(0))]
    deepEqual(stopping.map(stopsFirst), [true, true, true, true])
    deepEqual([deployment({}), deployment(surge(1)), daemons(surge(1))].map(stopsFirst), [false, false, false])
  })

  it('checks a change that stops first or replaces the workload, and no other', () => {
    deepEqual(planned(next, serving), ['a 1'])
    deepEqual(planned(gentle, { ...serving, isReplaced: true }), ['a 1'])
    deepEqual(planned(gentle, { ...serving, present: [], obstacles: [old] }), ['a 1'])
    deepEqual(planned(gentle, serving), [])
    deepEqual(planned(old, serving), [])
    deepEqual(planned(workloadOf(version('two', 'stop-first'), 'other'), serving), [])
    const task = workloadOf({ image: 'two', 'x-shoal': { schedule: '@daily' } })
    deepEqual(planned(task, { ...serving, obstacles: [old], present: [task], isReplaced: true }), [])
  })

  it('goes by the workload as the API would store it', () => {
    const running = { workloads: [old], pods: serving.pods, replicaSets: [], revisions: [] }
    equal(plannedSuccessors({ writes: [gentle], obstacles: [] }, new Map([[keyOf(next), next]]), running).length, 1)
  })

  it('checks the service that takes the port of a removed one', () => {
    const door = { ports: [{ target: 80, published: 8080, mode: 'host' }] }
    const [before, bystander] = [workloadOf({ image: 'one', ...door }, 'before'), workloadOf({ image: 'one' }, 'other')]
    const change = { present: [], obstacles: [before, bystander], pods: [podOn('a', before), podOn('b', bystander)] }
    deepEqual(planned(workloadOf({ image: 'two', ...door }), change), ['a 1'])
  })

  it('has one successor for each ready replica that stays wanted, and frees the room of all that stop', () => {
    const oneOff = { labels: { ...podOf(old).metadata.labels, [oneOffLabel]: 'app' } }
    const pods = [
      podOn('starting', old, 'False'),
      podOn('ending', old, 'True', { deletionTimestamp: '2026-01-01T00:00:00Z' }),
      podOn('one-off', old, 'True', oneOff),
      ...['a', 'b', 'c'].map((node) => podOn(node, old)),
    ]
    deepEqual(planned(workloadOf(version('two', 'stop-first', { replicas: 2 })), { present: [old], pods }), [
      'a 4',
      'b 4',
    ])
  })

  it('keeps a global service on each of its nodes, unless its placement changes', () => {
    const global = (image: string, deploy = {}) =>
      workloadOf(version(image, 'stop-first', { mode: 'global', ...deploy }))
    const before = global('one')
    const change = { present: [before], pods: [podOn('a', before), podOn('b', before)] }
    deepEqual(planned(global('two'), change), ['a 2', 'b 2'])
    deepEqual(planned(global('two', { placement: { constraints: ['node.hostname == b'] } }), change), ['any 2'])
    const stopped = (one: WorkloadObject, by: WorkloadObject) =>
      successorsOf(by, [one], [podOn('a', one), podOn('b', one)]).map(({ pod }) => pod.status?.nominatedNodeName)
    deepEqual([stopped(old, global('two')), stopped(before, next)], [['a'], ['a']])
  })
})
