// Tied Pods with all controllers: what becomes of them and of their claims while their machine cannot be reached.
import { deepEqual, equal, match, notEqual, ok } from 'node:assert/strict'
import { createClient } from '../../../../node/client/client.ts'
import { pods, storageClasses } from '../../../../node/client/resource-types.ts'
import type { Event } from '../../../../node/objects/generated/core-v1.ts'
import { isPodReady } from '../../../../node/objects/pods/lifecycle.ts'
import { grantedTie, isTied, tieOf, tiePatch } from '../../../../node/objects/pods/tie.ts'
import { isUnfenced } from '../../../../node/objects/volumes/fencing.ts'
import { homeOf } from '../../../../node/objects/volumes/matching.ts'
import { servingLevel } from '../../../../protocol/base/levels.ts'
import { atHome, onInternet } from '../../../support/volumes/volume-fixtures.ts'
import { type Workload, World } from '../replacing/world.ts'

const comesBack = { 'shoal.dev/copies': '2', 'shoal.dev/come-back-after': '10s' }
const tolerating = (tolerationSeconds: number): Workload => ({
  pod: { tolerations: [{ key: 'node.kubernetes.io/unreachable', operator: 'Exists', tolerationSeconds }] },
})

describe('copies / fencing', () => {
  let world: World
  let uid: string | undefined
  afterEach(() => world.plane.stop())

  async function begin(workload?: Workload, nodes = ['b', 'c']): Promise<void> {
    world = await World.of(nodes, workload)
    await world.copy(['b'])
    uid = world.pod()?.metadata.uid
  }
  /** `a` is public, and the others stand in these homes. */
  async function place(homes: { readonly [node: string]: string }): Promise<void> {
    world.changeNode('a', onInternet)
    for (const [name, site] of Object.entries(homes)) world.changeNode(name, (node) => atHome(node, site))
    await world.steps(2)
  }
  async function loseA(): Promise<void> {
    world.kill('a')
    await world.steps(4, 60_000)
  }
  const tied = (): boolean => world.plane.pods().some(isTied)
  const stays = (): boolean =>
    world.pod()?.metadata.uid === uid && world.pod()?.metadata.deletionTimestamp === undefined
  const deletePod = () => createClient(world.plane.api).resource(pods).delete('db-0', 'default')

  it('a tied Pod waits on its unreachable node, and is not ready', async () => {
    await begin(tolerating(0))
    await loseA()
    deepEqual([tied(), stays(), world.plane.pods().some(isPodReady)], [true, true, false])
  })

  for (const volumes of [[], [{ name: 'data', persistentVolumeClaim: { claimName: 'missing' } }]]) {
    it(`a tie is revoked if the Pod has ${volumes.length === 0 ? 'no' : 'a missing'} claim`, async () => {
      await begin()
      const client = createClient(world.plane.api).resource(pods)
      const spec = { nodeName: 'a', containers: [], volumes }
      const pod = await client.create({ metadata: { name: 'other', namespace: 'default' }, spec })
      await client.patch('other', 'default', tiePatch(pod, grantedTie(pod)))
      await world.plane.run()
      equal(tieOf(await client.get('other', 'default'))?.isRevoked, true)
    })
  }

  it('it stays ready however long only the daemon is down, and until the machine falls silent', async () => {
    await begin()
    const reached = {
      addresses: [{ type: 'InternalIP', address: '10.0.0.1' }],
      daemonEndpoints: { kubeletEndpoint: { Port: 1 } },
    }
    world.changeNode('a', (node) => ({ ...node, status: { ...node.status, ...reached } }))
    world.plane.refusing.add('10.0.0.1')
    await world.step()
    await loseA()
    ok(stays() && world.plane.pods().some(isPodReady))
    world.plane.refusing.clear()
    await world.until('it is not ready', () => !world.plane.pods().some(isPodReady))
  })

  it('it leaves after a time that its author has named', async () => {
    await begin(tolerating(600))
    await loseA()
    ok(stays())
    await world.steps(4, 200_000)
    notEqual(world.pod()?.metadata.uid, uid)
  })

  it('it leaves for a taint of a person', async () => {
    await begin()
    await loseA()
    const taint = { key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }
    world.changeNode('a', (node) => ({ ...node, spec: { taints: [...(node.spec?.taints ?? []), taint] } }))
    await world.until('it is replaced', () => world.pod()?.metadata.uid !== uid)
  })

  it('it begins elsewhere when its volume is abandoned', async () => {
    await begin()
    const finalizers = ['kubernetes.io/pvc-protection']
    const path = '/api/v1/namespaces/default/persistentvolumeclaims/data-db-0'
    world.plane.api.change(path, () => ({ ...world.claim(), metadata: { ...world.claim().metadata, finalizers } }))
    await loseA()
    await world.annotate({ 'shoal.dev/abandon-volume': world.volume().metadata.name ?? '' })
    await world.until('it runs elsewhere', () => world.starts.length === 2)
  })

  it('a claim that asks too late does not come back by itself, also after its Pod was deleted', async () => {
    await begin()
    world.kill('a')
    await world.annotate(comesBack)
    await world.steps(4, 60_000)
    ok(stays())
    match(world.told('WaitingForPeer').join(), /a has not confirmed that its Pods stop/)
    await deletePod()
    await world.steps(4, 60_000)
    notEqual(world.pod()?.metadata.uid, uid)
    equal(world.progress(), undefined)
  })

  it('once the kubelet has confirmed, it comes back, with a warning', async () => {
    await begin()
    await world.annotate(comesBack)
    await world.plane.run()
    ok(tied() && isUnfenced(world.volume()))
    await world.steps(2)
    deepEqual([tied(), isUnfenced(world.volume()), stays()], [false, false, true])
    await loseA()
    await world.until('it has come back', () => world.runsOn() === 'b')
    const replaced = world.plane.api.all<Event>('/api/v1/events').filter(({ reason }) => reason === 'VolumeReplaced')
    deepEqual(
      replaced.map(({ type }) => type),
      ['Warning'],
    )
  })

  it('nothing is tied while a peer runs an older build', async () => {
    await begin({ annotations: { 'shoal.dev/fencing': 'true' } })
    world.plane.featureLevel = servingLevel - 1
    await world.annotate({ 'shoal.dev/fencing': null })
    await world.steps(2, 10_000)
    equal(tied(), false)
    world.plane.featureLevel = servingLevel
    await world.steps(2, 10_000)
    ok(tied() && stays())
  })

  it('one home brings back the volume of the only public machine only when a person asks', async () => {
    await begin({ annotations: comesBack })
    await place({ b: 'home', c: 'home' })
    await loseA()
    deepEqual([tied(), stays(), world.progress()], [true, true, undefined])
    match(world.told('WaitingForPeer').join(), /a is the only public machine.*shoal volume recover/)
    await world.ask('newest')
    await world.until('it has come back', () => world.runsOn() === 'b')
  })

  it('nor does it begin that volume empty', async () => {
    await begin()
    await place({ b: 'home', c: 'home' })
    const metadata = { annotations: { 'shoal.dev/on-peer-loss': 'recreate' } }
    await createClient(world.plane.api).resource(storageClasses).patch('local-path', undefined, { metadata })
    await world.steps(2)
    await loseA()
    deepEqual([stays(), homeOf(world.volume())], [true, 'a'])
    match(world.told('WaitingForPeer').join(), /a is the only public machine/)
  })

  it('one home does it by itself if the claim says so expressly', async () => {
    await begin({ annotations: { ...comesBack, 'shoal.dev/come-back-behind-one-line': 'true' } })
    await place({ b: 'home', c: 'home' })
    await loseA()
    await world.until('it has come back', () => world.runsOn() === 'b')
  })

  it('two homes do it while both are there', async () => {
    await begin({ annotations: comesBack }, ['b', 'c', 'd'])
    await place({ b: 'home', c: 'home', d: 'other' })
    world.kill('d')
    await world.steps(2, 600_000)
    await loseA()
    equal(world.progress(), undefined)
    world.revive('d')
    await world.until('it has come back', () => world.runsOn() === 'b')
  })
})
