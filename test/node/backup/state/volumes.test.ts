// Backups with volumes, between APIs in this process: what is asked of volumes, what a backup says of them, and what a
// restore makes of that. The test answers in the place of the volumes' peers; test/e2e/unattended has the real ones.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { dataMissing, volumesTooEarly } from '../../../../node/backup/errors.ts'
import { marksAt } from '../../../../node/backup/places/marks.ts'
import { FolderPlace } from '../../../../node/backup/places/folder.ts'
import { unintendedGaps } from '../../../../node/backup/projects/data.ts'
import { readProject } from '../../../../node/backup/projects/saved.ts'
import { claimNamed, subjectsIn, volumesNamed } from '../../../../node/backup/state/objects.ts'
import { noReview, type RestoreWish } from '../../../../node/backup/state/restore-wish.ts'
import { restoreBackup, type RestoringParts } from '../../../../node/backup/state/restoring.ts'
import { type Saved, saveWithVolumes } from '../../../../node/backup/state/saving.ts'
import type { TakingParts } from '../../../../node/backup/state/taking.ts'
import { tidyPlaceholders, tidyPlaces, tidyRequests } from '../../../../node/backup/state/tidying.ts'
import { lacksOf } from '../../../../node/backup/volumes/saving.ts'
import { type Selection, selectionIn } from '../../../../node/backup/volumes/selection.ts'
import type { RestoreReport } from '../../../../node/base/control.ts'
import { createClient } from '../../../../node/client/client.ts'
import {
  configMaps,
  namespaces,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  secrets,
  serviceAccounts,
} from '../../../../node/client/resource-types.ts'
import type { PersistentVolume } from '../../../../node/objects/generated/core-v1.ts'
import type { OwnerReference } from '../../../../node/objects/generated/meta-v1.ts'
import { bindCompleted, provisionedBy, selectedNode } from '../../../../node/objects/volumes/annotations.ts'
import { ownProvisioner } from '../../../../node/objects/volumes/classes.ts'
import { isImportedVolume, rancherProvisioner } from '../../../../node/objects/volumes/imported.ts'
import { assignmentAnnotation } from '../../../../node/copies/model/assignment.ts'
import { sourcesOf } from '../../../../node/copies/model/copies.ts'
import { bucketHolder, keySecretName, keySecretType } from '../../../../node/copies/model/names.ts'
import { recordAnnotation } from '../../../../node/copies/model/record.ts'
import { requestsOf, tagOf } from '../../../../node/copies/model/requests.ts'
import { storedText } from '../../../../node/copies/model/stored.ts'
import { awaitedBy, isFilledOnlyIfMissing } from '../../../../node/copies/model/restoring.ts'
import { putJson } from '../../../../node/peer/records.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { importedVolumesLevel } from '../../../../protocol/base/levels.ts'
import { featureLevelKey } from '../../../../protocol/state/rows.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { bytesOf } from '../../../support/buckets/suite.ts'
import { eventually } from '../../../support/eventually.ts'
import { onNode } from '../../../support/volumes/volume-fixtures.ts'

const passphrase = 'four words that nobody says'
const at = '2026-01-02T03:04:05Z'
const later = '2026-01-02T09:00:00Z'
const place = new FolderPlace(mkdtempSync(join(tmpdir(), 'shoal-volumes-')))

/** Each claim has a digit, of which the ids of its key and its snapshot are made. */
const digits = { orders: '1', photos: '2', logs: '3', mail: '4' } as const
type Name = keyof typeof digits
const keyOf = (name: Name): string => digits[name].repeat(16)
const repositoryOf = (name: Name): string => `${keyOf(name)}-1-0`
const snapshotOf = (name: Name): string => digits[name].repeat(12)
const newer = 'f'.repeat(64)

class Site {
  readonly api: ApiFixture
  readonly parts: RestoringParts & TakingParts

  private constructor(api: ApiFixture, cluster: string) {
    const dataKey = Buffer.alloc(32, 7)
    const keys = { dataKey: () => dataKey, dataKeys: () => ({ key: dataKey, earlier: undefined, generation: 0 }) }
    const peer = { identity: { file: { cluster } }, keys, agreed: api.agreed, peers: () => [] }
    const listSnapshots = async () => [
      { id: snapshotOf('photos'), at },
      { id: newer, at: later },
    ]
    const parts = {
      store: api.agreed.store,
      peer,
      client: createClient(api.transport()),
      clock: systemClock(),
      name: 'here',
      listSnapshots,
    }
    this.api = api
    this.parts = parts as unknown as RestoringParts & TakingParts
  }

  static async start(cluster: string, ...machines: readonly string[]): Promise<Site> {
    const site = new Site(await ApiFixture.start(), cluster)
    await site.setLevel(8)
    for (const name of machines) await site.parts.client.resource(nodes).create({ metadata: { name } })
    return site
  }

  async setLevel(level: number): Promise<void> {
    await this.api.agreed.commit({ conditions: [], writes: [putJson(featureLevelKey, level)] })
  }

  async addClaim(
    name: Name,
    machine: string,
    ownerReferences: readonly OwnerReference[],
    provisioner = ownProvisioner,
  ): Promise<void> {
    const { client } = this.parts
    const size = { accessModes: ['ReadWriteOnce'], storageClassName: 'local-path' }
    const {
      metadata: { uid },
    } = await client.resource(persistentVolumeClaims).create({
      metadata: {
        namespace: 'shop',
        name,
        ownerReferences,
        annotations: { [bindCompleted]: 'yes', [selectedNode]: machine },
      },
      spec: { ...size, volumeName: `pvc-${name}`, resources: { requests: { storage: '1Mi' } } },
    })
    const assignment = storedText({ key: keyOf(name), holders: name === 'photos' ? [bucketHolder] : [] })
    await client.resource(persistentVolumes).create({
      metadata: {
        name: `pvc-${name}`,
        annotations: { [provisionedBy]: provisioner, [assignmentAnnotation]: assignment },
      },
      spec: {
        ...size,
        capacity: { storage: '1Mi' },
        local: { path: '/volumes' },
        nodeAffinity: onNode(machine),
        persistentVolumeReclaimPolicy: 'Delete',
        claimRef: { namespace: 'shop', name, uid },
      },
    })
    await client.resource(secrets).create({
      metadata: { namespace: 'kube-system', name: keySecretName(keyOf(name)) },
      type: keySecretType,
      stringData: { password: name },
    })
  }

  /** The claim's volume, or its placeholder. */
  volumeOf(name: Name): PersistentVolume {
    const found = subjectsIn(this.parts.store).find(({ claim }) => claim === `shop/${name}`)
    ok(found !== undefined)
    return found.volume
  }

  /** As the volume's peer records a copy; `tags` are the requests that it answers. */
  async record(name: Name, tags: readonly string[]): Promise<void> {
    const snapshots = [{ id: snapshotOf(name), round: 1, at, bytes: 7, tags }]
    const record = storedText({
      round: 1,
      repositories: [{ holder: bucketHolder, name: repositoryOf(name), snapshots }],
    })
    await this.parts.client
      .resource(persistentVolumes)
      .patch(`pvc-${name}`, undefined, { metadata: { annotations: { [recordAnnotation]: record } } })
  }

  async answer(name: Name): Promise<void> {
    await this.record(name, [tagOf(await eventually('a request', () => requestsOf(this.volumeOf(name))[0]))])
  }

  save(selection?: Selection): Promise<Saved> {
    return saveWithVolumes(
      this.parts,
      place,
      { passphrase, withKeys: false },
      { by: 'backup', to: bucketHolder, patienceMs: 0, timeoutMs: 60_000, selection },
    )
  }

  async restore({ name }: Saved, wish: Partial<RestoreWish> = {}): Promise<RestoreReport> {
    const usual = {
      isTrial: false,
      mayChange: true,
      withoutSecrets: false,
      takesKeys: false,
      passphrase,
      source: { to: place.address },
    }
    return restoreBackup({ ...this.parts, review: noReview }, await place.open(name), { ...usual, ...wish })
  }
}

describe('backup / state / volumes', () => {
  let old: Site
  let fresh: Site
  let saved: Saved
  before(async () => {
    old = await Site.start('old', 'alpha', 'beta')
    const { client } = old.parts
    await client.resource(namespaces).create({ metadata: { name: 'shop' } })
    await client.resource(serviceAccounts).create({ metadata: { namespace: 'shop', name: 'default' } })
    const { metadata } = await client.resource(configMaps).create({ metadata: { namespace: 'shop', name: 'operator' } })
    const owners = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'operator', uid: metadata.uid ?? '' }]
    for (const [name, machine] of [
      ['orders', 'alpha'],
      ['photos', 'beta'],
      ['logs', 'gone'],
      ['mail', 'alpha'],
    ] as const)
      await old.addClaim(name, machine, owners)
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'orders' } }]
    await client.resource(pods).create({
      metadata: { namespace: 'shop', name: 'database' },
      spec: { containers: [{ name: 'main', image: 'busybox' }], volumes },
    })
    // The peer of `mail` writes into a folder of that name which is not this one.
    for (const name of ['orders', 'photos', 'logs'] as const)
      await place.save(`volumes/${repositoryOf(name)}/snapshots/${snapshotOf(name)}0000`, bytesOf('x'))
    await old.record('logs', ['backup/earlier'])
    const saving = old.save()
    for (const name of ['orders', 'photos', 'mail'] as const) await old.answer(name)
    saved = await saving
  })
  beforeEach(async () => {
    fresh = await Site.start('new', 'here', 'beta')
  })
  afterEach(() => fresh.api.stop())
  after(async () => {
    await old.api.stop()
    rmSync(place.address, { recursive: true })
  })

  it('says which volumes it has and which it lacks, and holds the last copy of one whose machine is gone', async () => {
    deepEqual(saved.head.volumes, { saved: 2, lacking: 2 })
    deepEqual(lacksOf(saved.volumes ?? []), [
      `shop/logs (its node gone is gone; it has the copy of ${at})`,
      'shop/mail (its copy is not where this node looks: a folder must be the same share on all full peers; there is no earlier copy)',
    ])
    deepEqual(
      (await marksAt(place)).map(({ backup, snapshot }) => [backup, snapshot]),
      (['orders', 'photos', 'logs'] as const).map((name) => [saved.name, snapshotOf(name)]),
    )
  })

  it('is refused while a peer runs an older Shoal', async () => {
    await fresh.setLevel(7)
    await rejects(fresh.save(), volumesTooEarly.is)
  })

  it('changes nothing if a claim would begin empty, unless that is wished', async () => {
    await rejects(
      fresh.restore(saved),
      (error) => dataMissing.is(error) && /shop\/mail was not found: the backup lacks it/.test(error.message),
    )
    await rejects(
      fresh.restore(saved, { source: undefined }),
      (error) => dataMissing.is(error) && /and 3 more .* a pipe/.test(error.message),
    )
    deepEqual(subjectsIn(fresh.parts.store), [])
  })

  it('brings the claims of one namespace with what fills them, and tidies up after that', async () => {
    const report = await fresh.restore(saved, { namespace: 'shop', withoutVolumes: true, wantsNewest: true })
    const { store, client } = fresh.parts
    deepEqual(report.volumes, [
      { claim: 'shop/logs', at, lack: 'its node gone is gone' },
      { claim: 'shop/orders', at, lack: undefined },
      { claim: 'shop/photos', at: later, lack: undefined },
    ])
    match(report.notes.join('\n'), /shop\/mail begins empty: the backup lacks it/)
    deepEqual(
      (['orders', 'photos'] as const).map((name) => sourcesOf(fresh.volumeOf(name))[0]?.id),
      [snapshotOf('orders'), newer],
    )
    // An owner that came first would make an empty claim.
    const lineOf = (title: string): number => report.lines.findIndex((line) => line.endsWith(title))
    ok(lineOf('shop/orders') < lineOf('shop/operator'))
    equal(claimNamed(store, 'shop/orders')?.metadata.ownerReferences?.[0]?.name, 'operator')
    const again = await fresh.restore(saved, { namespace: 'shop' })
    deepEqual(
      [again.counts.made, again.volumes?.map(({ claim }) => claim)],
      [0, ['shop/logs', 'shop/orders', 'shop/photos']],
    )
    // The Pod chooses the machine; a claim without one is filled at once.
    deepEqual(
      ['orders', 'logs'].map((name) => claimNamed(store, `shop/${name}`)?.metadata.annotations?.[selectedNode]),
      [undefined, 'here'],
    )
    const photos = fresh.volumeOf('photos')
    deepEqual(
      [
        photos.metadata.name,
        isFilledOnlyIfMissing(photos),
        photos.metadata.annotations?.[assignmentAnnotation],
        requestsOf(photos),
      ],
      ['pvc-photos', true, undefined, []],
    )
    const secretNames = async (): Promise<string> =>
      (await client.resource(secrets).list({ namespace: 'kube-system' })).items
        .map(({ metadata }) => metadata.name?.slice(0, 12))
        .join()
    match(await secretNames(), /^shoal-place-.*,volume-key-1,volume-key-2,volume-key-3$/)

    await client.resource(persistentVolumeClaims).patch('orders', 'shop', {
      metadata: { annotations: { [bindCompleted]: 'yes' } },
      spec: { volumeName: 'pvc-filled' },
    })
    await tidyPlaceholders(fresh.parts)
    const waiting = volumesNamed(store, 'restore-').filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    deepEqual(
      [
        waiting.map(({ spec }) => spec?.claimRef?.name),
        awaitedBy(claimNamed(store, 'shop/orders') ?? { metadata: {} }),
      ],
      [['logs'], undefined],
    )
    await tidyPlaces(fresh.parts, await tidyPlaces(fresh.parts, []))
    match(await secretNames(), /^shoal-place-/)
  })

  it('leaves living data alone, and says so', async () => {
    const before = subjectsIn(old.parts.store)
    const report = await old.restore(saved, { namespace: 'shop' })
    deepEqual([report.volumes, subjectsIn(old.parts.store)], [[], before])
    match(report.notes.join('\n'), /shop\/orders is there, and keeps its data/)
  })

  it('withdraws its requests when the schedule saves no volumes any more', async () => {
    await tidyRequests(old.parts, true)
    equal(requestsOf(old.volumeOf('orders')).length, 1)
    await tidyRequests(old.parts, false)
    deepEqual(volumesNamed(old.parts.store).flatMap(requestsOf), [])
  })

  describe('with an excluded volume', () => {
    let source: Site
    let without: Saved
    before(async () => {
      source = await Site.start('excluding', 'beta')
      await source.setLevel(11)
      await source.parts.client.resource(namespaces).create({ metadata: { name: 'shop' } })
      await source.addClaim('mail', 'beta', [])
      without = await source.save(selectionIn({ exclude: 'shop/mail' }))
    })
    after(() => source.api.stop())

    it('says so first, also if a node has the name of its old one', async () => {
      match((await fresh.restore(without)).notes[0] ?? '', /^shop\/mail is left out of the backup, and begins empty/)
      deepEqual((await source.restore(without)).notes, [])
    })

    it('names it', () => deepEqual(without.skipped, ['shop/mail (it is excluded)']))

    it('does not refuse --replace-data, a clone or a trial start', async () => {
      const wish = { namespace: 'shop', passphrase, source: { to: place.address } }
      deepEqual(unintendedGaps(await readProject(source.parts, await place.open(without.name), wish)), [])
    })
  })

  describe('with volumes that Shoal has not made', () => {
    let source: Site
    let early: Saved
    let whole: Saved
    before(async () => {
      source = await Site.start('importing', 'alpha', 'beta')
      await source.parts.client.resource(namespaces).create({ metadata: { name: 'shop' } })
      await source.addClaim('orders', 'alpha', [], rancherProvisioner)
      await source.addClaim('photos', 'beta', [], rancherProvisioner)
      await source.addClaim('mail', 'beta', [], 'example.com/disks')
      const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } }
      const claims = source.parts.client.resource(persistentVolumeClaims)
      await claims.create({ metadata: { namespace: 'shop', name: 'new' }, spec })
      await claims.create({ metadata: { namespace: 'shop', name: 'waiting' }, spec: { ...spec, volumeName: 'none' } })
      early = await source.save()
      await source.setLevel(importedVolumesLevel)
      const saving = source.save()
      for (const name of ['orders', 'photos'] as const) await source.answer(name)
      whole = await saving
    })
    after(() => source.api.stop())

    it('has those of k3s, and names every other claim with the reason', () => {
      deepEqual(whole.head.volumes, { saved: 2, lacking: 0 })
      deepEqual(whole.skipped, [
        'shop/mail (Shoal does not manage the path /volumes: back it up with other tools)',
        'shop/new (it has no volume yet)',
        'shop/waiting (its PersistentVolume none is not in this cluster)',
      ])
    })

    it('names those of k3s too while an older node would save an empty folder', () => {
      deepEqual(early.volumes, [])
      match(early.skipped?.join() ?? '', /shop\/orders \(volumes from k3s are saved once all nodes are upgraded/)
    })

    it('restores one to its folder if its node is there, and otherwise to a new volume', async () => {
      await fresh.setLevel(importedVolumesLevel)
      await fresh.restore(whole, { namespace: 'shop' })
      const restored = (['photos', 'orders'] as const).map((name) => fresh.volumeOf(name))
      deepEqual(restored.map(isImportedVolume), [true, false])
      deepEqual(
        restored.map((volume) => sourcesOf(volume)[0]?.id),
        [snapshotOf('photos'), snapshotOf('orders')],
      )
    })
  })
})
