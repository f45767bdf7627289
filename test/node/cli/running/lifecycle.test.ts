// Commands on services that are stopped, scaled or restarted, against the real API server and controllers.
import { deepEqual, equal, match } from 'node:assert/strict'
import { jobs } from '../../../../node/client/resource-types.ts'
import { Typing } from '../../../support/projects/typing.ts'

describe('cli / running / lifecycle', function () {
  this.timeout(90_000)
  const shoal = new Typing()

  it('run starts the stopped dependencies, also those of a Job between them, unless --no-deps is given', async () => {
    shoal.compose({
      web: { image: 'one', depends_on: { migrate: { condition: 'service_completed_successfully' } } },
      migrate: { image: 'one', depends_on: ['db'] },
      db: { image: 'one' },
      other: { image: 'one' },
    })
    const starts = (): readonly number[] => ['db', 'migrate', 'other'].map((name) => shoal.started(name).length)
    await shoal.ok('deploy')
    await shoal.ok('stop')
    await shoal.ok('run -d --no-deps --entrypoint true web')
    deepEqual(starts(), [1, 1, 1])
    await shoal.ok('run -d --entrypoint true web')
    deepEqual(starts(), [2, 1, 1])
  })

  it('run accepts a name that only Docker allows', async () => {
    shoal.compose({ web: { image: 'one' } })
    await shoal.ok('deploy')
    match((await shoal.ok('run -d --name My_task --entrypoint true web')).out, /^my-task-/)
  })

  it('undeploy removes what run has started for a service that is a Job', async () => {
    const { client, namespace } = shoal.bench
    shoal.compose({ seed: { image: 'one', volumes: ['data:/data'], deploy: { mode: 'replicated-job' } } })
    await shoal.ok('deploy')
    await shoal.ok('run -d --entrypoint true seed')
    await shoal.ok('undeploy --volumes --yes')
    deepEqual((await client.resource(jobs).list({ namespace })).items, [])
  })

  it('with a short timeout, restart replaces each replica once and stop replaces none', async () => {
    shoal.compose({ web: { image: 'one', deploy: { replicas: 2 } } })
    await shoal.ok('deploy')
    await shoal.ok('restart -t 1')
    await shoal.ok('stop -t 1')
    equal(shoal.started('web').length, 4)
  })

  it('deploy adds no volume to a service that was scaled by hand, even while it is stopped', async () => {
    shoal.compose({ web: { image: 'one' }, other: { image: 'one' } })
    await shoal.ok('deploy')
    await shoal.ok('scale web=2')
    shoal.compose({ web: { image: 'two', volumes: ['data:/data'] }, other: { image: 'one' } })
    match(await shoal.fails('deploy'), /compose.yaml.*scaled to 2 replicas.*shoal scale web=1/)
    await shoal.ok('deploy other')
    deepEqual(await shoal.bench.running(), ['other:one', 'web:one', 'web:one'])
    await shoal.ok('stop web')
    match(await shoal.fails('deploy'), /scaled to 2 replicas/)
    await shoal.ok('scale web=1')
    await shoal.ok('deploy')
    deepEqual(await shoal.bench.running(), ['other:one', 'web:two'])
  })
})
