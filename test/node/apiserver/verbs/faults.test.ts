// An object that an earlier release accepted, and that is invalid today, stays usable; nobody can make a new one that
// way.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import type { UndoStep } from '../../../../node/base/control.ts'
import { objectsIn, stringIn, withFields } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { asNew } from '../../../../node/objects/returning/as-new.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { act } from '../../../../node/undo/acting.ts'
import type { UndoPlan } from '../../../../node/undo/undo-plan.ts'
import { type Answer, Server } from '../../../compare/server.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { eventually } from '../../../support/eventually.ts'
import { startControllers } from '../../../support/controllers/fixture-controllers.ts'

const [valid, invalid] = ['wanted-name', 'Wanted_Name']
const [apps, core] = ['/apis/apps/v1/namespaces/default', '/api/v1/namespaces/default']
const selector = { matchLabels: { app: 'web' } }
const podSpec = (subdomain: string): JsonObject => ({ subdomain, containers: [{ name: 'web', image: 'web:1' }] })
const template = (subdomain: string): JsonObject => ({
  metadata: { labels: selector.matchLabels },
  spec: podSpec(subdomain),
})
const deployment = (subdomain: string, replicas = 1): JsonObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: { replicas, selector, template: template(subdomain) },
})

describe('apiserver / verbs / faults', function () {
  this.timeout(60_000)
  let fixture: ApiFixture
  let server: Server

  beforeEach(async () => {
    fixture = await ApiFixture.start()
    server = new Server(fixture.kubeconfig(fixture.admin))
  })
  afterEach(async () => {
    server.close()
    await fixture.stop()
  })

  async function rewriteStored(key: string, text: string, replacement: string): Promise<void> {
    const stored = Buffer.from(fixture.agreed.store.get(key)?.value ?? []).toString()
    ok(stored.includes(text))
    const value = Buffer.from(stored.replaceAll(text, replacement))
    await fixture.agreed.commit({ conditions: [], writes: [{ kind: 'put', key, value, terminating: false }] })
  }

  /** Makes a valid object, and spoils it in the store. */
  async function storeInvalid(resource: string, body: JsonObject): Promise<JsonObject> {
    await server.must({ method: 'POST', path: `${apps}/${resource}`, body })
    await rewriteStored(`/registry/apps/${resource}/default/web`, valid, invalid)
    return server.must({ method: 'GET', path: `${apps}/${resource}/web` })
  }

  const path = `${apps}/deployments/web`
  const ways = {
    update: (body: JsonObject) => server.send({ method: 'PUT', path, body }),
    patch: (body: JsonObject) =>
      server.send({ method: 'PATCH', path, body, contentType: 'application/strategic-merge-patch+json' }),
    apply: (body: JsonObject) =>
      server.send({
        method: 'PATCH',
        path: `${path}?fieldManager=one&force=true`,
        body,
        contentType: 'application/apply-patch+yaml',
      }),
  }
  for (const [way, send] of Object.entries(ways)) {
    it(`${way}: a stored fault is a warning, and a new one is refused`, async () => {
      await storeInvalid('deployments', deployment(valid))
      const { code, warnings } = await send(deployment(invalid, 2))
      equal(code, 200)
      match(warnings.join(), /^spec\.template\.spec\.subdomain: Invalid value: "Wanted_Name".*kept as it was stored/)
      equal((await send(deployment('Other_Name'))).code, 422)
      deepEqual(
        objectsIn((await send(deployment(invalid, -1))).body, 'details', 'causes').map(({ field }) => field),
        ['spec.replicas'],
      )
      equal((await server.send({ method: 'DELETE', path })).code, 200)
    })
  }

  /** Makes a Pod, and changes its text in the store. */
  async function storePod(spec: JsonObject, text: string, replacement: string): Promise<void> {
    await server.must({
      method: 'POST',
      path: `${core}/pods`,
      body: { metadata: { name: 'web', finalizers: ['example.com/hold'] }, spec },
    })
    await rewriteStored('/registry/core/pods/default/web', text, replacement)
  }

  const patchPod = (body: JsonObject): Promise<Answer> =>
    server.send({
      method: 'PATCH',
      path: `${core}/pods/web`,
      body,
      contentType: 'application/strategic-merge-patch+json',
    })

  it('a faulty Pod gets another image and loses its gates, but gets no new fault', async () => {
    await storePod({ ...podSpec(valid), schedulingGates: [{ name: 'wait' }] }, valid, invalid)
    const { code, warnings } = await patchPod({
      spec: { containers: [{ name: 'web', image: 'web:2' }], schedulingGates: null },
    })
    equal(code, 200)
    match(warnings.join(), /^spec\.subdomain: .*kept as it was stored/)
    const refused = await patchPod({ spec: { containers: [{ name: 'web', image: ' web:3' }] } })
    deepEqual(
      objectsIn(refused.body, 'details', 'causes').map(({ field }) => field),
      ['spec.containers[0].image', 'spec.containers[0].image'],
    )
  })

  it('a default that came later is no change of what is fixed', async () => {
    const volumes = [{ name: 'model', image: { reference: 'model:1' } }]
    await storePod({ ...podSpec(valid), volumes }, ',"pullPolicy":"IfNotPresent"', '')
    equal((await patchPod({ spec: { volumes: [{ name: 'model', image: { pullPolicy: 'Never' } }] } })).code, 422)
    const { code, warnings } = await patchPod({ metadata: { finalizers: null } })
    deepEqual([code, warnings], [200, []])
  })

  it('undo brings a faulty object back, or sets one back to it, with a note; nobody else can make it', async () => {
    const stored = asNew(await storeInvalid('deployments', deployment(valid)))
    const deps = {
      transport: fixture.transport(),
      clock: systemClock(),
      pathOf: () => `${apps}/deployments`,
      isThere: () => false,
    }
    const nothing: UndoPlan = { returns: [], revisions: [], removals: [], conflicts: [], going: [], left: [] }
    const done: UndoStep[] = []
    await ways.update(deployment(valid))
    await act({ ...nothing, revisions: [{ object: stored, fields: [] }] }, deps, done)
    await server.must({ method: 'DELETE', path })
    await rejects(fixture.transport().send({ method: 'POST', path: `${apps}/deployments`, body: stored }), /subdomain/)
    await act({ ...nothing, returns: [{ object: stored, uid: 'gone' }] }, deps, done)
    const field = 'spec.template.spec.subdomain'
    deepEqual(
      done.map(({ verb, error, note }) => [verb, error, note?.split(':')[0]]),
      [
        ['change', undefined, field],
        ['create', undefined, field],
      ],
    )
    equal(stringIn(await server.must({ method: 'GET', path }), 'spec', 'template', 'spec', 'subdomain'), invalid)
  })

  it('a client that names a faulty owner gets no excuse', async () => {
    const owner = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', controller: true }
    const uid = stringIn(await storeInvalid('deployments', deployment(valid)), 'metadata', 'uid')
    const body = { metadata: { name: 'own', ownerReferences: [{ ...owner, uid }] }, spec: podSpec(invalid) }
    const pretender = new Server(
      fixture.kubeconfig(await fixture.user('system:kube-controller-manager', ['system:masters'])),
    )
    equal((await pretender.send({ method: 'POST', path: `${core}/pods`, body })).code, 422)
    pretender.close()
  })

  it('controllers still make Pods and claims of faulty templates', async () => {
    const claim = {
      metadata: { name: 'data' },
      spec: { storageClassName: valid, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    }
    const labels = { app: 'set' }
    const ofSet = withFields(template('fine'), { metadata: { labels } })
    await storeInvalid('deployments', deployment(valid))
    await storeInvalid('statefulsets', {
      metadata: { name: 'web' },
      spec: { selector: { matchLabels: labels }, template: ofSet, volumeClaimTemplates: [claim] },
    })
    const controllers = await startControllers(fixture)
    const all = async (resource: string): Promise<readonly JsonObject[]> =>
      objectsIn(await server.must({ method: 'GET', path: `${core}/${resource}` }), 'items')
    try {
      await eventually('both Pods', async () => (await all('pods')).length === 2, 40_000)
      ok((await all('pods')).some((pod) => stringIn(pod, 'spec', 'subdomain') === invalid))
      deepEqual(
        (await all('persistentvolumeclaims')).map((one) => stringIn(one, 'spec', 'storageClassName')),
        [invalid],
      )
    } finally {
      await controllers.stop()
    }
  })
})
