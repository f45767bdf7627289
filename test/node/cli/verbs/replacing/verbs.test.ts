// Coming back and moving by the command, through the daemon's routes and the controllers: what is said first, what is
// asked, and how it ends.
import { deepEqual, equal, match } from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { createClient } from '../../../../../node/client/client.ts'
import { volumeRoutes } from '../../../../../node/control/volumes/volume-routes.ts'
import { replacingRoutes } from '../../../../../node/control/volumes/replacing-routes.ts'
import { isToBeFilled } from '../../../../../node/copies/api.ts'
import { homeOf } from '../../../../../node/objects/volumes/matching.ts'
import { putJson } from '../../../../../node/peer/records.ts'
import { featureLevelKey } from '../../../../../protocol/state/rows.ts'
import { AgreedTable } from '../../../../support/peer/agreed-table.ts'
import { type Ran, TestCommand } from '../../../../support/cli/command.ts'
import { makeClaim } from '../../../../support/volumes/volume-fixtures.ts'
import { type Workload, World } from '../../../copies/replacing/world.ts'

const claim = 'default/data-db-0'

describe('cli / verbs / replacing', () => {
  let world: World
  let command: TestCommand
  let table: AgreedTable
  let hasLeft: boolean
  let isRemoved = false

  async function begin(workload?: Workload): Promise<void> {
    ;[world, command, table, hasLeft] = [
      await World.of(['b', 'c'], workload),
      new TestCommand(),
      new AgreedTable(),
      false,
    ]
    isRemoved = false
    for (const name of ['a', 'b', 'c']) table.member(name, 'peer')
    table.write(putJson(featureLevelKey, 8))
    const parts = {
      client: createClient(world.plane.api),
      clock: world.plane.clock,
      store: table.store,
      name: 'a',
      peer: { removed: () => isRemoved },
    }
    await command.serve({
      ...volumeRoutes(parts),
      ...replacingRoutes(parts),
      'POST /leave': async () => {
        hasLeft = true
      },
    })
  }

  /** Runs the command while the world goes on. */
  async function shoal(...args: readonly string[]): Promise<Ran & { readonly said: string }> {
    const running = command.ask(...args)
    for (;;) {
      const ran = await Promise.race([running, delay(15)])
      if (ran !== undefined) return { ...ran, said: [...ran.out, ...ran.err].join('\n') }
      await world.step()
    }
  }

  afterEach(async () => {
    await command.end()
    await world.plane.stop()
  })

  it('recover says how old the copies are and asks, takes the other claim of the Pod along, and ends when the data is there', async () => {
    await begin({ claims: ['data', 'log'] })
    const id = await world.copy(['b'])
    await world.copy(['b'], 'log')
    const old = world.volume().metadata.name ?? ''
    world.kill('a')
    await world.step({ ms: 200_000 })
    const unasked = await shoal('volume', 'recover', claim)
    deepEqual([unasked.status, world.progress()], [2, undefined])
    match(
      unasked.said,
      new RegExp(
        `on a \\(gone\\)[^]*The copy ${id} was taken 3m\\d+s ago [^]* also needs default/log-db-0, which comes back too`,
      ),
    )
    const { status, said } = await shoal('volume', 'recover', claim, '--yes')
    deepEqual([status, homeOf(world.volume()), homeOf(world.volume('log'))], [0, 'b', 'b'], said)
    await world.steps(2)
    match((await shoal('volume', 'copies', claim)).said, new RegExp(`${id} .* of ${old}[^]*SET ASIDE[^]*${old} `))
    match(
      (await shoal('volume', 'discard', world.volume().metadata.name ?? '', '--yes')).said,
      /is not a set-aside volume/,
    )
    equal((await shoal('volume', 'discard', old, '--yes')).status, 0)
    equal((await shoal('volume', 'list')).said.includes(old), false)
  })

  it('a move to the only holder ends when the claim has a copy again', async () => {
    await begin()
    await world.copy(['b'])
    const moving = command.ask('volume', 'move', claim, '--to', 'b')
    while (homeOf(world.volume()) !== 'b' || isToBeFilled(world.volume())) {
      await delay(15)
      await world.step()
    }
    equal(await Promise.race([moving, delay(600)]), undefined)
    const id = await world.copy(['a'])
    equal((await moving).status, 0)
    match((await shoal('volume', 'copies', claim)).said, new RegExp(`^${id}`, 'm'))
  })

  it('what cannot be is refused with its reason, and nothing is asked for', async () => {
    await begin()
    const cases: readonly (readonly [readonly string[], RegExp])[] = [
      [['recover', claim, '--yes'], /has no complete copy/],
      [['recover', claim, '--from', 'abc'], /abc is neither a copy of default\/data-db-0 nor/],
      [['move', 'data-db-0'], /expected <namespace>\/<claim>/],
      [['move', 'default/other'], /there is no volume default\/other/],
      [['move', claim, '--to', 'x'], /there is no node x that can receive the volume; available nodes: a, b, c/],
      [['cancel', claim], /neither moving nor coming back/],
    ]
    for (const [args, reason] of cases) match((await shoal('volume', ...args)).said, reason)
    table.write(putJson(featureLevelKey, 7))
    match((await shoal('volume', 'move', claim)).said, /a version of Shoal that cannot move volumes/)
    equal(world.progress(), undefined)
  })

  for (const [holder, args] of [
    ['b', ['volume', 'move', claim, '--to', 'c']],
    ['c', ['leave']],
  ] as const)
    it(`${args.join(' ')} stops nothing if the target cannot pull the image`, async () => {
      await begin()
      await world.copy([holder])
      world.offline.add('c')
      const running = command.ask(...args)
      while ((await Promise.race([running, delay(15)])) === undefined) await world.step({ ms: 5000 })
      match((await running).err.join('\n'), /nothing was stopped.* cannot be pulled: on c/)
      deepEqual([world.progress(), world.starts.length, world.plane.pods().length, hasLeft], [undefined, 1, 1, false])
    })

  it('a peer that was removed leaves without asking the cluster', async () => {
    await begin()
    isRemoved = true
    world.plane.api.breakAfter(0)
    deepEqual([(await command.ask('leave')).status, hasLeft], [0, true])
  })

  it('leave does not wait for a claim that only names a volume of the peer', async () => {
    await begin()
    const stray = makeClaim({ volumeName: 'released' }, { name: 'stray', uid: undefined, resourceVersion: undefined })
    const {
      metadata: { annotations },
      spec,
    } = world.volume()
    const claimRef = { namespace: 'default', name: 'stray', uid: 'earlier' }
    world.plane.api.put('/api/v1/persistentvolumes', {
      metadata: { name: 'released', annotations },
      spec: { ...spec, claimRef, persistentVolumeReclaimPolicy: 'Retain' },
    })
    world.plane.api.put('/api/v1/namespaces/default/persistentvolumeclaims', stray)
    deepEqual([(await shoal('leave')).status, hasLeft], [0, true])
  })

  it('leave stays if a volume cannot move, and goes once it has', async () => {
    await begin()
    for (const name of ['b', 'c']) world.full.add(name)
    const refused = await shoal('leave')
    deepEqual([refused.status, hasLeft], [1, false])
    match(
      refused.said,
      /the node stays in the cluster[^]*default\/data-db-0: The volume stays on a: . gets no copy of it \(its disk is full\)/,
    )
    world.full.clear()
    deepEqual([(await shoal('leave')).status, hasLeft, homeOf(world.volume()) === 'a'], [0, true, false])
  })
})
