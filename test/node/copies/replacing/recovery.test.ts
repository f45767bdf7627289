// Claims that come back from a copy, when a person asks or by themselves, and what becomes of the volumes that they
// had.
import assert from 'node:assert/strict'
import { createClient } from '../../../../node/client/client.ts'
import { persistentVolumes, storageClasses } from '../../../../node/client/resource-types.ts'
import { homeOf } from '../../../../node/objects/volumes/matching.ts'
import { isSetAside } from '../../../../node/objects/volumes/set-aside.ts'
import { requestOf } from '../../../../node/copies/model/replacing/request.ts'
import { World } from './world.ts'

const byItself = { annotations: { 'shoal.dev/copies': '2', 'shoal.dev/come-back-after': '2m' } }
const tolerations = [{ key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute' }]

describe('copies / replacing / recovery', () => {
  let world: World
  const aside = () => world.volumes().filter(isSetAside)
  const recreate = () =>
    createClient(world.plane.api)
      .resource(storageClasses)
      .patch('local-path', undefined, { metadata: { annotations: { 'shoal.dev/on-peer-loss': 'recreate' } } })
  afterEach(() => world.plane.stop())

  it('a Pod waits and names the command; then it starts on a holder from the newest copy, and the old volume is set aside', async () => {
    world = await World.of(['b', 'c', 'd'])
    await world.copy(['b'])
    await world.steps(2)
    const id = await world.copy(['c'])
    await world.steps(2)
    const [old, uid, newer] = [world.volume().metadata.name ?? '', world.claim().metadata.uid, world.written]
    world.kill('a')
    await world.steps(4, 600_000)
    assert.equal(world.runsOn(), undefined)
    assert.match(
      world.told('WaitingForPeer').join(),
      /The Pod waits until it is back\. .* shoal volume recover default\/data-db-0/,
    )
    await world.ask('newest')
    assert.equal((await world.settled())?.state, 'done')
    assert.deepEqual(
      [world.starts.at(-1), world.claim().metadata.uid],
      [{ node: 'c', found: world.copies.get(id) }, uid],
    )
    world.revive('a')
    await world.steps(4, 60_000)
    assert.deepEqual(
      aside().map(({ metadata, status }) => [metadata.name, status?.phase]),
      [[old, 'Released']],
    )
    assert.deepEqual([world.folders.get(old), world.runsOn()], [newer, 'c'])

    await world.ask(old)
    await world.settled()
    assert.deepEqual(
      [world.starts.at(-1), aside().map(homeOf), world.volume().status?.phase],
      [{ node: 'a', found: newer }, ['c'], 'Bound'],
    )
    await createClient(world.plane.api)
      .resource(persistentVolumes)
      .delete(aside()[0]?.metadata.name ?? '')
    await world.until("only the claim's volume is left", () => world.volumes().length === 1 && world.folders.size === 1)
  })

  it('the place fits the Pod before it is a holder, and is no guest unless that is named', async () => {
    const affinity = {
      nodeAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: {
          nodeSelectorTerms: [
            { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'NotIn', values: ['b'] }] },
          ],
        },
      },
    }
    world = await World.of(['b', 'c'], { pod: { affinity } })
    world.changeNode('c', (node) => ({
      ...node,
      metadata: { ...node.metadata, labels: { ...node.metadata.labels, 'shoal.dev/guest': 'true' } },
    }))
    await world.copy(['b', 'c'])
    world.kill('a')
    await world.ask('newest')
    assert.match(
      (await world.settled())?.message ?? '',
      /no node can take it and its Pods: .*node affinity.*were guests/,
    )
    await world.ask('newest', { peer: 'c' })
    await world.settled()
    assert.equal(world.runsOn(), 'c')
  })

  it('goes back to an older copy where it is, while its peer lives', async () => {
    world = await World.of(['b'])
    const older = await world.copy(['b'])
    await world.steps(3)
    await world.copy(['b'])
    await world.ask(older)
    await world.settled()
    assert.deepEqual([world.starts.at(-1), aside().length], [{ node: 'a', found: world.copies.get(older) }, 1])
  })

  it('takes the same instant from another holder, and never an older one than was asked for', async () => {
    world = await World.of(['b', 'c', 'd'])
    await world.copy(['d'])
    await world.steps(2)
    const id = await world.copy(['b', 'c'])
    world.kill('a')
    world.unreadable.add(id)
    world.plane.membership.set('c', 'suspect')
    await world.ask('newest')
    assert.match(
      (await world.settled())?.message ?? '',
      /the copy cannot be read .* choose an older one: shoal volume copies default\/data-db-0/,
    )
    assert.deepEqual([world.starts.length, world.volumes().length], [1, 1])
    world.plane.membership.set('c', 'alive')
    await world.ask('newest')
    await world.settled()
    assert.equal(world.starts.at(-1)?.found, world.copies.get(id))
  })

  it('says so if there is no such copy', async () => {
    world = await World.of(['b'])
    await world.ask('newest')
    assert.match((await world.settled())?.message ?? '', /it has no copy that is whole/)
    await world.ask('0123456789ab')
    assert.match((await world.settled())?.message ?? '', /0123456789ab is neither a copy of it nor/)
    assert.equal(world.starts.length, 1)
  })

  it('waits for the lease of the old peer, also when its Pod was deleted by force', async () => {
    world = await World.of(['b', 'c'])
    await world.copy(['b'])
    world.kill('a', { isLeaseOver: false })
    await world.step()
    world.plane.api.remove('/api/v1/namespaces/default/pods/db-0')
    await world.ask('newest')
    await world.steps(12, 1000)
    assert.equal(homeOf(world.volume()), 'a')
    world.endLease('a')
    await world.settled()
    assert.equal(world.runsOn(), 'b')
  })

  it('by itself: after the time that the claim names, also for a Pod that would wait for ever, and says when the copy is an older one', async () => {
    world = await World.of(['b', 'c'], { ...byItself, pod: { tolerations } })
    const older = await world.copy(['b'])
    await world.steps(2)
    world.unreadable.add(await world.copy(['b']))
    world.kill('a')
    await world.step()
    await world.steps(2, 55_000)
    assert.equal(world.progress(), undefined)
    await world.until('it has come back', () => world.starts.length === 2, 2000)
    assert.equal(world.starts.at(-1)?.found, world.copies.get(older))
    assert.match(world.told('VolumeReplaced').join(), /Newer copies could not be read/)
  })

  it('by itself: the time in which no controller ran does not count, and a peer that is back in time keeps the volume', async () => {
    world = await World.of(['b', 'c'], byItself)
    await world.copy(['b'])
    world.kill('a')
    await world.steps(2)
    await world.plane.stop()
    world.plane.clock.advance(14 * 30 * 86_400_000)
    await world.plane.start()
    await world.steps(2, 55_000)
    assert.equal(world.progress(), undefined)
    await world.until('it begins', () => requestOf(world.claim()) !== undefined, 2000)
    world.revive('a')
    assert.match((await world.settled())?.message ?? '', /a is back/)
    assert.deepEqual([world.runsOn(), world.volumes().length], ['a', 1])
  })

  it('by itself: not in a wave of deaths', async () => {
    world = await World.of(['b', 'c', 'd', 'e'], byItself)
    await world.copy(['b'])
    for (const name of ['a', 'e']) world.kill(name)
    await world.steps(5, 300_000)
    assert.equal(world.progress(), undefined)
    assert.match(world.told('WaitingForPeer').join(), /does not come back by itself: many nodes went at once/)
    world.revive('e')
    await world.until('it has come back', () => world.runsOn() === 'b', 5000)
  })

  it('by itself: the claims of one Pod come back to one peer, rather than begin empty as their class says', async () => {
    world = await World.of(['b', 'c'], { ...byItself, claims: ['data', 'log'] })
    await recreate()
    const id = await world.copy(['b'])
    await world.copy(['c'], 'log')
    world.kill('a')
    await world.until('they have come back', () => world.starts.length === 2, 10_000)
    assert.deepEqual(
      [world.starts.at(-1)?.found, homeOf(world.volume('log'))],
      [world.copies.get(id), homeOf(world.volume())],
    )
  })

  it('a claim that begins empty keeps its copies, and can go back to one', async () => {
    world = await World.of(['b', 'c'])
    await recreate()
    await world.steps(2)
    const id = await world.copy(['b'])
    world.kill('a')
    await world.until('it runs, empty', () => world.starts.length === 2, 5000)
    assert.deepEqual([world.starts.at(-1)?.found, aside().map(homeOf)], [0, ['a']])
    assert.match(world.told('VolumeAbandoned').join(), /Its copies are kept: shoal volume copies default\/data-db-0/)
    await world.ask(id)
    await world.settled()
    assert.equal(world.starts.at(-1)?.found, world.copies.get(id))
  })
})
