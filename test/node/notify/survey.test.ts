// The problems that a peer finds in objects as the API server has stored them.
import { deepEqual, doesNotMatch, equal, match, notEqual } from 'node:assert/strict'
import { reportMetadata } from '../../../node/backup/model/report.ts'
import { timestamp } from '../../../node/base/clock.ts'
import { createClient } from '../../../node/client/client.ts'
import { resourceOf } from '../../../node/why/reading/explaining.ts'
import { ingresses, leases, secrets } from '../../../node/client/resource-types.ts'
import { SharedObjects } from '../../../node/client/shared-objects.ts'
import { validity } from '../../../node/identity/certificates.ts'
import type { Problem } from '../../../node/notify/model/problem.ts'
import { safeLine } from '../../../node/notify/model/redaction.ts'
import { surveyor } from '../../../node/notify/survey.ts'
import { type Item, type Kind, kinds } from '../../../node/why/kinds.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const labels = { app: 'web' }
const containers = [{ name: 'web', image: 'web' }]
const workload = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } }
const crashing = {
  phase: 'Running',
  containerStatuses: containers.map((container) => ({
    ...container,
    imageID: '',
    ready: false,
    restartCount: 5,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 3, message: 'the password is hunter2' } },
  })),
}

describe('notify / survey', function () {
  this.timeout(60_000)
  let api: ApiFixture
  let clock: ManualClock
  let survey: ReturnType<typeof surveyor>
  beforeEach(async () => {
    api = await ApiFixture.start()
    clock = new ManualClock(Date.now())
    survey = surveyor({ store: api.server.storage.store, objects: new SharedObjects(), clock })
  })
  afterEach(() => api.stop())

  const problems = async (): Promise<readonly Problem[]> => (await survey()).map(({ problem }) => problem)
  const keys = async (): Promise<readonly string[]> => (await problems()).map(({ key }) => key)

  /** Creates an object, and answers the metadata for those that it owns. */
  async function add(kind: Kind, name: string, spec: object, status = {}, more = {}): Promise<Item['metadata']> {
    const namespace = kind === kinds.nodes ? '' : 'default'
    const resource = resourceOf(createClient(api.transport()), { kind, namespace })
    const object = { metadata: { name, namespace, labels, ...more }, spec }
    const { uid = '' } = (await resource.create(object)).metadata
    await resource.patch(name, namespace, { status }, { subresource: 'status' })
    return {
      ownerReferences: [{ apiVersion: kind.root.slice('/apis/'.length), kind: kind.kind, name, uid, controller: true }],
    }
  }

  async function addSite(replicas: number, nodeIsReady: string): Promise<void> {
    await add(kinds.nodes, 'box', {}, { conditions: [{ type: 'Ready', status: nodeIsReady }] })
    const ofDeployment = await add(kinds.deployments, 'web', { ...workload, replicas })
    const ofSet = await add(kinds.replicaSets, 'web-1', { ...workload, replicas }, {}, ofDeployment)
    for (let pod = 0; pod < replicas; pod++)
      await add(kinds.pods, `web-1-${pod}`, { containers, nodeName: 'box' }, crashing, ofSet)
    await add(kinds.services, 'web', { selector: labels, ports: [{ port: 80 }] })
    const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }]
    const served = { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } }
    await add(kinds.ingresses, 'web', { rules: [{ host: 'shop.example.test', http: { paths } }] }, served)
  }

  it('100 crashing Pods are one cause, with the host that fails, and without their last words', async () => {
    await addSite(100, 'True')
    deepEqual(await keys(), ['Deployment/default/web/', 'Ingress/default/web/backend'])
    const [crash, site] = await problems()
    equal(crash?.cause, 'Container web does not stay up: it ended with status 3')
    match(site?.cause ?? '', /shop.example.test.*because of Deployment default\/web/)
    doesNotMatch(JSON.stringify(await problems()), /hunter2/)
  })

  it('a dead machine is the cause of what waits for it', async () => {
    await addSite(1, 'Unknown')
    deepEqual(await keys(), ['Node//box/', 'Ingress/default/web/backend'])
    deepEqual((await problems())[0]?.affects, ['Deployment default/web', 'Service default/web'])
  })

  it('a stopped service is no problem, and is checked again only after a change or five minutes', async () => {
    await addSite(0, 'True')
    const first = await survey()
    deepEqual(first, [])
    clock.advance(299_000)
    equal(await survey(), first)
    clock.advance(1_000)
    notEqual(await survey(), first)
    const conditions = ['Ready', 'DiskPressure'].map((type) => ({ type, status: 'True' }))
    await add(kinds.nodes, 'full', {}, { conditions })
    deepEqual(await keys(), ['Node//full/disk'])
  })

  it('a certificate that is about to expire is a problem, although the site works', async () => {
    await addSite(0, 'True')
    const { certificate, privateKey } = api.admin
    const client = createClient(api.transport())
    const data = { 'tls.crt': btoa(certificate), 'tls.key': btoa(privateKey) }
    await client.resource(secrets).create({ metadata: { namespace: 'default', name: 'site' }, data })
    const defaultBackend = { service: { name: 'web', port: { number: 80 } } }
    const spec = { rules: null, defaultBackend, tls: [{ secretName: 'site' }] }
    await client.resource(ingresses).patch('web', 'default', { spec })
    deepEqual(await keys(), [])
    clock.advance(validity(certificate).toMs - clock.wallMs() - 60_000)
    deepEqual(await keys(), ['Ingress/default/web/certificate'])
  })

  it('a backup becomes overdue without any change', async () => {
    const metadata = reportMetadata({ every: '1h', savedAt: timestamp(clock.wallMs()) })
    await createClient(api.transport()).resource(leases).create({ metadata })
    deepEqual(await keys(), [])
    clock.advance(3 * 3_600_000)
    match((await problems())[0]?.cause ?? '', /backup is overdue/)
  })

  it('a CronJob whose failed Job was removed is still a problem', async () => {
    const jobTemplate = { spec: { template: { spec: { containers, restartPolicy: 'Never' } } } }
    for (const [name, day] of Object.entries({ failed: 1, succeeded: 2 })) {
      const status = { lastScheduleTime: '2026-01-02T00:00:00Z', lastSuccessfulTime: `2026-01-0${day}T00:00:09Z` }
      await add(kinds.cronJobs, name, { schedule: '@daily', jobTemplate }, status)
    }
    deepEqual(await keys(), ['CronJob/default/failed/'])
  })

  it('a container that is back after a long run, as after a reboot, is no crash loop', async () => {
    const now = timestamp(clock.wallMs())
    for (const [name, ranMs] of Object.entries({ looping: 30_000, rebooted: 86_400_000 })) {
      const terminated = { exitCode: 0, startedAt: timestamp(clock.wallMs() - ranMs), finishedAt: now }
      const running = { ready: true, state: { running: { startedAt: now } }, lastState: { terminated } }
      const containerStatuses = crashing.containerStatuses.map((status) => ({ ...status, ...running }))
      const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }], containerStatuses }
      await add(kinds.pods, name, { containers, nodeName: 'box' }, status)
    }
    deepEqual(await keys(), ['Pod/default/looping/'])
  })

  it('gives a first deployment time to make the workload of a Service', async () => {
    await add(kinds.services, 'web', { selector: { 'app.kubernetes.io/part-of': 'shop' }, ports: [{ port: 80 }] })
    deepEqual(await keys(), [])
    clock.advance(20 * 60_000)
    deepEqual(await keys(), ['Service/default/web/'])
  })

  it('a CronJob stays failed while its next Job has not finished', async () => {
    const spec = { template: { spec: { containers, restartPolicy: 'Never' } } }
    const owned = await add(kinds.cronJobs, 'nightly', { schedule: '@daily', jobTemplate: { spec } })
    const conditions = ['FailureTarget', 'Failed'].map((type) => ({ type, status: 'True', reason: 'DeadlineExceeded' }))
    await add(kinds.jobs, 'old', spec, { conditions, startTime: '2026-01-01T00:00:00Z' }, owned)
    await add(kinds.jobs, 'new', { ...spec, suspend: true }, {}, owned)
    deepEqual(await keys(), ['CronJob/default/nightly/'])
    equal((await problems())[0]?.cause, 'It has failed: DeadlineExceeded')
  })
})

describe('notify / redaction', () => {
  it('drops the credentials and queries of URLs', () => {
    equal(safeLine('to s3://key:a/b@c@bucket.test/x?token=1 failed'), 'to s3://bucket.test/x failed')
  })
})
