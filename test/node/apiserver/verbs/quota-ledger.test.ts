// Writes under a quota that were counted on copies of any age, and are agreed in any order: they never pass it, get all
// that fits, and do not wait for each other while there is room.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { quotaNoteRevisions } from '../../../../node/apiserver/limits.ts'
import { Storage } from '../../../../node/apiserver/storage.ts'
import { ledgerEntry } from '../../../../node/apiserver/verbs/quota-ledger.ts'
import { endOfTurn } from '../../../../node/platform/turn.ts'
import { sizeLevel } from '../../../../protocol/base/levels.ts'
import type { Transaction, Write } from '../../../../protocol/message/transaction.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { restOver } from '../../../support/api/rest.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'

const objects = '/registry/core/pods/a/'
const step = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      does: fc.constant('count'),
      size: fc.constantFrom(1, 2, 2, 2, 3),
      isAlone: fc.nat(15).map((n) => n === 0),
      level: fc.constantFrom(8, 9, 9, 9, 9, 9),
    }),
  },
  { weight: 5, arbitrary: fc.record({ does: fc.constant('agree'), which: fc.nat(8) }) },
  { weight: 1, arbitrary: fc.record({ does: fc.constant('delete') }) },
)

describe('apiserver / quota ledger', () => {
  it('no order of writes passes the limit', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 3, max: 14 }),
        fc.array(step, { minLength: 40, maxLength: 60 }),
        async (hard, steps) => {
          const clock = new ManualClock()
          const agreed = new SingleAgreed(clock)
          const rest = restOver(new Storage({ store: agreed.store, agreed, clock }), clock)
          const used = (): number => agreed.store.range(objects).items.reduce((sum, { value }) => sum + value.length, 0)
          const underWay: Transaction[] = []
          for (const [at, one] of steps.entries()) {
            if (one.does === 'count' && used() + one.size <= hard) {
              const taking = {
                amounts: new Map([['cpu', BigInt(one.size)]]),
                room: new Map([['cpu', BigInt(hard - used() - one.size)]]),
                isAlone: one.isAlone,
              }
              const { conditions, writes } = ledgerEntry({ ...rest, featureLevel: () => one.level }, 'a', taking)
              underWay.push({
                conditions,
                writes: [
                  { kind: 'put', key: objects + at, value: new Uint8Array(one.size), terminating: false },
                  ...writes,
                ],
              })
            }
            if (one.does === 'agree')
              for (const transaction of underWay.splice(one.which % underWay.length, 1))
                await agreed.commit(transaction)
            if (one.does === 'delete')
              await agreed.commit({
                conditions: [],
                writes: agreed.store
                  .range(objects, { limit: 1 })
                  .items.map(({ key }): Write => ({ kind: 'delete', key })),
              })
            ok(used() <= hard)
          }
        },
      ),
      { seed: 45, numRuns: 150 },
    )
  })

  describe('through the API', () => {
    const path = '/api/v1/namespaces/default'
    let fixture: ApiFixture
    let mostAtOnce = 0
    const tickets = (): number => fixture.agreed.store.count('/shoal/quotas/default/')
    const limit = (configmaps: number): Promise<unknown> =>
      fixture.transport().send({
        method: 'POST',
        path: `${path}/resourcequotas`,
        body: { metadata: { name: 'q' }, spec: { hard: { configmaps: String(configmaps) } } },
      })
    const create = (): Promise<unknown> =>
      fixture
        .transport()
        .send({ method: 'POST', path: `${path}/configmaps`, body: { metadata: { generateName: 'c-' } } })

    beforeEach(async () => {
      fixture = await ApiFixture.start()
      const { agreed } = fixture
      const commit = agreed.commit.bind(agreed)
      let underWay = 0
      mostAtOnce = 0
      agreed.commit = async (transaction) => {
        mostAtOnce = Math.max(mostAtOnce, ++underWay)
        await endOfTurn()
        underWay--
        return commit(transaction)
      }
    })
    afterEach(() => fixture.stop())

    it('writes go side by side, few count twice, and tickets are removed', async () => {
      await limit(1_000)
      const before = fixture.agreed.commits
      await Promise.all(
        Array.from({ length: 16 }, async () => {
          for (let turn = 0; turn < 20; turn++) await create()
        }),
      )
      equal(mostAtOnce, 16)
      ok(fixture.agreed.commits - before <= 16 * 22)
      ok(tickets() > 0 && tickets() < quotaNoteRevisions / 2)
      await fixture.transport().send({ method: 'DELETE', path: `${path}/resourcequotas/q` })
      equal(tickets(), 0)
    })

    for (const level of [sizeLevel - 1, sizeLevel]) {
      it(`exactly as many get in as fit, at feature level ${level}`, async () => {
        fixture.featureLevel = level
        await limit(10)
        const outcomes = await Promise.allSettled(Array.from({ length: 30 }, create))
        for (const outcome of outcomes)
          if (outcome.status === 'rejected') match(String(outcome.reason), /exceeded quota/)
        deepEqual(
          [fixture.agreed.store.count('/registry/core/configmaps/default/'), tickets() > 0],
          [10, level === sizeLevel],
        )
      })
    }

    it('a write that was counted before its quota was lowered counts again', async () => {
      await limit(10)
      await create()
      const { agreed } = fixture
      const commit = agreed.commit.bind(agreed)
      agreed.commit = async (transaction) => {
        agreed.commit = commit
        await fixture.transport().send({
          method: 'PATCH',
          path: `${path}/resourcequotas/q`,
          contentType: 'application/merge-patch+json',
          body: { spec: { hard: { configmaps: '1' } } },
        })
        return commit(transaction)
      }
      match(String(await create().catch((error: unknown) => error)), /exceeded quota/)
    })
  })
})
