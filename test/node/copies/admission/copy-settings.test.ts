// Settings of copies as people write them, and what a guest may read and write of the copies of volumes.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { createClient } from '../../../../node/client/client.ts'
import { nodes, persistentVolumeClaims, persistentVolumes, secrets } from '../../../../node/client/resource-types.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { fillingFrom } from '../../../../node/copies/model/copies.ts'
import { keySecretName } from '../../../../node/copies/model/names.ts'
import { durationsLevel } from '../../../../protocol/base/levels.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { write, type Written } from '../../../support/api/api-writes.ts'
import {
  type CopiedFields,
  copiedVolume,
  makeAssignment,
  makeSnapshot,
  testKey,
} from '../../../support/copies/fixtures.ts'
import { onInternet } from '../../../support/volumes/volume-fixtures.ts'

const claims = '/api/v1/namespaces/default/persistentvolumeclaims'
const classes = '/apis/storage.k8s.io/v1/storageclasses'
const claimWith = (annotations: JsonObject, storageClassName = 'plain'): JsonObject => ({
  metadata: { generateName: 'data-', annotations },
  spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
})

describe('copies / admission', () => {
  let api: ApiFixture
  before(async () => {
    api = await ApiFixture.start()
    await write(api, 'POST', classes, { metadata: { name: 'plain' }, provisioner: 'shoal.dev/local-path' })
    await write(api, 'POST', classes, { metadata: { name: 'nas' }, provisioner: 'nfs.csi.k8s.io' })
  })
  after(() => api.stop())

  const claim = (annotations: JsonObject, storageClass?: string): Promise<Written> =>
    write(api, 'POST', claims, claimWith(annotations, storageClass))

  it('takes right settings without a word, in a claim and in a class', async () => {
    const settings = { 'shoal.dev/copies': '1', 'shoal.dev/copy-every': '1m' }
    const answers = [
      await claim(settings),
      await write(api, 'POST', classes, {
        metadata: { name: 'often' },
        provisioner: 'shoal.dev/local-path',
        parameters: settings,
      }),
    ]
    deepEqual(
      answers.map(({ code, warnings }) => [code, warnings]),
      [
        [201, []],
        [201, []],
      ],
    )
  })

  it('refuses wrong and misspelt ones, also in the templates of a StatefulSet', async () => {
    match(
      (await claim({ 'shoal.dev/copy-every': '5' })).message,
      /metadata.annotations\[shoal.dev\/copy-every\]: Invalid value: "5": must be a time from 10s/,
    )
    match((await claim({ 'shoal.dev/copy': '2' })).message, /is no setting of copies, which are: shoal.dev\/copies, /)
    match(
      (
        await write(api, 'POST', classes, {
          metadata: { name: 'x' },
          provisioner: 'shoal.dev/local-path',
          parameters: { 'shoal.dev/copies': '9' },
        })
      ).message,
      /parameters\[shoal.dev\/copies\]/,
    )
    const template = { metadata: { labels: { a: 'b' } }, spec: { containers: [{ name: 'c', image: 'i' }] } }
    const volumeClaimTemplates = [
      { ...claimWith({}), metadata: { name: 'data', annotations: { 'shoal.dev/copies': 'two' } } },
    ]
    const set = {
      metadata: { name: 'db' },
      spec: { selector: { matchLabels: { a: 'b' } }, template, volumeClaimTemplates },
    }
    match(
      (await write(api, 'POST', '/apis/apps/v1/namespaces/default/statefulsets', set)).message,
      /spec.volumeClaimTemplates\[0\].metadata.annotations\[shoal.dev\/copies\]/,
    )
  })

  it('warns of those that would have no effect', async () => {
    match(
      (await claim({ 'shoal.dev/copies': '1' }, 'nas')).warnings.join(),
      /only volumes of shoal.dev\/local-path have copies/,
    )
    match(
      (await claim({ 'shoal.dev/come-back-after': '10m' })).warnings.join(),
      /has no effect without shoal.dev\/copies/,
    )
    match(
      (await claim({ 'shoal.dev/copy-to-bucket': 'true' })).warnings.join(),
      /until the cluster makes backups on a schedule/,
    )
  })

  it('checks the request for fencing, which needs no copies', async () => {
    const { code, warnings } = await claim({ 'shoal.dev/fencing': 'true' })
    deepEqual([code, warnings], [201, []])
    match((await claim({ 'shoal.dev/fencing': 'yes' })).message, /must be true or false/)
    match((await claim({ 'shoal.dev/fenced': 'true' })).message, /is no setting .*shoal.dev\/fencing/)
  })

  it('warns that a volume does not leave the only public machine by itself', async () => {
    const comesBack = { 'shoal.dev/copies': '1', 'shoal.dev/come-back-after': '10m' }
    const override = { 'shoal.dev/come-back-behind-one-line': 'true' }
    deepEqual((await claim(comesBack)).warnings, [])
    await createClient(api.transport())
      .resource(nodes)
      .create(onInternet({ metadata: { name: 'server' } }))
    match((await claim(comesBack)).warnings.join(), /no effect for a volume on server.*come-back-behind-one-line=true/)
    deepEqual((await claim({ ...comesBack, ...override })).warnings, [])
    match((await claim(override)).warnings.join(), /no effect without shoal.dev\/come-back-after/)
    const metadata = { name: 'anew', annotations: { 'shoal.dev/on-peer-loss': 'recreate' } }
    const { warnings } = await write(api, 'POST', classes, { metadata, provisioner: 'shoal.dev/local-path' })
    match(warnings.join(), /no effect for a volume on server/)
  })

  it('takes a duration of several units only when every peer reads it', async () => {
    for (const name of ['shoal.dev/copy-every', 'shoal.dev/come-back-after']) {
      const withDuration = (text: string): Promise<Written> => claim({ 'shoal.dev/copies': '1', [name]: text })
      api.featureLevel = durationsLevel - 1
      match((await withDuration('1h30m')).message, /must be written as 90m until all nodes are upgraded/)
      equal((await withDuration('90m')).code, 201)
      api.featureLevel = durationsLevel
      equal((await withDuration('1h30m')).code, 201)
    }
  })

  it('refuses them while a peer runs an older version', async () => {
    api.featureLevel = 7
    const { message } = await claim({ 'shoal.dev/copies': '1' })
    api.featureLevel = 8
    match(message, /only when all nodes run a Shoal that can make them/)
  })

  it('lets only those name a hook who may run commands in Pods', async () => {
    const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default'
    await write(api, 'POST', `${rbac}/roles`, {
      metadata: { name: 'claims' },
      rules: [
        { apiGroups: [''], resources: ['persistentvolumeclaims', 'persistentvolumeclaims/status'], verbs: ['patch'] },
      ],
    })
    await write(api, 'POST', `${rbac}/rolebindings`, {
      metadata: { name: 'claims' },
      roleRef: { kind: 'Role', name: 'claims' },
      subjects: [{ kind: 'User', name: 'jane' }],
    })
    await write(api, 'POST', claims, {
      ...claimWith({}),
      metadata: { name: 'hooked', annotations: { 'shoal.dev/before-copy': 'sync' } },
    })
    const annotate = (annotations: JsonObject, options = {}): Promise<unknown> =>
      createClient(api.server.transport({ name: 'jane', groups: [] }))
        .resource(persistentVolumeClaims)
        .patch('hooked', 'default', { metadata: { annotations } }, options)
    await annotate({ 'shoal.dev/copies': '1' })
    for (const options of [{}, { subresource: 'status' }])
      await rejects(annotate({ 'shoal.dev/before-copy': 'id' }, options), /needs the right to create pods\/exec/)
  })

  describe('for a guest', () => {
    const sourceKey = '00000000000000cc'
    const heldKey = '00000000000000bb'
    const guest = (): ReturnType<typeof createClient> =>
      createClient(api.server.transport({ name: 'system:node:g', groups: ['system:nodes', 'system:authenticated'] }))
    const annotate = (name: string, annotations: JsonObject): Promise<unknown> =>
      guest().resource(persistentVolumes).patch(name, undefined, { metadata: { annotations } })

    before(async () => {
      api.guests.add('g')
      const admin = createClient(api.transport())
      const filling = fillingFrom([{ ...makeSnapshot(1), holder: 'b', repository: `${sourceKey}-1-0` }])
      const all: readonly CopiedFields[] = [
        { name: 'own', home: 'g', assignment: makeAssignment() },
        { name: 'back', home: 'g', annotations: filling },
        { name: 'held', home: 'a', assignment: makeAssignment({ key: heldKey, holders: ['g'] }) },
      ]
      for (const {
        metadata: { name, annotations },
        spec,
      } of all.map(copiedVolume))
        await admin.resource(persistentVolumes).create({ metadata: { name, annotations }, spec })
      for (const key of [testKey, sourceKey, heldKey])
        await admin.resource(secrets).create({ metadata: { name: keySecretName(key), namespace: 'kube-system' } })
    })

    it('gives it the keys of its own volumes, that of a source while it fills from it, and none of what it only holds', async () => {
      const key = (id: string): Promise<unknown> => guest().resource(secrets).get(keySecretName(id), 'kube-system')
      ok(await key(testKey))
      ok(await key(sourceKey))
      await annotate('own', {
        'shoal.dev/copy-record': JSON.stringify({
          version: 1,
          repositories: [{ holder: 'b', name: `${heldKey}-1-0` }],
        }),
      })
      await rejects(key(heldKey), /no relationship found/)
      await annotate('back', { 'shoal.dev/copied-at': '2026-01-01T00:00:00Z' })
      await rejects(key(sourceKey), /no relationship found/)
    })

    it('lets it write the record of its own volume, and neither its assignment, nor what it is filled from, nor the record of another', async () => {
      for (const name of ['shoal.dev/copy-assignment', 'shoal.dev/fill-from', 'copy-now.shoal.dev/move'])
        await rejects(annotate('own', { [name]: '{}' }), /can only take the finalizer/)
      await rejects(annotate('held', { 'shoal.dev/copy-record': '{}' }), /not found/)
      equal(
        (await createClient(api.transport()).resource(persistentVolumes).get('held')).metadata.annotations?.[
          'shoal.dev/copy-record'
        ],
        undefined,
      )
    })
  })
})
