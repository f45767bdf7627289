// Claims, volumes and classes that were exported from k3s, as the API server stores them and what it warns of.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { stringIn, stringsIn, valueIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const volumes = '/api/v1/persistentvolumes'
const claims = '/api/v1/namespaces/default/persistentvolumeclaims'
const classes = '/apis/storage.k8s.io/v1/storageclasses'
const oldUid = '11111111-2222-4333-8444-555555555555'
const ofK3s = { 'pv.kubernetes.io/provisioned-by': 'rancher.io/local-path' }
const accessModes = ['ReadWriteOnce']

function volume(name: string, metadata: JsonObject = { annotations: ofK3s }, node = 'alpha'): JsonObject {
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }]
  return {
    metadata: { name, ...metadata },
    spec: {
      accessModes,
      capacity: { storage: '1Gi' },
      persistentVolumeReclaimPolicy: 'Delete',
      local: { path: `/storage/${name}` },
      claimRef: { namespace: 'default', name, uid: oldUid, resourceVersion: '77' },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    },
  }
}

const claim = (name: string, volumeName = name): JsonObject => ({
  metadata: { name, annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } },
  spec: { accessModes, volumeName, resources: { requests: { storage: '1Gi' } } },
})

describe('apiserver / admission / imported volumes', () => {
  let api: ApiFixture
  async function send(method: string, path: string, object: JsonObject) {
    const headers = { 'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json' }
    const answer = await api.http(method, path, { headers, body: JSON.stringify(object) })
    const body: JsonObject = JSON.parse(answer.text)
    equal(answer.status, method === 'PATCH' ? 200 : 201, answer.text)
    return { body, claimRef: valueIn(body, 'spec', 'claimRef'), warnings: String(answer.headers['warning'] ?? '') }
  }
  const tryOut = (path: string, object: JsonObject) => send('POST', `${path}?dryRun=All`, object)

  before(async () => {
    api = await ApiFixture.start()
    await send('POST', '/api/v1/nodes', { metadata: { name: 'alpha' } })
  })
  after(() => api.stop())

  it('reserves an exported volume for its claim by name, whoever has made it', async () => {
    const applied = { annotations: { 'kubectl.kubernetes.io/last-applied-configuration': '{}' } }
    const bound = { ...volume('a', {}), status: { phase: 'Bound' } }
    for (const exported of [volume('a'), volume('a', { uid: oldUid }), volume('a', applied), bound])
      deepEqual((await tryOut(volumes, exported)).claimRef, { namespace: 'default', name: 'a' })
  })

  it('keeps the uid in what a provisioner creates, and in a volume that was released', async () => {
    for (const kept of [volume('a', {}), { ...volume('a'), status: { phase: 'Released' } }])
      equal(stringIn((await tryOut(volumes, kept)).body, 'spec', 'claimRef', 'uid'), oldUid)
  })

  it('keeps the binding when the volume is applied again', async () => {
    await send('POST', volumes, volume('again'))
    const uid = stringIn((await send('POST', claims, claim('again'))).body, 'metadata', 'uid')
    await send('PATCH', `${volumes}/again`, { spec: { claimRef: { uid } } })
    const { claimRef } = await send('PATCH', `${volumes}/again`, volume('again'))
    deepEqual(claimRef, { namespace: 'default', name: 'again', uid })
  })

  it("drops the finalizer of k3s's provisioner, which nobody would remove", async () => {
    const finalizers = ['external-provisioner.volume.kubernetes.io/finalizer']
    const { body } = await tryOut(volumes, volume('a', { annotations: ofK3s, finalizers }))
    deepEqual(stringsIn(body, 'metadata', 'finalizers'), ['kubernetes.io/pv-protection'])
  })

  it('says in a dry run where the data must be, and which node or volume is missing', async () => {
    const { warnings } = await tryOut(volumes, volume('a'))
    match(warnings, /needs its data in \/storage\/a on alpha/)
    doesNotMatch(warnings, /not in this cluster/)
    match((await tryOut(volumes, volume('a', undefined, 'old'))).warnings, /node old, which is not in this cluster/)
    match((await tryOut(claims, claim('a'))).warnings, /waits for the PersistentVolume a,.*kubectl get pv a -o yaml/)
    match((await tryOut(claims, claim('a', ''))).warnings, /starts with an empty volume/)
    await send('POST', volumes, volume('there'))
    for (const named of ['there', '']) equal((await tryOut(claims, claim('there', named))).warnings, '')
  })

  it('warns if the claim has got another volume, and of copies that are not made', async () => {
    await send('POST', volumes, volume('other'))
    await send('POST', claims, claim('early', 'other'))
    match((await tryOut(volumes, volume('early'))).warnings, /default\/early already has the volume other/)
    const copied = { metadata: { annotations: { 'shoal.dev/copies': '1' } } }
    match((await send('PATCH', `${claims}/early`, copied)).warnings, /an imported volume has backups, but no copies/)
  })

  it("makes a class of k3s's provisioner one of Shoal's, also when it is applied again", async () => {
    const exported = { metadata: { name: 'k3s' }, provisioner: 'rancher.io/local-path' }
    for (const answer of [await send('POST', classes, exported), await send('PATCH', `${classes}/k3s`, exported)]) {
      equal(answer.body['provisioner'], 'shoal.dev/local-path')
      match(answer.warnings, /rancher\.io\/local-path becomes shoal\.dev\/local-path/)
    }
  })
})
