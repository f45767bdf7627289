// Moves and recoveries under controllers that die after any write, with requests that are withdrawn and made again, and
// peers that go and return, all by a seed. The world itself checks that nothing runs twice and no Pod gets half a
// folder.
import assert from 'node:assert/strict'
import { isSetAside } from '../../../../node/objects/volumes/set-aside.ts'
import { notAsking, requestOf } from '../../../../node/copies/model/replacing/request.ts'
import { type Random, seededRandom } from '../../../../protocol/base/random.ts'
import { World } from './world.ts'

const seeds = Number(process.env['SHOAL_TEST_SEEDS'] ?? 4)

/** Now and then something gets in the way. A request that is made again has the very annotations that it had. */
async function disturb(world: World, random: Random): Promise<void> {
  const fate = random.integer(30)
  const asked = Object.entries(world.claim().metadata.annotations ?? {}).filter(([name]) => name in notAsking)
  if (fate === 0) world.kill('b')
  if (fate === 1 || fate === 2) world.revive('b')
  if (fate !== 3) return
  await world.annotate(notAsking)
  await world.step({ diesAfter: random.pick([1, 2, 3]) })
  await world.annotate(Object.fromEntries(asked))
}

describe('copies / replacing / crashes', () => {
  for (let seed = 1; seed <= seeds; seed++) {
    const isMove = seed % 2 === 1
    it(`${isMove ? 'a move loses no write' : 'a recovery keeps the old data'}, seed ${seed}`, async () => {
      const random = seededRandom(seed)
      const world = await World.of(['b', 'c'])
      try {
        const old = world.volume().metadata.name ?? ''
        const id = await world.copy(['b', 'c'])
        await world.steps(2)
        const isLost = !isMove && seed % 4 === 0
        if (isLost) world.kill('a')
        let last = world.written
        await world.plane.stop()
        for (let step = 0; step < 400 && world.claim().spec?.volumeName === old; step++) {
          if (requestOf(world.claim()) === undefined) await world.ask(isMove ? 'current' : id)
          if (step < 40) await disturb(world, random)
          if (step === 40) world.revive('b')
          await world.step({ diesAfter: random.pick([1, 1, 2, 3, 5]) })
          last = world.folders.get(old) ?? last
        }
        for (let step = 0; step < 4; step++) await world.step({ diesAfter: 1 })
        world.revive('b')
        await world.plane.start()
        await world.settled()
        assert.notEqual(world.claim().spec?.volumeName, old)
        assert.equal(world.starts.at(-1)?.found, isMove ? last : world.copies.get(id))
        assert.deepEqual(
          world
            .volumes()
            .filter(isSetAside)
            .map(({ metadata }) => world.folders.get(metadata.name ?? '')),
          isMove ? [] : [last],
        )
        await world.until('nothing else is left', () => world.volumes().length === (isMove ? 1 : 2))
      } finally {
        await world.plane.stop()
      }
    })
  }
})
