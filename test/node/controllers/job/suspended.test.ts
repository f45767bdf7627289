// What a queue for Jobs does: it suspends a Job that has run, gives it other resources and another place, and lets it
// go on.
import { deepEqual, rejects } from 'node:assert/strict'
import type { Startable } from '../../../../node/base/lifecycle.ts'
import { createClient } from '../../../../node/client/client.ts'
import { jobs, pods } from '../../../../node/client/resource-types.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { eventually } from '../../../support/eventually.ts'
import { startControllers } from '../../../support/controllers/fixture-controllers.ts'

const podSpec = (cpu: string, pool: string) => ({
  restartPolicy: 'Never',
  nodeSelector: { pool },
  containers: [{ name: 'main', image: 'work', resources: { requests: { cpu } } }],
})

describe('controllers / job / suspended', () => {
  let api: ApiFixture
  let controllers: Startable

  before(async () => {
    api = await ApiFixture.start()
    controllers = await startControllers(api)
  })

  after(async () => {
    await controllers.stop()
    await api.stop()
  })

  it('goes on with the resources and the place that it was given meanwhile', async () => {
    const client = createClient(api.transport())
    const change = (spec: object): Promise<unknown> => client.resource(jobs).patch('work', 'default', { spec })
    const status = async () => (await client.resource(jobs).get('work', 'default')).status
    const smaller = { template: { spec: podSpec('1', 'cheap') } }
    await client
      .resource(jobs)
      .create({ metadata: { name: 'work', namespace: 'default' }, spec: { template: { spec: podSpec('4', 'fast') } } })
    await eventually('it runs', async () => (await status())?.active === 1)
    await rejects(change(smaller), /field is immutable/)
    await change({ suspend: true })
    await eventually('it rests', async () => ((await status())?.active ?? 0) === 0)
    await change(smaller)
    await change({ suspend: false })
    await eventually('it runs again', async () => (await status())?.active === 1)
    const { items } = await client.resource(pods).list({ namespace: 'default' })
    deepEqual(
      items.map(({ spec }) => [spec?.containers[0]?.resources?.requests, spec?.nodeSelector]),
      [[{ cpu: '1' }, { pool: 'cheap' }]],
    )
  })
})
