// A cluster of mixed versions speaks the old release, and the new one from the moment at which its feature level rises.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { newestRelease } from '../../../../node/base/releases.ts'
import { objectIn, objectsIn, stringIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const pods = '/api/v1/namespaces/default/pods'
const deployments = '/apis/apps/v1/namespaces/default/deployments'
const jobs = '/apis/batch/v1/namespaces/default/jobs'
const container = { name: 'c', image: 'i' }

const template = (spec: JsonObject): JsonObject => ({
  metadata: { labels: { app: 'a' } },
  spec: { containers: [container], ...spec },
})
const pod = (spec: JsonObject): JsonObject => ({ ...template(spec), metadata: { name: 'p' } })
const deployment = (name: string, spec: JsonObject): JsonObject => ({
  metadata: { name },
  spec: { selector: { matchLabels: { app: 'a' } }, template: template(spec) },
})

describe('apiserver / admission / spoken release', () => {
  let api: ApiFixture
  before(async () => {
    api = await ApiFixture.start()
  })
  beforeEach(() => {
    api.release = '1.32'
  })
  after(() => api.stop())

  async function send(
    method: string,
    path: string,
    body?: JsonObject,
  ): Promise<{ status: number; object: JsonObject; warnings: string }> {
    const headers = { 'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json' }
    const answer = await api.http(method, path, body === undefined ? {} : { headers, body: JSON.stringify(body) })
    return { status: answer.status, object: JSON.parse(answer.text), warnings: String(answer.headers['warning'] ?? '') }
  }

  it('names its version', async () => {
    const old = (await send('GET', '/version')).object
    deepEqual([old['minor'], old['gitVersion'], old['emulationMinor']], ['32', 'v1.32.3+shoal', undefined])
    api.release = '1.36'
    const now = (await send('GET', '/version')).object
    deepEqual(
      [now['minor'], now['gitVersion'], now['emulationMinor'], now['minCompatibilityMinor']],
      ['36', 'v1.36.3+shoal', '36', '35'],
    )
  })

  it('has no new kind or subresource, in discovery or at its path', async () => {
    await send('POST', pods, pod({}))
    const paths = ['/apis/resource.k8s.io/v1', '/apis/resource.k8s.io/v1/deviceclasses', `${pods}/p/resize`]
    const seen = async (): Promise<readonly unknown[]> => {
      const answers = await Promise.all(paths.map((path) => api.http('GET', path)))
      return [...answers.map(({ status }) => status), (await api.http('GET', '/api/v1')).text.includes('pods/resize')]
    }
    deepEqual(await seen(), [404, 404, 404, false])
    api.release = '1.36'
    deepEqual(await seen(), [200, 200, 200, true])
    await send('DELETE', `${pods}/p`)
  })

  it('drops a new field with a warning, and stores it once the level has risen', async () => {
    const write = () => send('POST', `${deployments}?dryRun=All`, deployment('d', { hostnameOverride: 'h' }))
    const old = await write()
    equal(stringIn(old.object, 'spec', 'template', 'spec', 'hostnameOverride'), '')
    match(
      old.warnings,
      /spec.template.spec.hostnameOverride was dropped: it needs Kubernetes 1.36, and the cluster speaks 1.32/,
    )
    api.release = '1.36'
    const now = await write()
    deepEqual([stringIn(now.object, 'spec', 'template', 'spec', 'hostnameOverride'), now.warnings], ['h', ''])
  })

  it('drops from Pods what was off, and keeps it in templates, as older peers do', async () => {
    const spec = {
      containers: [{ ...container, resizePolicy: [{ resourceName: 'cpu', restartPolicy: 'NotRequired' }] }],
    }
    const made = await send('POST', `${pods}?dryRun=All`, pod(spec))
    equal(objectsIn(made.object, 'spec', 'containers')[0]?.['resizePolicy'], undefined)
    match(made.warnings, /spec.containers\[0\].resizePolicy was dropped/)
    const kept = await send('POST', `${deployments}?dryRun=All`, deployment('d', spec))
    ok(objectsIn(kept.object, 'spec', 'template', 'spec', 'containers')[0]?.['resizePolicy'])
    match(kept.warnings, /resizePolicy has no effect/)
  })

  it('refuses what would protect, and values that older peers do not know', async () => {
    const quota = { metadata: { name: 'q' }, spec: { scopes: ['VolumeAttributesClass'] } }
    const asked = [
      [pods, pod({ hostUsers: false })],
      [deployments, deployment('d', { hostUsers: false })],
      [pods, pod({ securityContext: { supplementalGroupsPolicy: 'Strict' } })],
      ['/api/v1/namespaces/default/resourcequotas', quota],
    ] as const
    for (const [path, object] of asked) {
      const { status, object: answer } = await send('POST', path, object)
      equal(status, 422)
      match(stringIn(answer, 'message'), /Forbidden: .*needs Kubernetes 1.36/)
    }
  })

  it('lets an object change that has such a field already', async () => {
    api.release = '1.36'
    await send('POST', deployments, deployment('stored', { hostUsers: false }))
    api.release = '1.32'
    const changed = await send(
      'PUT',
      `${deployments}/stored`,
      deployment('stored', { hostUsers: false, hostname: 'other' }),
    )
    deepEqual([changed.status, objectIn(changed.object, 'spec', 'template', 'spec')['hostUsers']], [200, false])
  })

  it('drops the fields of features that are off in the newest release too, and says so', async () => {
    api.release = '1.36'
    const made = await send(
      'POST',
      `${pods}?dryRun=All`,
      pod({ containers: [{ ...container, lifecycle: { stopSignal: 'SIGINT' } }] }),
    )
    deepEqual(objectsIn(made.object, 'spec', 'containers')[0]?.['lifecycle'], undefined)
    const isOff = `which is off in Kubernetes ${newestRelease}`
    match(
      made.warnings,
      new RegExp(`lifecycle.stopSignal was dropped: it belongs to the feature ContainerStopSignals, ${isOff}`),
    )
  })

  it('does not take a source in another namespace for one of that name in its own', async () => {
    api.release = '1.36'
    const dataSourceRef = { kind: 'PersistentVolumeClaim', name: 'data', namespace: 'other' }
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, dataSourceRef }
    const made = await send('POST', '/api/v1/namespaces/default/persistentvolumeclaims?dryRun=All', {
      metadata: { name: 'c' },
      spec,
    })
    deepEqual(
      [made.status, Object.keys(objectIn(made.object, 'spec')).filter((field) => field.startsWith('dataSource'))],
      [201, []],
    )
    match(
      made.warnings,
      /spec.dataSourceRef has no effect: its namespace belongs to the feature CrossNamespaceVolumeDataSource/,
    )
  })

  it('writes unset fields as the release does, and takes no other spelling for a change', async () => {
    const job = {
      metadata: { name: 'j', labels: { app: 'a' } },
      spec: {
        manualSelector: true,
        selector: { matchLabels: { app: 'a' } },
        template: template({ restartPolicy: 'Never' }),
      },
    }
    const timeOf = (object: JsonObject) => objectIn(object, 'spec', 'template', 'metadata')['creationTimestamp']
    const stored = (await send('POST', jobs, job)).object
    equal(timeOf(stored), null)
    api.release = '1.36'
    deepEqual((await send('PUT', `${jobs}/j`, job)).object, stored)
    const fresh = await send('POST', jobs, { ...job, metadata: { name: 'k' } })
    deepEqual([fresh.status, timeOf(fresh.object)], [201, undefined])
  })
})
