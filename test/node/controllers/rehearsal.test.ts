// During the rehearsal of a restore, no controller does what would reach the outside. Each does it after the promotion,
// though none of its objects has changed.
import { deepEqual, equal } from 'node:assert/strict'
import { timestamp } from '../../../node/base/clock.ts'
import { settled } from '../../../node/controllers/controller.ts'
import type { Service } from '../../../node/objects/generated/core-v1.ts'
import { onDemand } from '../../../node/works/on-demand.ts'
import { ControlPlane } from '../../support/controllers/control-plane.ts'

const jobsPath = '/apis/batch/v1/namespaces/default/jobs'

/** With its selector, which only a real API server would add. */
function jobSpec(name: string): object {
  const labels = { job: name }
  const spec = { restartPolicy: 'Never', containers: [{ name: 'main', image: 'mailer' }] }
  return { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } }
}

describe('controllers / rehearsal', () => {
  let plane: ControlPlane
  const put = (path: string, name: string, fields: object = {}) =>
    plane.api.put(path, { metadata: { name }, ...fields })
  const rehearse = (): void => {
    plane.rehearsal = { made: timestamp(plane.clock.wallMs()), endpoints: [], hosts: [], tasks: [] }
  }
  async function pass(ms: number): Promise<void> {
    plane.clock.advance(ms)
    await plane.run()
  }
  async function promote(): Promise<void> {
    plane.rehearsal = undefined
    await pass(2000)
  }

  beforeEach(() => {
    plane = new ControlPlane()
    rehearse()
  })
  afterEach(() => plane.stop())

  it('a CronJob makes no Job', async () => {
    const spec = { schedule: '* * * * *', jobTemplate: { spec: jobSpec('invoices') } }
    put('/apis/batch/v1/namespaces/default/cronjobs', 'invoices', { spec })
    plane.clock.advance(61_000)
    await plane.start()
    equal(plane.api.all(jobsPath).length, 0)
    await promote()
    equal(plane.api.all(jobsPath).length, 1)
  })

  it('a Job from the backup makes no Pod, and one that is created later does', async () => {
    const started = () => plane.pods().map(({ metadata }) => metadata.ownerReferences?.[0]?.name)
    const putJob = (name: string) => put(jobsPath, name, { spec: jobSpec(name) })
    putJob('mailing')
    await plane.start()
    await pass(2000)
    putJob('by-hand')
    await plane.run()
    deepEqual(started(), ['by-hand'])
    await promote()
    deepEqual(started(), ['by-hand', 'mailing'])
  })

  it("a Service gets no address of the original's pool", async () => {
    const path = '/api/v1/namespaces/default/services'
    const address = () => plane.api.get<Service>(`${path}/door`)?.status?.loadBalancer?.ingress?.[0]?.ip
    put('/apis/shoal.dev/v1alpha1/addresspools', 'lan', { spec: { addresses: ['192.0.2.7'] } })
    put(path, 'door', { spec: { type: 'LoadBalancer', ports: [{ port: 80 }] } })
    await plane.start()
    equal(address(), undefined)
    await promote()
    equal(address(), '192.0.2.7')
  })

  it('the controllers of outside services, such as DNS and certificates, do not run', async () => {
    let runs = 0
    plane.more = [
      (deps) =>
        onDemand(deps, { name: 'outside', secret: 'settings' }, async () => ({
          name: 'outside',
          watch: (sink) => {
            sink.add('record')
            return () => undefined
          },
          reconcile: async () => {
            runs++
            return settled
          },
        })),
    ]
    put('/api/v1/namespaces/kube-system/secrets', 'settings')
    await plane.start()
    equal(runs, 0)
    await promote()
    equal(runs, 1)
  })
})
