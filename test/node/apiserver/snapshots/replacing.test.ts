// Charts and manifests that bring the built-in definitions, by the requests of Helm and kubectl: they install, and
// removing them takes none of Shoal's snapshots along.
import { deepEqual, equal, match } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { addDefinition } from '../../../../node/apiserver/bundled-kinds.ts'
import { snapshotDefinitions } from '../../../../node/apiserver/snapshots/definitions.ts'
import type { KeyedCertificate } from '../../../../node/identity/ca.ts'
import { has, objectIn, objectsIn, stringIn, withFields } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ownProvisioner } from '../../../../node/objects/volumes/classes.ts'
import { ApiFixture, type HttpAnswer } from '../../../support/api/api-fixture.ts'

const all = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const [, builtIn = {}] = snapshotDefinitions
const name = stringIn(builtIn, 'metadata', 'name')
const path = `${all}/${name}`
const contents = '/apis/snapshot.storage.k8s.io/v1/volumesnapshotcontents'
const approval = objectIn(builtIn, 'metadata', 'annotations')

/** As a chart has it: with another `spec`, and in its templates with the marks of a release. */
const ofChart = (release?: string): JsonObject =>
  withFields(builtIn, {
    metadata: { name, annotations: withFields(approval, { 'meta.helm.sh/release-name': release }) },
    spec: withFields(objectIn(builtIn, 'spec'), {
      names: withFields(objectIn(builtIn, 'spec', 'names'), { categories: ['chart'] }),
    }),
  })

describe('apiserver / snapshots / replacing the definitions', () => {
  let fixture: ApiFixture

  const helm = (method: string, at: string, body?: JsonObject, as = fixture.admin): Promise<HttpAnswer> => {
    const type = method === 'PATCH' ? 'application/apply-patch+yaml' : 'application/json'
    const headers = { 'user-agent': 'Helm/4.2.0', 'content-type': type }
    return fixture.http(method, at, { headers, as, ...(body === undefined ? {} : { body: JSON.stringify(body) }) })
  }
  const stored = async (): Promise<JsonObject> => JSON.parse((await fixture.http('GET', path)).text)
  const listedForHelm = async (): Promise<number> =>
    objectsIn(JSON.parse((await helm('GET', all)).text), 'items').length
  const create = (at: string, body: JsonObject): Promise<unknown> =>
    fixture.transport().send({ method: 'POST', path: at, body })

  async function userWhoOnlyCreates(): Promise<KeyedCertificate> {
    const [apiGroup, metadata] = ['rbac.authorization.k8s.io', { name: 'creator' }]
    const rules = [{ apiGroups: ['apiextensions.k8s.io'], resources: ['*'], verbs: ['create'] }]
    await create(`/apis/${apiGroup}/v1/clusterroles`, { metadata, rules })
    await create(`/apis/${apiGroup}/v1/clusterrolebindings`, {
      metadata,
      roleRef: { apiGroup, kind: 'ClusterRole', ...metadata },
      subjects: [{ apiGroup, kind: 'User', ...metadata }],
    })
    return fixture.user(metadata.name, [])
  }

  beforeEach(async () => {
    fixture = await ApiFixture.start()
    await addDefinition(fixture.transport(), 'shoal-volume-snapshots', builtIn)
    const conditions = ['NamesAccepted', 'Established'].map((type) => ({ type, status: 'True' }))
    await fixture.transport().send({
      method: 'PATCH',
      path: `${path}/status`,
      contentType: 'application/merge-patch+json',
      body: { status: { conditions, acceptedNames: objectIn(builtIn, 'spec', 'names') } },
    })
    await create(contents, {
      apiVersion: 'snapshot.storage.k8s.io/v1',
      kind: 'VolumeSnapshotContent',
      metadata: { name: 'own' },
      spec: { driver: ownProvisioner, deletionPolicy: 'Delete', source: { volumeHandle: 'a' }, volumeSnapshotRef: {} },
    })
  })
  afterEach(() => fixture.stop())

  const installs: { readonly [helm: string]: (release: string) => Promise<HttpAnswer> } = {
    'Helm 3': (release) => helm('POST', all, ofChart(release)),
    'Helm 4': (release) => helm('PATCH', `${path}?fieldManager=helm`, ofChart(release)),
  }
  for (const [version, install] of Object.entries(installs)) {
    it(`${version} installs and uninstalls one release after another, and the objects stay`, async () => {
      for (const release of ['first', 'second']) {
        deepEqual([(await helm('GET', path)).status, await listedForHelm()], [404, 0])
        equal((await install(release)).status, 200)
        deepEqual([(await helm('GET', path)).status, await listedForHelm()], [200, 1])
        equal(stringIn(await stored(), 'metadata', 'annotations', 'meta.helm.sh/release-name'), release)
        equal((await helm('POST', all, ofChart('another'))).status, 409)

        match(String((await helm('DELETE', path)).headers['warning']), /and its objects were kept/)
        equal((await helm('DELETE', path)).status, 404, 'an uninstall may be repeated')
        deepEqual(objectIn(await stored(), 'metadata', 'annotations'), approval)
        equal(has(await stored(), 'metadata', 'deletionTimestamp'), false)
        equal((await fixture.http('GET', `${contents}/own`)).status, 200)
      }
    })
  }

  it('a create replaces nothing from the folder `crds`, in a dry run, or without the right to update', async () => {
    const before = await stored()
    equal((await helm('POST', all, ofChart())).status, 409)
    equal((await helm('POST', `${all}?dryRun=All`, ofChart('first'))).status, 200)
    equal((await helm('POST', all, ofChart('first'), await userWhoOnlyCreates())).status, 403)
    deepEqual(await stored(), before)
  })

  it('kubectl deletes the built-in definition only when Shoal has no snapshots', async () => {
    const file = join(fixture.directory, 'definition.json')
    writeFileSync(file, JSON.stringify(builtIn))
    await fixture.kubectl.ok(['apply', '-f', file])
    const remove = async (...flags: readonly string[]): Promise<string> =>
      (await fixture.kubectl.run(['delete', 'crd', name, ...flags])).stderr
    match(await remove('--dry-run=server'), /were kept/)
    match(await remove('--timeout=20s'), /^Warning: .* were kept.*\n$/)
    match(await remove(), /Forbidden.* snapshots of local-path volumes need it/)
    await fixture.http('DELETE', `${contents}/own`)
    equal(await remove('--wait=false'), '')
    equal(has(await stored(), 'metadata', 'deletionTimestamp'), true)
  })
})
