// A restore writes only what was asked for, and nothing before the user has agreed to what it would cost.
import { Readable } from 'node:stream'
import { zstdCompressSync } from 'node:zlib'
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { skippableMagic } from '../../../../node/backup/file/writer.ts'
import { noReview, type RestoreWish } from '../../../../node/backup/state/restore-wish.ts'
import { restoreBackup } from '../../../../node/backup/state/restoring.ts'
import { keySecretName } from '../../../../node/copies/model/names.ts'
import { putJson } from '../../../../node/peer/records.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { copiesLevel } from '../../../../protocol/base/levels.ts'
import { featureLevelKey } from '../../../../protocol/state/rows.ts'
import { BackupSite } from './backup-site.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'
import { makeSnapshot, testKey } from '../../../support/copies/fixtures.ts'
import { makeClaim, makeVolume } from '../../../support/volumes/volume-fixtures.ts'

const entryOf = (key: string, object: object = { metadata: { uid: key } }) => ({
  key: `/registry/core/${key}`,
  revision: 1,
  object,
})
const keys = { authority: { certificate: 'old', privateKey: '' }, token: { keyId: '', publicKey: '', privateKey: '' } }
const claim = entryOf('persistentvolumeclaims/default/data', makeClaim({ volumeName: 'v' }))

describe('backup / state / consent', () => {
  let site: BackupSite
  let agreed: SingleAgreed
  let authority: string
  let written: string[]

  async function restore(lines: readonly object[], wish: Partial<RestoreWish> = {}, review = noReview) {
    const objects = lines.filter((line) => 'key' in line).length
    const head = `shoal-backup 2\n${JSON.stringify({ cluster: 'old', revision: 1, objects, made: '', newest: '' })}\n`
    const frame = zstdCompressSync([...lines, { end: { objects } }].map((line) => `${JSON.stringify(line)}\n`).join(''))
    const mark = Buffer.from(Uint32Array.of(skippableMagic, 4, frame.length).buffer)
    const own = {
      dataKey: () => Buffer.alloc(32),
      dataKeys: () => undefined,
      authorityCertificate: () => authority,
      replace: async () => void written.push('keys'),
    }
    const peer = { identity: { file: { cluster: 'new' } }, agreed, keys: own }
    const parts = {
      store: agreed.store,
      peer,
      client: site.parts.client,
      clock: systemClock(),
      name: 'a',
      listSnapshots: async () => [],
      review,
    }
    const before = agreed.store.revision()
    written = []
    const report = await restoreBackup(parts, Readable.from([Buffer.from(head), mark, frame]), {
      isTrial: false,
      mayChange: false,
      withoutSecrets: false,
      takesKeys: false,
      source: { to: site.directory },
      ...wish,
    })
    written.push(
      ...agreed.store
        .changes('/registry/', before)
        .flatMap((event) => (event.kind === 'put' ? event.value.key.split('/').slice(-1) : [])),
    )
    return report
  }

  beforeEach(async () => {
    site = new BackupSite()
    agreed = new SingleAgreed(systemClock())
    authority = 'new'
    const present = ['namespaces/default', 'namespaces/kube-system', 'configmaps/default/there'].map((key) =>
      entryOf(key),
    )
    await agreed.commit({ conditions: [], writes: present.map(({ key, object }) => putJson(key, object)) })
  })
  afterEach(() => site.remove())

  it('writes nothing if the review refuses the selection', async () => {
    const review = { selected: () => Promise.reject(new Error('refused')), beforeWriting: async () => {} }
    const before = agreed.store.revision()
    await rejects(restore([entryOf('configmaps/default/new')], {}, review), /refused/)
    equal(agreed.store.revision(), before)
  })

  it('changes nothing in a trial, or while it has to ask', async () => {
    const lines = [
      { keys },
      entryOf('namespaces/default'),
      entryOf('configmaps/default/missing'),
      entryOf('configmaps/default/there', { metadata: {}, data: { a: 'b' } }),
    ]
    const { asks, counts } = await restore(lines, { takesKeys: true })
    deepEqual([asks, counts, written], [true, { made: 1, changed: 1, kept: 1 }, []])
    match((await restore(lines, { takesKeys: true, mayChange: true, isTrial: true })).lines.join(), /there \(data\)/)
    deepEqual(written, [])
    await restore(lines, { mayChange: true })
    deepEqual(written, ['missing', 'there'])
  })

  it("replaces the cluster's keys only on request, and once", async () => {
    await rejects(restore([], { takesKeys: true }), { code: /^SHOAL_.*KEYS/ })
    await restore([{ keys }], { takesKeys: true })
    deepEqual(written, ['keys'])
    authority = 'old'
    await restore([{ keys }], { takesKeys: true })
    deepEqual(written, [])
  })

  it('keeps to a namespace with its volumes, or to labels', async () => {
    const volumeOf = (namespace: string) =>
      entryOf(
        `persistentvolumes/of-${namespace}`,
        makeVolume('v', { claimRef: { namespace }, persistentVolumeReclaimPolicy: 'Retain' }),
      )
    const lines = [
      entryOf('namespaces/shop'),
      entryOf('namespaces/blog'),
      entryOf('configmaps/shop/a'),
      entryOf('configmaps/default/b', { metadata: { labels: { app: 'b' } } }),
      volumeOf('shop'),
      volumeOf('blog'),
    ]
    await restore(lines, { namespace: 'shop' })
    deepEqual(written.toSorted(), ['a', 'of-shop', 'shop'])
    await restore(lines, { selector: 'app=b' })
    deepEqual(written, ['b'])
  })

  it('lets a claim begin empty only on request', async () => {
    const lines = [claim, { volume: { claim: 'default/data', lack: 'late' } }]
    await rejects(restore(lines), { code: 'SHOAL_VOLUME_DATA_MISSING' })
    match((await restore(lines, { withoutVolumes: true })).notes.join(), /begins empty/)
  })

  it('brings data only once all peers can fill a volume, and not for a claim that somebody creates meanwhile', async () => {
    const copy = { ...makeSnapshot(1), repository: `${testKey}-1` }
    await site.hold(copy)
    const lines = [
      claim,
      { volume: { claim: 'default/data', copy } },
      entryOf(`secrets/kube-system/${keySecretName(testKey)}`, { metadata: {}, data: { password: 'cA==' } }),
    ]
    await rejects(restore(lines), { code: 'SHOAL_VOLUMES_TOO_EARLY' })
    await agreed.commit({ conditions: [], writes: [putJson(featureLevelKey, copiesLevel)] })
    equal((await restore(lines, { namespace: 'default', isTrial: true })).volumes?.length, 1)

    const send = site.api.send.bind(site.api)
    site.api.send = async (request) => {
      await agreed.commit({ conditions: [], writes: [putJson(claim.key, makeClaim({}, { uid: 'other' }))] })
      return send(request)
    }
    match((await restore(lines)).failed.join(), /somebody made an empty one meanwhile/)
  })

  it('writes a claim before the owner that would make an empty one, and the schedule of backups last', async () => {
    const owner = { ...entryOf('set'), key: '/registry/apps/statefulsets/default/set' }
    const owned = makeClaim(
      { volumeName: 'v' },
      { ownerReferences: [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'set', uid: 'set' }] },
    )
    await site.add('persistentvolumeclaims', owned)
    const volume = makeVolume('v', {
      claimRef: { namespace: 'default', name: 'data', uid: 'c1' },
      persistentVolumeReclaimPolicy: 'Retain',
    })
    const { counts, notes } = await restore([
      entryOf('secrets/kube-system/shoal-backup'),
      owner,
      { ...claim, object: owned },
      entryOf('persistentvolumes/v', volume),
    ])
    deepEqual([written, counts.made, notes], [['data', 'v', 'set', 'shoal-backup'], 3, []])
  })

  it('brings other objects back with their owners, and leaves the owners of a claim that is there', async () => {
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: 'configmaps/default/owner' }]
    const child = entryOf('configmaps/default/child', { metadata: { uid: 'child', ownerReferences } })
    await agreed.commit({ conditions: [], writes: [putJson(claim.key, claim.object)] })
    site.api.send = () => Promise.reject(new Error('no claim is to be changed'))
    await restore([
      child,
      entryOf('configmaps/default/owner'),
      { ...claim, object: makeClaim({ volumeName: 'v' }, { ownerReferences }) },
    ])
    deepEqual(written, ['owner', 'child'])
  })
})
