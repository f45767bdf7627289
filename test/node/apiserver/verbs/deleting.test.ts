// The deletion of a collection: in few transactions, whatever some of its objects wait for and whoever writes to them
// meanwhile.
import { deepEqual, equal, ok } from 'node:assert/strict'
import type { ConfigMap } from '../../../../node/objects/generated/core-v1.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const path = '/api/v1/namespaces/default/configmaps'

describe('apiserver / deletion of a collection', () => {
  let api: ApiFixture

  beforeEach(async () => {
    api = await ApiFixture.start()
    for (let at = 0; at < 200; at++) {
      await api.transport().send({
        method: 'POST',
        path,
        body: {
          metadata: {
            name: `map-${at}`,
            labels: { old: 'yes' },
            ...(at === 7 ? { finalizers: ['example.com/wait'] } : {}),
          },
        },
      })
    }
    await api.transport().send({ method: 'POST', path, body: { metadata: { name: 'new' } } })
  })
  afterEach(() => api.stop())

  const left = async (): Promise<readonly ConfigMap[]> =>
    ((await api.transport().send({ method: 'GET', path })) as { readonly items: readonly ConfigMap[] }).items
  const deleteOld = (query: { readonly [name: string]: string } = {}): Promise<unknown> =>
    api.transport().send({ method: 'DELETE', path, query: { labelSelector: 'old=yes', ...query } })

  it('takes what is selected in few transactions, and marks what waits for a finalizer', async () => {
    const before = api.agreed.commits
    await deleteOld()
    ok(api.agreed.commits - before <= 10)
    const items = await left()
    deepEqual(
      items.map(({ metadata }) => metadata.name),
      ['map-7', 'new'],
    )
    ok(items[0]?.metadata.deletionTimestamp !== undefined && items[1]?.metadata.deletionTimestamp === undefined)
  })

  it('takes also what somebody changes meanwhile', async () => {
    const commit = api.agreed.commit.bind(api.agreed)
    let changes = 0
    api.agreed.commit = async (transaction) => {
      const deleted = transaction.writes.filter(({ kind }) => kind === 'delete')
      if (deleted.length > 1 && changes++ === 0) {
        await api.transport().send({
          method: 'PATCH',
          path: `${path}/${deleted[0]?.key.split('/').at(-1)}`,
          contentType: 'application/merge-patch+json',
          body: { data: { changed: 'yes' } },
        })
      }
      return commit(transaction)
    }
    await deleteOld()
    ok(changes > 0)
    deepEqual(
      (await left()).map(({ metadata }) => metadata.name),
      ['map-7', 'new'],
    )
  })

  it('writes nothing when it is only tried', async () => {
    const before = api.agreed.commits
    await deleteOld({ dryRun: 'All' })
    equal(api.agreed.commits, before)
    equal((await left()).length, 201)
  })
})
