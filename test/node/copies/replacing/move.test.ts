// Volumes that move off a peer that lives: nothing is lost, and a move that fails leaves the volume where it was.
import assert from 'node:assert/strict'
import { createClient } from '../../../../node/client/client.ts'
import { persistentVolumeClaims, pods } from '../../../../node/client/resource-types.ts'
import { moveRequestOf } from '../../../../node/copies/replacing/move.ts'
import type { Pod } from '../../../../node/objects/generated/core-v1.ts'
import { answersTo } from '../../../../node/copies/model/copies.ts'
import { notKeptAnnotation } from '../../../../node/objects/volumes/deleted.ts'
import { homeOf } from '../../../../node/objects/volumes/matching.ts'
import { replacedBy, replaces, whyClosed } from '../../../../node/objects/volumes/replacement.ts'
import { claimInstants } from '../../../../node/copies/model/replacing/choices.ts'
import { asking, notAsking } from '../../../../node/copies/model/replacing/request.ts'
import { World } from './world.ts'

describe('copies / replacing / move', () => {
  let world: World
  const isClosed = (): boolean => world.volume().metadata.annotations?.[replacedBy] !== undefined
  const cordon = (unschedulable: boolean): void =>
    world.changeNode('a', (node) => ({ ...node, spec: { ...node.spec, unschedulable } }))
  const drain = (): Promise<void> =>
    world.annotate(asking({ volume: world.volume().metadata.name ?? '', source: 'current', because: 'drain' }))
  afterEach(() => world.plane.stop())

  it('the Pod runs during the first pass, and finds its last write on the other peer; older copies stay within reach', async () => {
    world = await World.of(['b', 'c'])
    const older = await world.copy(['c'])
    await world.ask('current', { peer: 'b' })
    await world.until(
      'the first pass has arrived',
      () => world.folders.size === 2 && ![...world.folders.values()].includes(Number.NaN),
    )
    assert.equal(world.runsOn(), 'a')
    await world.until('the Pod has stopped', () => world.runsOn() === undefined)
    const last = world.written
    await world.settled()
    assert.deepEqual(
      [world.starts.at(-1), world.volumes().map(homeOf), world.folders.size],
      [{ node: 'b', found: last }, ['b'], 1],
    )
    assert.deepEqual(
      claimInstants(world.claim(), world.volumes()).map(({ id }) => id),
      [older],
    )
  })

  it('a Pod is not stopped for a move whose first pass fails, or that has no place', async () => {
    world = await World.of([])
    await world.ask('current')
    assert.match(
      (await world.settled())?.message ?? '',
      /The volume stays on a: no node can take it .*had the volume already/,
    )
    world.plane.addNode('b')
    world.full.add('b')
    await world.ask('current')
    assert.match((await world.settled())?.message ?? '', /b gets no copy of it \(its disk is full\)/)
    assert.deepEqual([world.starts.length, world.volumes().length], [1, 1])
  })

  it('a Pod is stopped for all of a move only if that helps', async () => {
    world = await World.of(['b'])
    world.lack = 'restic'
    await world.ask('current')
    assert.match((await world.settled())?.message ?? '', /b gets no copy of it \(no restic\)/)
    assert.equal(world.starts.length, 1)
    world.lack = 'instant'
    await world.ask('current')
    assert.deepEqual([(await world.settled())?.state, world.runsOn()], ['done', 'b'])
  })

  for (const [how, fault, said] of [
    ['the other peer dies', () => world.kill('b'), /b, which was to get it, is gone/],
    ['it is cancelled', () => world.annotate(notAsking), /withdrawn/],
  ] as const) {
    it(`if ${how} in the last pass, the Pod starts again where it was`, async () => {
      world = await World.of(['b', 'c'])
      await world.ask('current', { peer: 'b' })
      await world.until('the Pod has stopped', () => world.runsOn() === undefined)
      const last = world.written
      await fault()
      assert.match((await world.settled())?.message ?? '', said)
      assert.deepEqual(world.starts.at(-1), { node: 'a', found: last })
    })
  }

  it('the claims of one Pod move together or not at all', async () => {
    world = await World.of(['b', 'c'], { claims: ['data', 'log'] })
    await world.copy(['b'])
    await world.copy(['c'], 'log')
    await world.ask('current')
    assert.match((await world.settled())?.message ?? '', /its Pod also uses the claim log-db-0, which does not move/)
    for (const claim of ['data', 'log']) await world.ask('current', { claim })
    await world.until('it runs elsewhere', () => world.starts.length === 2)
    assert.deepEqual([homeOf(world.volume()), homeOf(world.volume('log'))], [world.runsOn(), world.runsOn()])
    assert.notEqual(world.runsOn(), 'a')
  })

  it('if the last pass of one claim fails, the others of its Pod stay too', async () => {
    world = await World.of(['b'], { claims: ['data', 'log'] })
    for (const claim of ['data', 'log']) await world.ask('current', { claim })
    const lastOfLog = () => answersTo(world.volume('log'), moveRequestOf(world.volume('log')) ?? { by: '', id: '' })
    await world.until(
      'the last copy is taken',
      () => moveRequestOf(world.volume('log'))?.isLast === true && lastOfLog().length > 0,
    )
    for (const { id } of lastOfLog()) world.unreadable.add(id)
    await world.until('the Pod runs again', () => world.starts.length === 2)
    assert.deepEqual([homeOf(world.volume()), homeOf(world.volume('log'))], ['a', 'a'])
  })

  it('a drain evicts the Pod itself, and sees it gone only when the volume is elsewhere', async () => {
    world = await World.of(['b'])
    cordon(true)
    await drain()
    await world.until('the eviction may pass', isClosed)
    await world.steps(4)
    const { uid } = world.pod()?.metadata ?? {}
    assert.equal(world.runsOn(), 'a')
    await createClient(world.plane.api).resource(pods).delete('db-0', 'default')
    await world.until('the Pod is gone', () => world.pod()?.metadata.uid !== uid)
    assert.equal(homeOf(world.volume()), 'b')
    await world.settled()
    assert.equal(world.runsOn(), 'b')
  })

  it('a claim that is deleted during a drain does not wait for ever for its Pod', async () => {
    world = await World.of(['b'])
    cordon(true)
    await drain()
    await world.until('the eviction may pass', isClosed)
    const client = createClient(world.plane.api)
    await client
      .resource(persistentVolumeClaims)
      .patch('data-db-0', 'default', { metadata: { finalizers: ['kubernetes.io/pvc-protection'] } })
    await client.resource(persistentVolumeClaims).delete('data-db-0', 'default')
    await world.until('the Pod is free to go', () => world.pod()?.metadata.finalizers?.length === 0)
  })

  it('a claim that is deleted right after it has got its new volume leaves that as any other, for undo', async () => {
    world = await World.of(['b'])
    const { api } = world.plane
    const old = world.claim().spec?.volumeName
    await world.ask('current')
    for (let step = 0; step < 200 && world.claim().spec?.volumeName === old; step++) await world.step({ diesAfter: 1 })
    const { name, annotations } = world.volume().metadata
    assert.equal(annotations?.[replaces], old)
    api.remove('/apis/apps/v1/namespaces/default/statefulsets/db')
    if (world.pod() !== undefined) api.remove('/api/v1/namespaces/default/pods/db-0')
    api.remove('/api/v1/namespaces/default/persistentvolumeclaims/data-db-0')
    await world.plane.start()
    await world.plane.run()
    const left = world.volumes().find(({ metadata }) => metadata.name === name)
    assert.ok(left?.metadata.deletionTimestamp !== undefined)
    assert.deepEqual([left.metadata.annotations?.[notKeptAnnotation], whyClosed(left)], [undefined, undefined])
  })

  it('a Pod that was sent to the old peer at the last moment is replaced', async () => {
    world = await World.of(['b'])
    await world.ask('current')
    await world.until(
      'the Pod has stopped',
      () => world.runsOn() === undefined && world.pod()?.spec?.nodeName === undefined,
    )
    await world.step()
    world.plane.api.change('/api/v1/namespaces/default/pods/db-0', (pod: Pod) => ({
      ...pod,
      spec: { ...pod.spec, nodeName: 'a' },
    }))
    await world.settled()
    assert.deepEqual(
      world.starts.map(({ node }) => node),
      ['a', 'b'],
    )
  })

  it('a Pod whose template names its peer is not stopped: it would be made anew there for ever', async () => {
    world = await World.of(['b'])
    const managedFields = [{ manager: 'controller', operation: 'Update', fieldsV1: { 'f:spec': { 'f:nodeName': {} } } }]
    world.plane.api.change('/api/v1/namespaces/default/pods/db-0', (pod: Pod) => ({
      ...pod,
      metadata: { ...pod.metadata, managedFields },
    }))
    await world.ask('current')
    assert.match(
      (await world.settled())?.message ?? '',
      /The volume stays on a: the template of its Pod db-0 names a node/,
    )
    assert.equal(world.starts.length, 1)
  })

  it('a drain that ends takes its move back', async () => {
    world = await World.of(['b'])
    cordon(true)
    await drain()
    await world.until('the eviction may pass', isClosed)
    cordon(false)
    assert.match((await world.settled())?.message ?? '', /the drain has ended/)
    assert.deepEqual([isClosed(), world.pod()?.metadata.finalizers ?? [], world.starts.length], [false, [], 1])
  })
})
