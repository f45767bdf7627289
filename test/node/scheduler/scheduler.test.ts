// The scheduler on the fake API: it binds, says why not, tries again when something changed, and stops with its work.
// Single decisions are tested with the cycle.
import assert from 'node:assert/strict'
import type { Event, Node, PersistentVolumeClaim, Pod } from '../../../node/objects/generated/core-v1.ts'
import { bindingsInFlightMost, volumeBindingTellMs } from '../../../node/scheduler/limits.ts'
import { ControlPlane } from '../../support/controllers/control-plane.ts'
import { makeClaim, makeClass } from '../../support/volumes/volume-fixtures.ts'

const path = '/api/v1/namespaces/default/pods'

describe('scheduler / scheduler', () => {
  let plane: ControlPlane

  beforeEach(async () => {
    plane = new ControlPlane()
    await plane.start()
  })

  afterEach(() => plane.stop())

  const addPod = (name: string, spec: Partial<Pod['spec']> = {}): void => {
    plane.api.put(path, { metadata: { name }, spec: { containers: [{ name: 'c', resources: { requests: { cpu: '1500m' } } }], ...spec } } as never)
  }
  const nodeOf = (name: string): string | undefined => plane.api.get<Pod>(`${path}/${name}`)?.spec?.nodeName
  const events = (reason: string): Event[] => plane.api.all<Event>('/api/v1/events').filter((one) => one.reason === reason)

  it('binds a Pod and tells of it', async () => {
    plane.addNode('a')
    addPod('p')
    await plane.run()
    assert.equal(nodeOf('p'), 'a')
    assert.equal(events('Scheduled')[0]?.message, 'Successfully assigned default/p to a')
  })

  it('says in the condition and an event why a Pod waits, once, and binds it when a node comes', async () => {
    plane.addNode('a')
    addPod('p')
    addPod('q')
    await plane.run()
    const waiting = ['p', 'q'].find((name) => nodeOf(name) === undefined) ?? ''
    const condition = plane.api.get<Pod>(`${path}/${waiting}`)?.status?.conditions?.[0]
    assert.deepEqual([condition?.type, condition?.status, condition?.reason], ['PodScheduled', 'False', 'Unschedulable'])
    assert.match(condition?.message ?? '', /^0\/1 nodes are available: 1 Insufficient cpu\. preemption: /)
    assert.equal(events('FailedScheduling').length, 1)
    const writes = plane.api.writes.length
    plane.clock.advance(5_000)
    await plane.run()
    assert.equal(plane.api.writes.length, writes, 'waiting writes nothing')
    plane.addNode('b')
    await plane.run()
    assert.equal(nodeOf(waiting), 'b')
  })

  it('a Pod that came before its claim does not wait for a back-off', async () => {
    plane.addNode('a')
    addPod('early', { containers: [], volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] })
    await plane.run()
    assert.match(events('FailedScheduling')[0]?.message ?? '', /persistentvolumeclaim "data" not found/)
    const startMs = plane.clock.bootMs()
    plane.api.put('/api/v1/namespaces/default/persistentvolumeclaims', makeClaim() as never)
    plane.api.put('/apis/storage.k8s.io/v1/storageclasses', makeClass() as never)
    for (let round = 0; round < 3; round++) await plane.run()
    assert.deepEqual([nodeOf('early'), plane.clock.bootMs() - startMs < 500], ['a', true])
  })

  it('a driver that makes no volumes holds up nobody else', async () => {
    plane.addNode('a')
    plane.api.put('/apis/storage.k8s.io/v1/storageclasses', makeClass({ metadata: { name: 'slow' }, provisioner: 'disk.example.com' }) as never)
    for (let number = 0; number <= bindingsInFlightMost; number++) {
      plane.api.put('/api/v1/namespaces/default/persistentvolumeclaims', makeClaim({ storageClassName: 'slow' }, { name: `data-${number}` }) as never)
      addPod(`slow-${number}`, { containers: [], volumes: [{ name: 'v', persistentVolumeClaim: { claimName: `data-${number}` } }] })
    }
    await plane.run()
    addPod('p')
    await plane.run()
    assert.deepEqual([nodeOf('slow-0'), nodeOf('p')], [undefined, 'a'])
    plane.clock.advance(volumeBindingTellMs)
    await plane.run()
    assert.match(events('FailedScheduling').map((one) => one.message).join(), /persistentvolumeclaim "data-0" is not bound yet/)
  })

  it('tries again when room becomes free or a node is uncordoned', async () => {
    plane.addNode('a', { unschedulable: true })
    addPod('p')
    await plane.run()
    assert.equal(nodeOf('p'), undefined)
    plane.clock.advance(2_000)
    plane.api.change('/api/v1/nodes/a', (old: Node) => ({ ...old, spec: {} }))
    await plane.run()
    assert.equal(nodeOf('p'), 'a')
    addPod('q')
    await plane.run()
    plane.clock.advance(2_000)
    plane.api.remove(`${path}/p`)
    await plane.run()
    assert.equal(nodeOf('q'), 'a')
  })

  it('puts nothing on a suspected node, and uses it again afterwards', async () => {
    plane.addNode('a')
    plane.membership.set('a', 'suspect')
    addPod('p')
    await plane.run()
    assert.equal(nodeOf('p'), undefined)
    plane.clock.advance(1_000)
    plane.membership.set('a', 'alive')
    await plane.run()
    assert.equal(nodeOf('p'), 'a')
  })

  it('leaves Pods of other schedulers, gated Pods and ended ones alone', async () => {
    plane.addNode('a')
    addPod('other', { schedulerName: 'mine' })
    addPod('gated', { schedulingGates: [{ name: 'x' }] })
    await plane.run()
    assert.deepEqual([nodeOf('other'), nodeOf('gated')], [undefined, undefined])
  })

  it('serves the higher priority first when room is short', async () => {
    addPod('low', { priority: 1 })
    addPod('high', { priority: 100 })
    await plane.run()
    plane.clock.advance(2_000)
    plane.addNode('a')
    await plane.run()
    assert.deepEqual([nodeOf('high'), nodeOf('low')], ['a', undefined])
  })

  it('ends a Pod to make room for a more important one, which gets the place although others want it', async () => {
    plane.addNode('a')
    addPod('low', { priority: 1 })
    await plane.run()
    addPod('high', { priority: 100 })
    await plane.run()
    const victim = plane.api.get<Pod>(`${path}/low`)
    assert.notEqual(victim?.metadata.deletionTimestamp, undefined)
    assert.equal(victim?.status?.conditions?.find((one) => one.type === 'DisruptionTarget')?.reason, 'PreemptionByScheduler')
    assert.match(events('Preempted')[0]?.message ?? '', /^Preempted by pod .+ on node a$/)
    assert.equal(plane.api.get<Pod>(`${path}/high`)?.status?.nominatedNodeName, 'a')
    addPod('late', { priority: 50 })
    plane.api.remove(`${path}/low`)
    await plane.run()
    plane.clock.advance(2_000)
    await plane.run()
    assert.deepEqual([nodeOf('high'), nodeOf('late')], ['a', undefined])
    assert.equal(events('Preempted').length, 1)
  })

  it('makes room elsewhere when the node that was to be free is cordoned', async () => {
    plane.addNode('a')
    addPod('first', { priority: 1 })
    await plane.run()
    plane.addNode('b')
    addPod('second', { priority: 2 })
    await plane.run()
    addPod('high', { priority: 100 })
    await plane.run()
    const nominated = (): string | undefined => plane.api.get<Pod>(`${path}/high`)?.status?.nominatedNodeName
    assert.equal(nominated(), 'a')
    plane.api.change('/api/v1/nodes/a', (old: Node) => ({ ...old, spec: { unschedulable: true } }))
    await plane.run()
    plane.clock.advance(2_000)
    await plane.run()
    assert.equal(nominated(), 'b')
    assert.notEqual(plane.api.get<Pod>(`${path}/second`)?.metadata.deletionTimestamp, undefined)
  })

  it('ends nobody because of a suspicion', async () => {
    plane.addNode('a')
    addPod('low', { priority: 1 })
    await plane.run()
    plane.addNode('b')
    plane.membership.set('b', 'suspect')
    addPod('high', { priority: 100 })
    await plane.run()
    assert.equal(events('Preempted').length, 0)
    plane.membership.set('b', 'alive')
    plane.clock.advance(2_000)
    await plane.run()
    assert.deepEqual([nodeOf('low'), nodeOf('high')], ['a', 'b'])
    plane.membership.set('b', 'suspect')
    addPod('higher', { priority: 200, nodeSelector: { 'kubernetes.io/hostname': 'a' } })
    await plane.run()
    plane.membership.set('b', 'dead')
    await plane.run()
    plane.clock.advance(2_000)
    await plane.run()
    assert.equal(events('Preempted').length, 1, 'now it is agreed that the node is gone')
  })

  it('counts the place that was made for a Pod once, and gives it to others when that one goes elsewhere', async () => {
    const small = { containers: [{ name: 'c', resources: { requests: { cpu: '1' } } }] }
    plane.addNode('a')
    addPod('low', { priority: 1 })
    await plane.run()
    const onA = { 'kubernetes.io/hostname': 'a' }
    addPod('high', { ...small, priority: 100, nodeSelector: onA })
    addPod('mover', { ...small, priority: 100 })
    await plane.run()
    assert.deepEqual(['high', 'mover'].map((name) => plane.api.get<Pod>(`${path}/${name}`)?.status?.nominatedNodeName), ['a', 'a'])
    addPod('late', { ...small, priority: 50, nodeSelector: onA })
    await plane.run()
    plane.clock.advance(2_000)
    plane.addNode('b')
    await plane.run()
    plane.api.remove(`${path}/low`)
    await plane.run()
    plane.clock.advance(10_000)
    await plane.run()
    assert.deepEqual([nodeOf('high'), nodeOf('mover'), nodeOf('late')], ['a', 'b', 'a'])
  })

  const changePod = (name: string, change: (pod: Pod) => Pod): void => plane.api.change(`${path}/${name}`, change)
  const afterBackoff = async (): Promise<void> => {
    await plane.run()
    plane.clock.advance(10_000)
    await plane.run()
  }

  it('gives a waiting Pod the room that a resize has freed, once the kubelet has done it', async () => {
    const sized = (cpu: string) => ({ name: 'c', resources: { requests: { cpu } } })
    const running = (cpu: string): Pod['status'] => ({
      phase: 'Running', containerStatuses: [{ ...sized(cpu), allocatedResources: { cpu }, image: '', imageID: '', ready: true, restartCount: 0 }],
    })
    plane.addNode('a')
    addPod('large')
    await plane.run()
    addPod('waiting')
    changePod('large', (pod) => ({ ...pod, spec: { ...pod.spec, containers: [sized('500m')] }, status: running('1500m') }))
    await afterBackoff()
    assert.equal(nodeOf('waiting'), undefined)
    changePod('large', (pod) => ({ ...pod, status: running('500m') }))
    await afterBackoff()
    assert.equal(nodeOf('waiting'), 'a')
  })

  it('binds a Pod when a node says that it has the feature, and names the generation that waited', async () => {
    plane.addNode('a')
    addPod('isolated', { hostUsers: false })
    await plane.run()
    const waiting = plane.api.get<Pod>(`${path}/isolated`)
    assert.match(waiting?.status?.conditions?.[0]?.message ?? '', /1 node\(s\) didn't support user namespaces/)
    assert.equal(waiting?.status?.conditions?.[0]?.observedGeneration, 1)
    const runtimeHandlers = [{ name: '', features: { userNamespaces: true } }]
    plane.api.change('/api/v1/nodes/a', (node: Node) => ({ ...node, status: { ...node.status, runtimeHandlers } }))
    await afterBackoff()
    assert.equal(nodeOf('isolated'), 'a')
  })

  it('says where a Pod will go while its volume is made, and takes that back if the maker refuses', async () => {
    const claims = '/api/v1/namespaces/default/persistentvolumeclaims'
    const nominated = (): string | undefined => plane.api.get<Pod>(`${path}/p`)?.status?.nominatedNodeName
    plane.addNode('a')
    plane.api.put('/apis/storage.k8s.io/v1/storageclasses', makeClass({ metadata: { name: 'far' }, provisioner: 'example.com/far' }))
    plane.api.put(claims, makeClaim({ storageClassName: 'far' }))
    addPod('p', { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] })
    await afterBackoff()
    assert.deepEqual([nominated(), nodeOf('p')], ['a', undefined])
    plane.api.change(`${claims}/data`, (claim: PersistentVolumeClaim) => ({ ...claim, metadata: { ...claim.metadata, annotations: {} } }))
    await plane.run()
    assert.equal(nominated(), undefined)
  })

  it('lets others have the thread between decisions that take long', async () => {
    const { clock, membership } = plane
    const [bootMs, after, members] = [clock.bootMs.bind(clock), clock.after.bind(clock), membership.members.bind(membership)]
    const turns: number[] = []
    let decided = 0
    // Each decision looks at the members once.
    membership.members = () => {
      decided++
      return members()
    }
    clock.bootMs = () => bootMs() + decided * 40
    clock.after = (delayMs, run) => after(delayMs, () => {
      const before = decided
      run()
      turns.push(decided - before)
    })
    for (let number = 0; number < 10; number++) addPod(`p${number}`)
    await plane.run()
    assert.ok(decided >= 10)
    assert.equal(Math.max(...turns), 3)
  })

  it('tries a failed binding again (P25)', async () => {
    plane.addNode('a')
    plane.api.breakAfter(0)
    addPod('p')
    await plane.run()
    plane.api.repair()
    plane.clock.advance(2_000)
    await plane.run()
    assert.equal(nodeOf('p'), 'a')
  })

  it('stops when the work moves away', async () => {
    plane.addNode('a')
    plane.works.move(undefined)
    await plane.run()
    addPod('p')
    await plane.run()
    assert.equal(nodeOf('p'), undefined)
    plane.works.move(2)
    await plane.run()
    assert.equal(nodeOf('p'), 'a')
  })
})
