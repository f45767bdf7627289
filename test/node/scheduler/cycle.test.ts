// Decisions over small clusters: every plugin's word, the message that says why not, and where Pods go when they may choose.
// Messages are those of the reference scheduler.
import assert from 'node:assert/strict'
import type { Node, Pod, PodAffinityTerm } from '../../../node/objects/generated/core-v1.ts'
import { decide, type Decision } from '../../../node/scheduler/cycle.ts'
import { plugins } from '../../../node/scheduler/plugins/registry.ts'
import { Snapshot } from '../../../node/scheduler/snapshot.ts'
import type { Plugin } from '../../../node/scheduler/types.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { noVolumes } from '../../support/volumes/volume-fixtures.ts'

const node = (name: string, spec: Node['spec'] = {}, labels: { [key: string]: string } = {}, amounts: { [key: string]: string } = { cpu: '2', memory: '4Gi', pods: '10' }): Node => ({
  metadata: { name, labels: { 'kubernetes.io/hostname': name, ...labels } }, spec, status: { allocatable: amounts },
})

let count = 0
function pod(spec: Partial<Pod['spec']> = {}, labels: { [key: string]: string } = {}, owner?: string): Pod {
  const uid = `u${++count}`
  return {
    metadata: { name: uid, uid, namespace: 'n', labels, ...(owner === undefined ? {} : { ownerReferences: [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: owner, uid: owner, controller: true }] }) },
    spec: { containers: [{ name: 'c' }], ...spec },
  }
}
const asking = (cpu: string): Partial<Pod['spec']> => ({ containers: [{ name: 'c', resources: { requests: { cpu } } }] })

class World {
  readonly snapshot = new Snapshot()
  readonly #suspects = new Set<string>()

  constructor(...nodes: Node[]) {
    for (const one of nodes) this.snapshot.setNode(one)
  }

  run(name: string, ...pods: readonly Pod[]): this {
    for (const one of pods) this.snapshot.assume(one, name)
    return this
  }

  suspect(name: string): this {
    this.#suspects.add(name)
    return this
  }

  decide(of: Pod): Decision {
    return decide(of, this.snapshot.cluster({ namespaceLabels: () => ({ kind: 'test' }), suspects: this.#suspects, volumes: noVolumes }), plugins, seededRandom(7))
  }

  why(of: Pod): string {
    const decision = this.decide(of)
    return decision.kind === 'unschedulable' ? (decision.message.split(' preemption:')[0] ?? '') : `goes to ${decision.name}`
  }

  where(of: Pod): string {
    const decision = this.decide(of)
    return decision.kind === 'node' ? decision.name : decision.message
  }
}

describe('scheduler / cycle / filters', () => {
  it('says so when there is no node at all', () => assert.equal(new World().where(pod()), 'no nodes available to schedule pods'))

  it('counts every reason over all nodes, in order, and says what preemption could do', () => {
    const world = new World(node('a', { unschedulable: true }), node('b'), node('c')).run('b', pod(asking('2')))
    assert.equal(world.where(pod(asking('1500m'))), 'c')
    const decision = world.run('c', pod(asking('1'))).decide(pod(asking('1500m')))
    assert.ok(decision.kind === 'unschedulable')
    assert.equal(decision.message, '0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu. preemption: 0/3 nodes are available: 1 Preemption is not helpful for scheduling, 2 No preemption victims found for incoming pod.')
    assert.deepEqual(decision.preemptible.map((one) => one.node.metadata.name), ['b', 'c'])
    const never = world.decide(pod({ ...asking('1500m'), preemptionPolicy: 'Never' }))
    assert.match(never.kind === 'unschedulable' ? never.message : '', /preemption: not eligible due to preemptionPolicy=Never\.$/)
  })

  const cases: readonly (readonly [string, () => World, () => Pod, string])[] = [
    ['taints', () => new World(node('a', { taints: [{ key: 'k', value: 'v', effect: 'NoSchedule' }] })), () => pod(), '0/1 nodes are available: 1 node(s) had untolerated taint {k: v}.'],
    ['node selectors', () => new World(node('a')), () => pod({ nodeSelector: { disk: 'ssd' } }), "0/1 nodes are available: 1 node(s) didn't match Pod's node affinity/selector."],
    ['suspected members', () => new World(node('a')).suspect('a'), () => pod(), '0/1 nodes are available: 1 node(s) were suspected to be down.'],
    ['host ports', () => new World(node('a')).run('a', pod({ containers: [{ name: 'c', ports: [{ containerPort: 1, hostPort: 80 }] }] })), () => pod({ containers: [{ name: 'c', ports: [{ containerPort: 2, hostPort: 80 }] }] }), "0/1 nodes are available: 1 node(s) didn't have free ports for the requested pod ports."],
    ['the number of Pods', () => new World(node('a', {}, {}, { cpu: '1', memory: '1Gi', pods: '1' })).run('a', pod()), () => pod(), '0/1 nodes are available: 1 Too many pods.'],
    ['several resources', () => new World(node('a', {}, {}, { cpu: '1', memory: '1Gi', pods: '9' })), () => pod({ containers: [{ name: 'c', resources: { requests: { cpu: '2', memory: '2Gi' } } }] }), '0/1 nodes are available: 1 Insufficient cpu, 1 Insufficient memory.'],
    ['missing topology labels', () => new World(node('a')), () => pod({ topologySpreadConstraints: [{ maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule', labelSelector: {} }] }), "0/1 nodes are available: 1 node(s) didn't match pod topology spread constraints (missing required label)."],
  ]
  for (const [title, world, of, message] of cases) it(`rejects by ${title}`, () => assert.equal(world().why(of()), message))

  const restartAll = { name: 'c', restartPolicyRules: [{ action: 'RestartAllContainers' }] }
  const wishes: readonly (readonly [Partial<NonNullable<Pod['spec']>>, Node['status'], string])[] = [
    [{ hostUsers: false }, { runtimeHandlers: [{ name: '', features: { userNamespaces: true } }] }, 'support user namespaces'],
    [{ volumes: [{ name: 'v', image: { reference: 'data' } }] }, { declaredFeatures: ['ImageVolume'] }, 'support image volumes'],
    [{ securityContext: { supplementalGroupsPolicy: 'Strict' } }, { features: { supplementalGroupsPolicy: true } }, 'support supplementalGroupsPolicy Strict'],
    [{ initContainers: [restartAll] }, { declaredFeatures: ['RestartAllContainersOnContainerExits'] }, "match Pod's required features"],
  ]
  for (const [spec, status, words] of wishes) {
    it(`rejects nodes that do not ${words}`, () => {
      const able = { ...node('b'), status: { ...node('b').status, ...status } }
      assert.equal(new World(node('a')).why(pod(spec)), `0/1 nodes are available: 1 node(s) didn't ${words}.`)
      assert.equal(new World(node('a'), able).run('b', pod()).where(pod(spec)), 'b')
    })
  }

  it('counts what a Pod requests as a whole', () => {
    assert.equal(new World(node('a')).why(pod({ resources: { requests: { cpu: '3' } } })), '0/1 nodes are available: 1 Insufficient cpu.')
  })

  it('takes the nominated node if the Pod fits there, though another is better', () => {
    const world = new World(node('a'), node('b')).run('b', pod(asking('1')))
    const nominated = (cpu: string): Pod => ({ ...pod(asking(cpu)), status: { nominatedNodeName: 'b' } })
    assert.deepEqual([pod(asking('1')), nominated('1'), nominated('2')].map((one) => world.where(one)), ['a', 'b', 'a'])
  })

  it('lets a toleration of the cordon pass', () => {
    const world = new World(node('a', { unschedulable: true }))
    assert.equal(world.where(pod({ tolerations: [{ key: 'node.kubernetes.io/unschedulable', operator: 'Exists' }] })), 'a')
  })

  it('keeps to the skew that a constraint allows', () => {
    const labels = { app: 'x' }
    const spread = { topologySpreadConstraints: [{ maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule', labelSelector: { matchLabels: labels } }] }
    const world = new World(node('a', {}, { zone: '1' }), node('b', { unschedulable: true }, { zone: '2' })).run('a', pod({}, labels))
    assert.equal(world.why(pod(spread, labels)), "0/2 nodes are available: 1 node(s) didn't match pod topology spread constraints, 1 node(s) were unschedulable.")
  })

  it('keeps Pods apart and together as they ask, and as those that are there ask', () => {
    const labels = { app: 'x' }
    const term = { labelSelector: { matchLabels: labels }, topologyKey: 'kubernetes.io/hostname' }
    const apart = { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } }
    const together = { affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } }
    const world = new World(node('a'), node('b')).run('a', pod(apart, labels))
    assert.equal(world.where(pod(apart, labels)), 'b')
    assert.equal(world.where(pod({}, labels)), 'b')
    assert.equal(world.where(pod(together, { app: 'other' })), 'a')
    assert.equal(new World(node('a')).where(pod(together, labels)), 'a', 'the first of a group may begin it')
    assert.equal(new World(node('a')).why(pod(together)), "0/1 nodes are available: 1 node(s) didn't match pod affinity rules.")
    assert.equal(world.run('b', pod(apart, labels)).why(pod({}, labels)), "0/2 nodes are available: 2 node(s) didn't satisfy existing pods anti-affinity rules.")
  })
})

describe('scheduler / cycle / scores', () => {
  it('spreads the Pods of one owner over nodes without being asked', () => {
    const world = new World(node('a'), node('b'), node('c'))
    for (let i = 0; i < 9; i++) {
      const next = pod({}, {}, 'set')
      world.run(world.where(next), next)
    }
    const counts = world.snapshot.cluster({ namespaceLabels: () => undefined, suspects: new Set(), volumes: noVolumes }).nodes.map((one) => one.pods.length)
    assert.deepEqual(counts, [3, 3, 3])
  })

  it('prefers emptier nodes, nodes it was asked to prefer, and nodes without a warning taint', () => {
    assert.equal(new World(node('a'), node('b')).run('a', pod(asking('1'))).where(pod(asking('100m'))), 'b')
    const preferring = pod({ affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: { matchExpressions: [{ key: 'disk', operator: 'In', values: ['ssd'] }] } }] } } })
    assert.equal(new World(node('a'), node('b', {}, { disk: 'ssd' })).where(preferring), 'b')
    assert.equal(new World(node('a', { taints: [{ key: 'k', effect: 'PreferNoSchedule' }] }), node('b')).where(pod()), 'b')
  })

  it('heeds what the Pods that are there would like', () => {
    const labels = { app: 'batch' }
    const term = { labelSelector: { matchLabels: labels }, topologyKey: 'zone' }
    const wish = [{ weight: 100, podAffinityTerm: term }]
    const world = (fuller: string, affinity: NonNullable<Pod['spec']>['affinity']): World => new World(node('a', {}, { zone: '1' }), node('b', {}, { zone: '1' }), node('c', {}, { zone: '2' }))
      .run('a', pod({ ...asking('1'), affinity })).run(fuller, pod(asking('200m')))
    assert.equal(world('c', { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: wish } }).where(pod({}, labels)), 'c')
    assert.equal(world('b', { podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: wish } }).where(pod({}, labels)), 'b')
    assert.equal(world('b', { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } }).where(pod({}, labels)), 'b')
    assert.equal(world('b', { podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: wish } }).where(pod()), 'c', 'others are not meant')
  })

  it('prefers a node that has a large image', () => {
    const withImage: Node = { ...node('b'), status: { allocatable: { cpu: '2', memory: '4Gi', pods: '10' }, images: [{ names: ['docker.io/library/big:latest'], sizeBytes: 900 * 1024 * 1024 }] } }
    assert.equal(new World(node('a'), withImage).where(pod({ containers: [{ name: 'c', image: 'big' }] })), 'b')
  })
})

describe('scheduler / cycle / many nodes', () => {
  const zoneLabel = 'topology.kubernetes.io/zone'
  const nameOf = (number: number): string => `n${String(number).padStart(3, '0')}`
  /** Neighbours by name stand in one of three zones. */
  const large = (size = 600): World => new World(...Array.from({ length: size }, (_, number) => node(nameOf(number), {}, { [zoneLabel]: `z${Math.floor((3 * number) / size)}` })))
  const surroundings = { namespaceLabels: () => undefined, suspects: new Set<string>(), volumes: noVolumes }
  const term = (app: string, topologyKey = 'kubernetes.io/hostname') => ({ labelSelector: { matchLabels: { app } }, topologyKey })

  /** Places the Pods one after the other, and answers where. */
  function placeAll(world: World, pods: readonly Pod[]): readonly string[] {
    const random = seededRandom(11)
    return pods.map((one) => {
      const decision = decide(one, world.snapshot.cluster(surroundings), plugins, random)
      assert.equal(decision.kind, 'node')
      world.run(decision.name, one)
      return decision.name
    })
  }

  it('looks at all nodes of a small cluster, and at a hundred of a large one', () => {
    const looks = [10, 100, 600].map((size) => {
      let looked = 0
      const counting: Plugin = { name: 'Counting', weight: 0, prepare: () => ({ filter: () => () => void looked++ }) }
      decide(pod(), large(size).snapshot.cluster(surroundings), [...plugins, counting], seededRandom(1))
      return looked
    })
    assert.deepEqual(looks, [10, 100, 100])
  })

  it('finds the one node that can take a Pod, and counts all if none can', () => {
    const world = large()
    const wanted = [0, 299, 599].map(nameOf)
    assert.deepEqual(placeAll(world, wanted.map((name) => pod({ nodeSelector: { 'kubernetes.io/hostname': name } }))), wanted)
    assert.equal(world.why(pod(asking('3'))), '0/600 nodes are available: 600 Insufficient cpu.')
  })

  it('spreads the Pods of one owner over nodes and zones, also those outside the sample', () => {
    const places = placeAll(large(), Array.from({ length: 12 }, () => pod({}, {}, 'web')))
    assert.equal(new Set(places).size, 12)
    assert.deepEqual([...Map.groupBy(places, (name) => Math.floor(Number(name.slice(1)) / 200)).values()].map((names) => names.length), [4, 4, 4])
  })

  it('gives a Pod the node that it prefers, or that of the Pod that it would like to be near', () => {
    const world = large().run('n123', pod({}, { app: 'cache' }))
    const preference = { matchFields: [{ key: 'metadata.name', operator: 'In', values: ['n456'] }] }
    const byNode = (): Pod => pod({ affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference }] } } })
    const byPod = (): Pod => pod({ affinity: { podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, podAffinityTerm: term('cache') }] } } })
    assert.deepEqual(placeAll(world, [byNode(), byPod(), byNode(), byPod()]), ['n456', 'n123', 'n456', 'n123'])
  })

  it('keeps a Pod out of a zone for a Pod on any of its nodes, whatever the selector of that looks like', () => {
    const refusing = (one: PodAffinityTerm): Pod => pod({ affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [one] } } })
    const byKey = { labelSelector: { matchExpressions: [{ key: 'app', operator: 'Exists' }] }, topologyKey: zoneLabel }
    const world = large().run('n000', refusing(term('web', zoneLabel))).run('n599', refusing(byKey))
    const places = placeAll(world, Array.from({ length: 8 }, () => pod({}, { app: 'web' })))
    assert.deepEqual(places.filter((name) => name < 'n200' || name >= 'n400'), [])
  })
})
