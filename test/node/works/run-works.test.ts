// The works as the daemon connects them, on a real peer: they learn of a rehearsal, and their writes are fenced.
import { deepEqual, equal } from 'node:assert/strict'
import { timestamp } from '../../../node/base/clock.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import { configMaps, cronJobs, jobs, namespaces } from '../../../node/client/resource-types.ts'
import { SharedObjects } from '../../../node/client/shared-objects.ts'
import { setRehearsal } from '../../../node/control/restoring/takeover.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { runWorks } from '../../../node/works/run-works.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { NodeBench } from '../../integration/guards/benches/node.ts'
import { eventually } from '../../support/eventually.ts'

describe('works / run works', function () {
  this.timeout(120_000)

  it('starts no restored CronJob before the promotion, and writes only in its epoch', async () => {
    await using cleanUp = new AsyncDisposableStack()
    const bench = new NodeBench()
    cleanUp.defer(() => bench.stop())
    await bench.start()
    const { client, api, self } = bench
    await setRehearsal(client, { made: timestamp(Date.now()), endpoints: [], hosts: [], tasks: [] })
    const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'mailer' }] } }
    const cronJob = await client.resource(cronJobs).create({
      metadata: { namespace: 'default', name: 'invoices' },
      spec: { schedule: '* * * * *', jobTemplate: { spec: { template } } },
    })
    const status = { lastScheduleTime: timestamp(Date.now() - 120_000) }
    await client.resource(cronJobs).updateStatus({ ...cronJob, status })

    const fences = new Set<unknown>()
    const transport = api.server.transport.bind(api.server)
    api.server.transport = (user, fence) => {
      fences.add(JSON.stringify(fence?.()))
      return transport(user, fence)
    }
    await runWorks(
      {
        store: self.store,
        peer: self.peer,
        clock: systemClock(),
        logger: silentLogger,
        metrics: noMetrics,
        random: seededRandom(1),
        location: { heardMs: () => undefined },
        holders: () => Promise.reject(new Error('there are no volumes')),
        run: async (part) => {
          await part.start()
          cleanUp.defer(() => part.stop())
          return part
        },
      },
      api.server,
      api.server.port,
      new SharedObjects(),
    )
    // A controller that began with the others has done its work twice.
    for (const name of ['first', 'second']) {
      await client.resource(namespaces).create({ metadata: { name } })
      await eventually(name, async () => (await client.resource(configMaps).list({ namespace: name })).items[0], 60_000)
    }
    const jobCount = async (): Promise<number> => (await client.resource(jobs).list()).items.length
    equal(await jobCount(), 0)
    await setRehearsal(client, undefined)
    await eventually('the Job', async () => (await jobCount()) > 0, 60_000)
    const held = ['controllers', 'scheduler'].map((work) => ({ work, epoch: self.peer.works.epoch(work) }))
    deepEqual(fences, new Set(held.map((fence) => JSON.stringify(fence))))
  })
})
