// A backup names a copy of a volume as current only if it was taken for this backup and lies in the place.
import { deepEqual, ok, rejects } from 'node:assert/strict'
import { setImmediate as turn } from 'node:timers/promises'
import { placeFailed } from '../../../../node/backup/errors.ts'
import { Watchdog } from '../../../../node/backup/places/watchdog.ts'
import { outputMarks } from '../../../../node/base/findings/output-marks.ts'
import { placeProbeMs, volumesLookMs } from '../../../../node/backup/state/limits.ts'
import { saveVolumes } from '../../../../node/backup/state/saving-volumes.ts'
import { folderVolumeName } from '../../../../node/backup/folders/volumes.ts'
import { selectionIn } from '../../../../node/backup/volumes/selection.ts'
import { folderVolume } from '../../../../node/objects/volumes/host-folders.ts'
import { lacksOf, subjectOf } from '../../../../node/backup/volumes/saving.ts'
import type { Clock } from '../../../../node/base/clock.ts'
import type { PersistentVolume } from '../../../../node/objects/generated/core-v1.ts'
import { bindCompleted, provisionedBy } from '../../../../node/objects/volumes/annotations.ts'
import { rancherProvisioner } from '../../../../node/objects/volumes/imported.ts'
import { fillingFrom } from '../../../../node/copies/model/copies.ts'
import { bucketHolder } from '../../../../node/copies/model/names.ts'
import type { CopyRecord } from '../../../../node/copies/model/record.ts'
import { requesting, requestsOf, tagOf } from '../../../../node/copies/model/requests.ts'
import { placeholderFor, restoringFrom } from '../../../../node/copies/model/restoring.ts'
import { BackupSite } from './backup-site.ts'
import { copiedVolume, makeAssignment, makeRepository, makeSnapshot } from '../../../support/copies/fixtures.ts'
import { makeClaim, makeNode, makeVolume, onNode } from '../../../support/volumes/volume-fixtures.ts'

const bound = { annotations: { [bindCompleted]: 'yes' } }
const claim = makeClaim({ volumeName: 'v' }, bound)
const repository = makeRepository(bucketHolder, []).name
const earlier = makeSnapshot(1, undefined, { tags: ['backup/earlier'] })
const patienceLooks = 3
const timeoutLooks = 6

const volumeWith = (record: Partial<CopyRecord>, annotations = {}): PersistentVolume =>
  copiedVolume({ assignment: makeAssignment(), record, annotations })
const copied = volumeWith(
  { repositories: [makeRepository(bucketHolder, [earlier])] },
  { ...requesting({ by: 'backup', id: 'earlier' }), ...requesting({ by: 'another', id: '1' }) },
)

describe('backup / state / saving volumes', () => {
  let site: BackupSite
  beforeEach(async () => {
    site = new BackupSite()
    await site.add('persistentvolumeclaims', claim)
  })
  afterEach(() => site.remove())

  /** The round of the copy in the backup, what it lacks, and how often it has waited. `answer` acts as the peer. */
  async function save(
    volume: PersistentVolume,
    answer?: (tags: readonly string[]) => Partial<CopyRecord>,
    check?: () => void,
  ): Promise<readonly unknown[]> {
    await site.add('persistentvolumes', volume)
    let looks = 0
    function after(ms: number, run: () => void): ReturnType<Clock['after']> {
      looks++
      site.api.clock.advance(ms)
      site.api.change('/api/v1/persistentvolumes/v', (now: PersistentVolume) => {
        const request = requestsOf(now).find(({ by }) => by === 'backup')
        return answer === undefined || request === undefined
          ? now
          : volumeWith(answer([tagOf(request)]), { ...requesting(request), ...requesting({ by: 'another', id: '1' }) })
      })
      ok(looks <= timeoutLooks, 'it waits beyond its timeout')
      void site.catchUp().then(run)
      return { cancel: () => {} }
    }
    const clock = { wallMs: () => site.api.clock.wallMs(), bootMs: () => site.api.clock.bootMs(), after }
    const order = {
      by: 'backup',
      to: bucketHolder,
      patienceMs: patienceLooks * volumesLookMs,
      timeoutMs: timeoutLooks * volumesLookMs,
      check: () => check?.(),
    }
    const [saved] = await saveVolumes({ ...site.parts, clock }, site.place, order)
    return [saved?.copy?.round, saved?.lack?.split(':')[0], looks]
  }
  const answered = (tags: readonly string[]): Partial<CopyRecord> => ({
    repositories: [makeRepository(bucketHolder, [earlier, makeSnapshot(2, undefined, { tags })])],
  })

  it('is given up if the place begins to hang while a copy is under way, and not if it only refuses', async () => {
    await site.add('nodes', makeNode('a'))
    await site.add('persistentvolumes', copied)
    const { clock } = site.api
    let probes = 0
    const refusal = placeFailed.make({ address: site.directory, doing: 'list files', reason: 'busy' })
    site.place.list = () => (++probes < 3 ? Promise.reject(refusal) : Promise.withResolvers<never>().promise)
    const order = { by: 'backup', to: bucketHolder, patienceMs: 3_600_000, timeoutMs: 3_600_000 }
    const saving = new Watchdog(clock, site.place).run((place, check) =>
      saveVolumes(site.parts, place, { ...order, check }),
    )
    const failed = rejects(saving, /cannot list files .* no progress for 10 minutes/)
    for (let minute = 0; minute < 20; minute++) await turn().then(() => clock.advance(60_000))
    deepEqual(probes, 3)
    await failed
  })

  it('probes the place once a minute, and hides no exception that is not a failure of the place', async () => {
    await site.add('nodes', makeNode('a'))
    await site.add('persistentvolumes', copied)
    const { clock } = site.api
    const startMs = clock.bootMs()
    const probedMs: number[] = []
    site.place.list = () => {
      probedMs.push(clock.bootMs() - startMs)
      return Promise.reject(new TypeError('a bug'))
    }
    const order = { by: 'backup', to: bucketHolder, patienceMs: 3_600_000, timeoutMs: 3_600_000 }
    const failed = rejects(saveVolumes(site.parts, site.place, order), /a bug/)
    for (let look = 0; look < (2 * placeProbeMs) / volumesLookMs; look++) {
      await turn().then(() => clock.advance(volumesLookMs))
    }
    deepEqual(probedMs, [placeProbeMs])
    await failed
  })

  it('takes no copy of a project whose data a restore is switching', async () => {
    await site.store({ '/registry/core/resourcequotas/default/shoal-restore-in-progress': {} })
    deepEqual(await save(copied), [undefined, 'a restore of its project is unfinished', patienceLooks])
    deepEqual(site.api.writes, [])
  })

  describe('with a selection', () => {
    const orderWith = (exclude: string) => ({
      by: 'backup',
      to: bucketHolder,
      patienceMs: 0,
      timeoutMs: 0,
      selection: selectionIn({ exclude }),
    })
    const requestOn = (name: string) =>
      requestsOf(site.api.get(`/api/v1/persistentvolumes/${name}`) ?? makeVolume(name)).find(
        ({ by }) => by === 'backup',
      )
    const folderOf = (node: string, path: string, ...namespaces: readonly string[]) => ({
      node,
      path,
      namespaces,
      exclude: [],
      survey: undefined,
    })

    it('asks for one instant of the projects that share a folder, and names each folder', async () => {
      const folders = [folderOf('a', '/b', 'blog'), folderOf('a', '/s', 'blog', 'default'), folderOf('b', '/b', 'blog')]
      const volumes = [volumeWith({}), ...folders.map((folder) => folderVolume(folderVolumeName(folder), folder))]
      await site.add('persistentvolumes', ...volumes)
      const unseen = folderOf('a', '/x', 'x')
      const saved = await saveVolumes(site.parts, site.place, orderWith('*.tmp'), [...folders, unseen])
      deepEqual(
        saved.map((one) => one.claim),
        ['default/data', 'blog/a:/b', 'blog/a:/s', 'default/a:/s', 'blog/b:/b', 'x/a:/x'],
      )
      deepEqual(
        volumes.map(({ metadata }) => requestOn(metadata.name ?? '')?.together),
        [3, 3, 3, 1],
      )
      deepEqual([requestOn('v')?.exclude, saved[0]?.exclude, saved[1]?.exclude], [['*.tmp'], ['*.tmp'], undefined])
      ok(site.api.get(`/api/v1/persistentvolumes/${folderVolumeName(unseen)}`))
    })

    it('takes no copy of a shared folder while a restore switches one of its projects', async () => {
      const folder = folderOf('a', '/s', 'blog', 'default')
      await site.add('persistentvolumes', folderVolume(folderVolumeName(folder), folder))
      await site.store({ '/registry/core/resourcequotas/default/shoal-restore-in-progress': {} })
      const saved = await saveVolumes(site.parts, site.place, orderWith(''), [folder])
      ok(saved.find(({ claim }) => claim === 'blog/a:/s')?.lack?.startsWith('a restore of its project is unfinished'))
    })

    it('ends the upload of a volume that is left out, but keeps an answered request', async () => {
      const annotations = requesting({ by: 'backup', id: '1' })
      await site.add('persistentvolumes', copied, copiedVolume({ name: 'large', annotations }), makeVolume('other'))
      deepEqual(await saveVolumes(site.parts, site.place, orderWith('default/*')), [])
      deepEqual([requestOn('v')?.id, requestOn('large'), site.api.writes.length], ['earlier', undefined, 1])
    })

    it('never leaves an included volume without a request, which would cost its key', async () => {
      await site.add('persistentvolumes', volumeWith({}, requesting({ by: 'backup', id: '1' })))
      await saveVolumes(site.parts, site.place, orderWith(''))
      deepEqual(site.api.writes.length, 1)
    })
  })

  describe('while the peer is there', () => {
    beforeEach(async () => {
      await site.add('nodes', makeNode('a'))
      await site.hold({ ...earlier, repository })
    })

    it('waits for a new copy', async () => {
      await site.hold({ ...makeSnapshot(2), repository })
      deepEqual(await save(copied, answered), [2, undefined, 1])
    })

    it('does not trust a copy that is not in the place', async () => {
      deepEqual(await save(copied, answered), [1, 'its copy is not where this node looks', 1])
    })

    it('says that it has only the earlier copy if the new one takes too long', async () => {
      deepEqual(await save(copied), [1, 'its copy takes longer, and goes on', timeoutLooks])
    })

    it('gives up sooner on a copy that fails', async () => {
      const failed = (tags: readonly string[]): Partial<CopyRecord> => ({
        failures: [{ holder: bucketHolder, kind: 'volume', reason: 'no restic', tries: 1, tags }],
      })
      deepEqual(await save(copied, failed), [undefined, 'no restic', 1 + patienceLooks])
    })

    for (const [reason, offers] of [
      ['no room', ['shoal stop', '--allow-live']],
      [`${outputMarks.hook}failed`, null],
    ] as const) {
      it(`offers ${offers?.join(' or ') ?? 'nothing'} if there is no instant: ${reason}`, async () => {
        const failure = { holder: bucketHolder, kind: 'volume', reason, tries: 1, lacksInstant: true } as const
        const [, lack] = await save(copied, (tags) => ({ failures: [{ ...failure, tags }] }))
        deepEqual(String(lack).match(/shoal stop|--allow-live/g), offers)
      })
    }

    it('takes no copy of a volume that is being filled, but names its source', async () => {
      const annotations = fillingFrom([{ ...earlier, holder: bucketHolder, repository }])
      deepEqual(await save(copiedVolume({ annotations })), [1, undefined, patienceLooks])
      deepEqual(site.api.writes, [])
    })

    it('ends when it is no longer wanted', () =>
      rejects(
        save(copied, undefined, () => AbortSignal.abort().throwIfAborted()),
        { name: 'AbortError' },
      ))
  })

  for (const nodes of [[], [makeNode('a', { gone: true })]]) {
    it(`lacks a volume whose peer is ${nodes.length === 0 ? 'removed' : 'unreachable'}`, async () => {
      await site.add('nodes', ...nodes)
      deepEqual(await save(copied), [undefined, 'its node a is gone', patienceLooks])
    })
  }

  it('saves the lasting claims whose volumes Shoal has made or is restoring', () => {
    const ownedBy = (kind: string, controller: boolean) => ({
      ownerReferences: [{ apiVersion: 'v1', kind, name: 'x', uid: 'x', controller }],
    })
    const isSaved = (metadata: object, volume = copied): boolean =>
      subjectOf(makeClaim({ volumeName: 'v' }, { ...bound, ...metadata }), (name) =>
        name === volume.metadata.name ? volume : undefined,
      ) !== undefined
    ok(isSaved(ownedBy('StatefulSet', true)))
    ok(isSaved(ownedBy('Pod', false)))
    ok(isSaved({ annotations: { [restoringFrom]: 'restore-c1-1' } }, placeholderFor(claim, [], '1', undefined)))
    ok(!isSaved(ownedBy('Pod', true)))
    ok(!isSaved({ deletionTimestamp: 'now' }))
    ok(!isSaved({}, makeVolume('v')))
    ok(!isSaved({}, makeVolume('other')))
    const fromK3s = { annotations: { [provisionedBy]: rancherProvisioner } }
    const folderOf = (uid: string) => ({ claimRef: { uid }, local: { path: '/data' }, nodeAffinity: onNode('a') })
    ok(isSaved({}, makeVolume('v', folderOf('c1'), fromK3s)))
    ok(!isSaved({}, makeVolume('v', folderOf('in k3s'), fromK3s)))
    ok(!isSaved({}, makeVolume('v', folderOf('c1'))))
  })

  it('names each volume that a backup lacks', () => {
    deepEqual(lacksOf([{ claim: 'a/b' }, { claim: 'a/c', lack: 'gone' }]), ['a/c (gone; there is no earlier copy)'])
  })
})
