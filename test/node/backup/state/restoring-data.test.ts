// For which claims a restore brings data, and that their keys come along.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import type { BackupVolume } from '../../../../node/backup/file/types.ts'
import { kinshipOf } from '../../../../node/backup/restoring/order.ts'
import { pinsOf } from '../../../../node/backup/restoring/pins.ts'
import { placeOf } from '../../../../node/backup/restoring/staying.ts'
import { placeSecretFor } from '../../../../node/backup/state/place-secrets.ts'
import { isForData, RestoredData } from '../../../../node/backup/state/restoring-data.ts'
import { bucketHolder, keySecretName, placeHolder } from '../../../../node/copies/model/names.ts'
import { placeholderFor, restoringFrom } from '../../../../node/copies/model/restoring.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { hostFoldersLevel } from '../../../../protocol/base/levels.ts'
import { featureLevelKey } from '../../../../protocol/state/rows.ts'
import { project } from '../folders/fixtures.ts'
import { BackupSite } from './backup-site.ts'
import { copiedVolume, makeSnapshot, testKey } from '../../../support/copies/fixtures.ts'
import { importedVolume, makeClaim, makeNode, makeUser, makeVolume } from '../../../support/volumes/volume-fixtures.ts'

const claimKey = '/registry/core/persistentvolumeclaims/default/data'
const secretKey = (name: string): string => `/registry/core/secrets/kube-system/${name}`
const keyKey = secretKey(keySecretName(testKey))
const copy = { ...makeSnapshot(1), repository: `${testKey}-1` }
const waiting = makeClaim({}, { annotations: { [restoringFrom]: 'restore-c1-1' } })
const placeholderAt = (holder: string) => placeholderFor(waiting, [{ ...copy, holder }], '1', undefined)

describe('backup / state / restoring data', () => {
  let site: BackupSite
  const placeName = (): string => placeSecretFor({ to: site.directory }, 'here').name
  beforeEach(async () => {
    site = new BackupSite()
    await site.hold(copy)
  })
  afterEach(() => site.remove())

  /** Restores these objects, by their keys, and the claim. The backup also has the key of the copy. */
  async function restore(
    more: { readonly [key: string]: object } = {},
    volumes: readonly BackupVolume[] = [
      { claim: 'other/data', lack: 'late' },
      { claim: 'default/data', copy },
    ],
    { nodes = [] as string[], head = {} } = {},
  ) {
    const wanted = { [claimKey]: makeClaim({ volumeName: 'v' }), ...more }
    const objects: { readonly [key: string]: JsonObject } = JSON.parse(
      JSON.stringify({ ...wanted, [keyKey]: { data: { password: 'cA==' } } }),
    )
    const entries = Object.entries(objects).map(([key, object]) => ({
      key,
      object,
      revision: 1,
      text: '',
      encrypted: undefined,
    }))
    const backup = {
      head: { cluster: 'c', revision: 1, objects: 1, made: '', newest: '', ...head },
      entries,
      keys: undefined,
      volumes,
    }
    const data = new RestoredData({
      backup,
      store: site.parts.store,
      peer: 'here',
      nowMs: 0,
      source: { to: site.directory },
      nodes,
      wantsNewest: false,
      listSnapshots: async () => [],
      open: ({ object }) => object,
    })
    const candidates = entries
      .filter(({ key }) => key in wanted)
      .map(({ key, object }) => ({ key, object, place: placeOf(key), ...kinshipOf(object) }))
    const found = await data.find(candidates)
    const keys = found.map(({ key }) => key)
    return { data, found, keys, filled: data.described([claimKey]).map(({ claim }) => claim) }
  }

  it('brings the key of a copy once, and never over the one that is there', async () => {
    deepEqual((await restore()).keys, [keyKey, claimKey])
    deepEqual((await restore({ [keyKey]: {} })).keys, [claimKey, keyKey])
    await site.add('secrets', { metadata: { namespace: 'kube-system', name: keySecretName(testKey) } })
    deepEqual((await restore()).keys, [claimKey])
  })

  it("saves today's credentials of the place, and not those in the backup", async () => {
    const { data, keys } = await restore({ [secretKey(placeName())]: {} })
    await data.savePlaces(site.parts.client)
    deepEqual(
      [keys, site.api.all('/api/v1/secrets').map(({ metadata }) => metadata.name)],
      [[keyKey, claimKey], [placeName()]],
    )
  })

  it('brings the key of a host folder, and keeps claims on its node', async () => {
    await site.store({ [featureLevelKey]: hostFoldersLevel })
    await site.add('nodes', makeNode('a'))
    const objects = { ...project('default', ['/srv']), '/registry/core/persistentvolumes/v': copiedVolume({}) }
    const folder = { claim: 'default/a:/srv', copy }
    const { keys, filled } = await restore(objects, [folder])
    deepEqual([keys[0], filled], [keyKey, [folder.claim]])
    const found = (await restore(objects, [folder, { claim: 'default/data', copy }])).data.of(claimKey)
    equal(found !== undefined && 'copy' in found && found.node, 'a')
  })

  it('fills a claim at once if no Pod will ask for it', async () => {
    for (const [phase, node] of [
      ['Running', undefined],
      ['Failed', 'here'],
    ]) {
      const found = (
        await restore({ '/registry/core/pods/default/web': { ...makeUser('data'), status: { phase } } })
      ).data.of(claimKey)
      equal(found !== undefined && 'copy' in found && found.node, node)
    }
  })

  it('promises no data that the backup lacks, but that for which a claim was waiting', async () => {
    equal((await restore({}, [])).data.of(claimKey), undefined)
    const lacking = await restore({}, [{ claim: 'default/data', lack: 'late' }])
    deepEqual([lacking.filled, lacking.data.of(claimKey)], [[], { missing: 'the backup lacks it: late' }])
    deepEqual(
      (
        await restore(
          { [claimKey]: waiting, '/registry/core/persistentvolumes/restore-c1-1': placeholderAt(bucketHolder) },
          [],
        )
      ).filled,
      ['default/data'],
    )
  })

  it('leaves a claim that is there its own data, and says so', async () => {
    await site.add('persistentvolumeclaims', makeClaim())
    const { data, filled } = await restore()
    deepEqual([data.living, filled, (await restore({}, [])).data.living], [['default/data'], [], []])
  })

  for (const isSamePlace of [true, false]) {
    it(`${isSamePlace ? 'resumes' : 'does not resume'} a restore from ${isSamePlace ? 'the same' : 'another'} place`, async () => {
      await site.add('persistentvolumeclaims', waiting)
      await site.add('persistentvolumes', placeholderAt(isSamePlace ? placeHolder(placeName()) : bucketHolder))
      deepEqual((await restore()).filled, isSamePlace ? ['default/data'] : [])
    })
  }

  it("looks at a claim's volume, and reads only the schedule and the keys of other namespaces", async () => {
    deepEqual((await restore({ '/registry/core/persistentvolumes/v': placeholderAt(bucketHolder) }, [])).filled, [
      'default/data',
    ])
    deepEqual(['shoal-backup', 'other'].map(secretKey).map(isForData), [true, false])
  })

  it('does not report success if the images of the cluster cannot be opened', async () => {
    const { data } = await restore()
    await rejects(
      data.restoreImages(() => Promise.reject(new Error('no runtime')), true),
      /no runtime/,
    )
  })

  it("says that a volume begins empty only if a backup with volumes has left out one of Shoal's or k3s's", async () => {
    const notesOf = async (volume: object | undefined, head: object = { volumes: { saved: 0, lacking: 0 } }) => {
      const more = volume === undefined ? {} : { '/registry/core/persistentvolumes/v': volume }
      return (await restore(more, [], { head })).data.notes.length
    }
    deepEqual([await notesOf(copiedVolume({})), await notesOf(importedVolume())], [1, 1])
    deepEqual(
      [await notesOf(makeVolume('v')), await notesOf(undefined), await notesOf(copiedVolume({}), {})],
      [0, 0, 0],
    )
  })

  describe('with a node that replaces another', () => {
    const podKey = '/registry/core/pods/default/web'
    const { metadata, spec } = makeUser('data')
    const pinnedTo = (...values: string[]) => {
      const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values }]
      const required = { nodeSelectorTerms: [{ matchExpressions }] }
      return { ...spec, affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } } }
    }

    /** The nodes that the Pod is pinned to, the node of its claim, and how many notes say so. */
    async function outcome(pod: object): Promise<unknown> {
      const { data, found } = await restore({ [podKey]: pod }, undefined, { nodes: ['old=new'] })
      const ofClaim = data.of(claimKey)
      const pins = pinsOf('core/pods', found.find(({ key }) => key === podKey)?.object ?? {})
      return [pins, ofClaim !== undefined && 'copy' in ofClaim && ofClaim.node, data.folders.notes.length]
    }
    beforeEach(() => site.add('nodes', makeNode('new')))

    it('pins a workload and its claim to the new node, and says so', async () => {
      deepEqual(await outcome({ metadata, spec: pinnedTo('old') }), [['new'], 'new', 1])
    })

    it('leaves the claim to the scheduler if the pin stays, names several nodes, or is that of an owner', async () => {
      const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: 'owner' }]
      const owned = { metadata: { ...metadata, ownerReferences }, spec: pinnedTo('old') }
      deepEqual(await outcome({ metadata, spec: pinnedTo('other') }), [['other'], undefined, 0])
      deepEqual(await outcome({ metadata, spec: pinnedTo('old', 'other') }), [['new', 'other'], undefined, 0])
      deepEqual(await outcome(owned), [['new'], undefined, 0])
    })
  })
})
