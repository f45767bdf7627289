// Who makes room for whom: few, unimportant and young Pods, and none that a budget guards while there is another choice.
// Source: Kubernetes concepts, Pod Priority and Preemption.
import assert from 'node:assert/strict'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import type { PodDisruptionBudget } from '../../../node/objects/generated/policy-v1.ts'
import { decide } from '../../../node/scheduler/cycle.ts'
import { plugins } from '../../../node/scheduler/plugins/registry.ts'
import { ineligible, planPreemption } from '../../../node/scheduler/preemption.ts'
import { Snapshot } from '../../../node/scheduler/snapshot.ts'
import type { ClusterState, Plugin } from '../../../node/scheduler/types.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { makeClaim, makeVolume, noVolumes } from '../../support/volumes/volume-fixtures.ts'

interface Traits { readonly priority?: number; readonly cpu?: string; readonly startTime?: string; readonly app?: string; readonly ending?: boolean }
const pod = (name: string, { priority = 0, cpu = '1', startTime = '2026-01-01T00:00:00Z', app = name, ending = false }: Traits = {}): Pod => ({
  metadata: { name, uid: name, namespace: 'n', labels: { app }, ...(ending ? { deletionTimestamp: startTime } : {}) },
  spec: { priority, containers: [{ name: 'c', resources: { requests: { cpu } } }] }, status: { phase: 'Running', startTime },
})
const important = pod('important', { priority: 100, cpu: '2' })

/** Nodes of two processors with these Pods. */
function cluster(places: { readonly [node: string]: readonly Pod[] }, volumes = noVolumes): ClusterState {
  const snapshot = new Snapshot()
  for (const [name, pods] of Object.entries(places)) {
    snapshot.setNode({ metadata: { name, labels: { host: name } }, status: { allocatable: { cpu: '2', pods: '10' } } })
    for (const one of pods) snapshot.assume(one, name)
  }
  return snapshot.cluster({ namespaceLabels: () => undefined, suspects: new Set(), volumes })
}

function choose(places: { readonly [node: string]: readonly Pod[] }, of = important, budgets: readonly PodDisruptionBudget[] = [], volumes = noVolumes): string | undefined {
  const state = cluster(places, volumes)
  const decision = decide(of, state, plugins, seededRandom(1))
  assert.ok(decision.kind === 'unschedulable')
  const chosen = planPreemption({ pod: of, cluster: state, nodes: decision.preemptible, budgets, plugins })
  return chosen === undefined ? undefined : `${chosen.node}: ${chosen.victims.map((one) => one.metadata.name).join(' ')}`
}

describe('scheduler / preemption', () => {
  it('ends no more Pods than it must, and of those that would do the least important', () => {
    assert.equal(choose({ a: [pod('low', { priority: 1 }), pod('high', { priority: 2 })] }, pod('p', { priority: 100 })), 'a: low')
    assert.equal(choose({ a: [pod('old'), pod('young', { startTime: '2026-01-02T00:00:00Z' })] }, pod('p', { priority: 100 })), 'a: young')
    assert.equal(choose({ a: [pod('low', { priority: 1 }), pod('high', { priority: 2 })] }), 'a: high low')
  })

  it('spares those of its own priority and above, and ends nobody in vain', () => {
    assert.equal(choose({ a: [pod('equal', { priority: 100 }), pod('low')] }), undefined)
    assert.equal(choose({ a: [pod('low')] }, pod('huge', { priority: 100, cpu: '3' })), undefined)
  })

  it('takes the node where the least important Pods go, then the fewest, then the youngest', () => {
    assert.equal(choose({ a: [pod('x', { priority: 9, cpu: '2' })], b: [pod('y', { priority: 8, cpu: '2' })] }), 'b: y')
    assert.equal(choose({ a: [pod('x'), pod('y')], b: [pod('z', { cpu: '2' })] }), 'b: z')
    assert.equal(choose({ a: [pod('x', { cpu: '2' })], b: [pod('y', { cpu: '2', startTime: '2026-01-02T00:00:00Z' })] }), 'b: y')
  })

  it('takes a claim that is for one Pod only from a less important one, on the node where that runs', () => {
    const claim = makeClaim({ accessModes: ['ReadWriteOncePod'], volumeName: 'v' }, { namespace: 'n', annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } })
    const volumes = { ...noVolumes, claim: () => claim, volume: () => makeVolume('v') }
    const using = (name: string, priority: number): Pod => {
      const made = pod(name, { priority })
      return { ...made, spec: { ...made.spec, containers: [], volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] } }
    }
    assert.equal(choose({ a: [pod('low')], b: [using('holder', 1)] }, using('p', 100), [], volumes), 'b: holder')
    assert.equal(choose({ a: [pod('low')], b: [using('holder', 100)] }, using('p', 100), [], volumes), undefined)
  })

  it('keeps to disruption budgets while there is another choice', () => {
    const budget = (disruptionsAllowed: number): PodDisruptionBudget => ({
      metadata: { name: 'b', namespace: 'n' }, spec: { selector: { matchLabels: { app: 'guarded' } } }, status: { disruptionsAllowed, currentHealthy: 1, desiredHealthy: 1, expectedPods: 1 },
    })
    const places = { a: [pod('x', { app: 'guarded', cpu: '2' })], b: [pod('y', { priority: 50, cpu: '2' })] }
    assert.equal(choose(places, important, [budget(0)]), 'b: y')
    assert.equal(choose(places, important, [budget(1)]), 'a: x')
    assert.equal(choose({ a: places.a }, important, [budget(0)]), 'a: x')
    assert.equal(choose({ a: [pod('x', { app: 'guarded' }), pod('y', { priority: 50 })] }, pod('p', { priority: 100 }), [budget(0)]), 'a: y')
  })

  it('reads each Pod elsewhere once, however many it tries to spare, and asks for no scores', () => {
    let looks = 0
    const elsewhere = pod('elsewhere', { priority: 100, cpu: '2' })
    const watched = { ...elsewhere, metadata: { ...elsewhere.metadata, get labels() { return { app: `look ${++looks}` } } } }
    const state = cluster({ a: ['x', 'y', 'z'].map((name) => pod(name, { cpu: '500m' })), b: [watched] })
    const term = { labelSelector: { matchLabels: { app: 'other' } }, topologyKey: 'host' }
    const apart: Pod = { ...important, spec: {
      containers: [], ...important.spec, affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } },
      topologySpreadConstraints: [{ maxSkew: 1, topologyKey: 'host', whenUnsatisfiable: 'DoNotSchedule', labelSelector: term.labelSelector }],
    } }
    const unscored: Plugin = { name: 'unscored', weight: 1, prepare: () => ({ score: () => assert.fail('nobody compares nodes here') }) }
    const chosen = planPreemption({ pod: apart, cluster: state, nodes: state.nodes, budgets: [], plugins: [...plugins, unscored] })
    assert.equal(chosen?.victims.length, 3)
    assert.equal(looks, 1, 'for all its terms together')
  })

  it('waits while Pods end for it where it can still go, and never when it must not take places', () => {
    const preempted = pod('x', { ending: true })
    const victim = { ...preempted, status: { ...preempted.status, conditions: [{ type: 'DisruptionTarget', status: 'True', reason: 'PreemptionByScheduler' }] } }
    const state = cluster({ a: [victim], b: [pod('y', { ending: true })] })
    const towards = (nominatedNodeName: string): Pod => ({ ...important, status: { nominatedNodeName } })
    assert.equal(ineligible(towards('a'), state, state.nodes), 'not eligible due to a terminating pod on the nominated node.')
    assert.equal(ineligible(towards('a'), state, []), undefined, 'its node was cordoned meanwhile')
    assert.equal(ineligible(towards('b'), state, state.nodes), undefined, 'that one ends for a reason of its own')
    assert.equal(ineligible(important, state, state.nodes), undefined)
    assert.match(ineligible({ ...important, spec: { containers: [], preemptionPolicy: 'Never' } }, state, state.nodes) ?? '', /preemptionPolicy=Never/)
  })
})
