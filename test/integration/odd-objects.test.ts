// A property of all objects that the API accepts, with optional parts absent, null and empty: they fit their types,
// and no part of the daemon throws on them. test/browser/odd-objects.test.ts does the same for the dashboard.
import { deepEqual, ok } from 'node:assert/strict'
import { createClient } from '../../node/client/client.ts'
import { ifNotFound } from '../../node/client/errors.ts'
import { resources } from '../../node/resources/registry.ts'
import { takeExceptions } from '../runner/exceptions.ts'
import { ApiFixture } from '../support/api/api-fixture.ts'
import { runKubelet, runNetwork, runWhy } from '../support/odd-objects/consumers.ts'
import { withControlLoops } from '../support/odd-objects/control-loops.ts'
import { OddObjects, oddSeeds } from '../support/odd-objects/odd-objects.ts'

const stacks = (): readonly unknown[] => [
  ...new Set(takeExceptions().map(({ error }) => (error instanceof Error ? error.stack : error))),
]

describe('integration / odd objects', function () {
  this.timeout(300_000)
  let api: ApiFixture
  beforeEach(async () => {
    api = await ApiFixture.start()
  })
  afterEach(() => api.stop())

  it('the API refuses an object of any kind without a field that its type promises', async () => {
    const odd = new OddObjects(api, 0)
    await withControlLoops(api, () => odd.addBundledKinds())
    await odd.create(0)
    await odd.tryOmissions()
    deepEqual([...odd.violations], [])
    const stored = resources.filter(({ verbs }) => verbs.includes('create') && verbs.includes('watch'))
    deepEqual(
      stored.map(({ kind }) => kind).filter((kind) => !odd.acceptedKinds.has(kind)),
      [],
    )
  })

  for (const seed of oddSeeds()) {
    it(`nothing throws on the objects of seed ${seed}`, async () => {
      const client = createClient(api.transport())
      const odd = new OddObjects(api, seed)
      await withControlLoops(api, async (pass) => {
        await odd.addBundledKinds()
        await odd.create()
        await pass(1_000)
      })
      // Without controllers, which would correct a status before the others have seen it.
      await odd.changeStatuses()
      ok((await runNetwork(client)) > 0)
      ok((await runWhy(client, odd.stored)) > 100)
      await runKubelet(client)
      await withControlLoops(api, async (pass) => {
        await pass(90_000)
        for (const { path } of odd.stored) {
          await api.transport().send({ method: 'DELETE', path }).catch(ifNotFound(null))
        }
        await pass(1_000)
      })
      deepEqual([...stacks(), ...odd.violations], [])
    })
  }
})
