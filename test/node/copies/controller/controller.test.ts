// Keys and assignments as people annotate claims and machines come and go, and the removal of what nobody needs.
// Holders are lists of names.
import { deepEqual, equal, match, notEqual, ok } from 'node:assert/strict'
import { loopFeatures } from '../../../../node/works/loop-features.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { seededRandom } from '../../../../protocol/base/random.ts'
import { timestamp } from '../../../../node/base/clock.ts'
import type { Startable } from '../../../../node/base/lifecycle.ts'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { createClient } from '../../../../node/client/client.ts'
import { persistentVolumeClaims, persistentVolumes } from '../../../../node/client/resource-types.ts'
import { createControllers } from '../../../../node/controllers/manager.ts'
import { copiesController } from '../../../../node/copies/controller/controller.ts'
import { straysOf } from '../../../../node/copies/model/strays.ts'
import { holderFailed } from '../../../../node/copies/errors.ts'
import { FolderFiles } from '../../../../node/copies/repository/folder-files.ts'
import type { PersistentVolume, Secret } from '../../../../node/objects/generated/core-v1.ts'
import { assignmentAnnotation, assignmentOf, type CopyAssignment } from '../../../../node/copies/model/assignment.ts'
import { copiesOf, fillingFrom, sourcesOf } from '../../../../node/copies/model/copies.ts'
import { bucketHolder, keySecretName } from '../../../../node/copies/model/names.ts'
import { type CopyRecord, recordAnnotation } from '../../../../node/copies/model/record.ts'
import { requesting } from '../../../../node/copies/model/requests.ts'
import { storedText } from '../../../../node/copies/model/stored.ts'
import { copiedAt } from '../../../../node/objects/volumes/snapshots.ts'
import { HandMembership, HandTakeover, HandWorks } from '../../../support/controllers/control-plane.ts'
import { filesWith } from '../../../support/copies/bench.ts'
import {
  copiedVolume,
  dayMs,
  hourMs,
  makeAssignment,
  makeRepository,
  makeSnapshot,
} from '../../../support/copies/fixtures.ts'
import { FakeApi, settle } from '../../../support/api/fake-api.ts'
import { makeClaim, makeClass, makeNode } from '../../../support/volumes/volume-fixtures.ts'
import { ordinaryCluster } from '../../../support/ordinary.ts'

type Annotations = { readonly [name: string]: string | null }
const volumePath = '/api/v1/persistentvolumes/v'
const secretsPath = '/api/v1/namespaces/kube-system/secrets'

describe('copies / controller', () => {
  let api: FakeApi
  let controllers: Startable
  let level: number
  let isRehearsal: boolean
  let held: Map<string, Set<string>>

  beforeEach(async () => {
    api = new FakeApi()
    level = 8
    isRehearsal = false
    held = new Map(['a', 'b', 'c', bucketHolder].map((holder) => [holder, new Set()]))
    const membership = new HandMembership(api.clock)
    for (const name of ['a', 'b', 'c']) {
      membership.set(name, 'alive')
      api.put('/api/v1/nodes', makeNode(name))
    }
    api.put('/apis/storage.k8s.io/v1/storageclasses', makeClass())
    const claim = api.put(
      '/api/v1/namespaces/default/persistentvolumeclaims',
      makeClaim({ volumeName: 'v' }, {}, { phase: 'Bound' }),
    )
    const volume = copiedVolume()
    api.put('/api/v1/persistentvolumes', {
      ...volume,
      spec: { ...volume.spec, claimRef: { ...volume.spec?.claimRef, uid: claim.metadata.uid } },
    })
    const filesOf = async (holder: string): Promise<ReturnType<typeof filesWith>> => {
      const names = held.get(holder)
      if (names === undefined) throw holderFailed.make({ reason: `${holder} is gone` })
      return filesWith(new FolderFiles('/nonexistent'), {
        repositories: async () => [...names],
        removeAll: async (name) => void names.delete(name),
      })
    }
    controllers = createControllers({
      ...ordinaryCluster,
      features: loopFeatures,
      transport: () => api,
      clock: api.clock,
      logger: silentLogger,
      metrics: noMetrics,
      random: seededRandom(1),
      membership,
      works: new HandWorks(),
      rootCa: '',
      takeover: new HandTakeover(),
      agreedTimeMs: () => api.clock.wallMs(),
      featureLevel: () => level,
      rehearsal: () => (isRehearsal ? { made: '', endpoints: [], hosts: [], tasks: [] } : undefined),
      more: [copiesController({ cluster: 'ours', holders: async () => ({ filesOf }), logger: silentLogger })],
    })
    await controllers.start()
    await settle()
  })
  afterEach(() => controllers.stop())

  const volume = (): PersistentVolume => required(api.get<PersistentVolume>(volumePath), 'the volume')
  const assignment = (): CopyAssignment => required(assignmentOf(volume()), 'the assignment')
  const keys = (): readonly Secret[] =>
    api.all<Secret>(secretsPath).filter(({ type }) => type === 'shoal.dev/volume-key')

  async function annotateClaim(annotations: Annotations): Promise<void> {
    await createClient(api).resource(persistentVolumeClaims).patch('data', 'default', { metadata: { annotations } })
    await settle()
  }

  async function annotateVolume(annotations: Annotations): Promise<void> {
    await createClient(api).resource(persistentVolumes).patch('v', undefined, { metadata: { annotations } })
    await settle()
  }

  const record = (fields: Partial<CopyRecord>): Promise<void> =>
    annotateVolume({ [recordAnnotation]: storedText({ round: 5, repositories: [], failures: [], ...fields }) })

  /** The clock jumps, as for a machine that slept: a beat for each second of days would take long. */
  async function pass(ms: number): Promise<void> {
    await controllers.stop()
    api.clock.advance(ms)
    await controllers.start()
    await settle(200)
  }

  it('leaves a plain volume alone, gives an annotated one a key and holders, and then writes nothing more', async () => {
    deepEqual([assignmentOf(volume()), keys()], [undefined, []])
    await annotateClaim({ 'shoal.dev/copies': '1' })
    deepEqual(
      [assignment().holders, assignment().everyMs, keys().map(({ metadata }) => metadata.name)],
      [['b'], 300_000, [keySecretName(assignment().key)]],
    )
    const version = volume().metadata.resourceVersion
    await pass(hourMs)
    equal(volume().metadata.resourceVersion, version)
  })

  it('spreads the copies of volumes over the peers', async () => {
    api.put('/api/v1/persistentvolumes', {
      metadata: {
        name: 'other',
        annotations: { [assignmentAnnotation]: storedText(makeAssignment({ holders: ['b'] })) },
      },
    })
    await annotateClaim({ 'shoal.dev/copies': '1' })
    deepEqual(assignment().holders, ['c'])
  })

  it('waits for the feature level', async () => {
    level = 7
    await annotateClaim({ 'shoal.dev/copies': '1' })
    deepEqual([assignmentOf(volume()), keys()], [undefined, []])
    level = 8
    api.clock.advance(6_000)
    await settle()
    deepEqual(assignment().holders, ['b'])
  })

  it('says what it lacks on one machine, and takes the bucket once there is one', async () => {
    await annotateClaim({ 'shoal.dev/copies': '2' })
    for (const name of ['b', 'c']) api.remove(`/api/v1/nodes/${name}`)
    await settle()
    match(assignment().lack ?? '', /^no other node can hold a copy; add a machine, or .*copy-to-bucket/)
    await annotateClaim({ 'shoal.dev/copy-to-bucket': 'true' })
    match(assignment().lack ?? '', /makes no backups on a schedule/)
    api.put(secretsPath, { metadata: { name: 'shoal-backup' } })
    await settle()
    deepEqual([assignment().holders, assignment().lack], [[bucketHolder], 'no other node can hold a copy'])
  })

  it("neither copies to the original's bucket nor deletes from it during a rehearsal", async () => {
    api.put(secretsPath, { metadata: { name: 'shoal-backup' } })
    isRehearsal = true
    await annotateClaim({ 'shoal.dev/copies': '1', 'shoal.dev/copy-to-bucket': 'true' })
    deepEqual(assignment().holders, ['b'])
    await annotateClaim({ 'shoal.dev/copy-to-bucket': null })
    for (const holder of ['c', bucketHolder]) held.set(holder, new Set([`${assignment().key}-1-0`]))
    await record({})
    await pass(hourMs)
    deepEqual([held.get('c')?.size, held.get(bucketHolder)?.size], [0, 1])
    isRehearsal = false
    await pass(hourMs)
    equal(held.get(bucketHolder)?.size, 0)
  })

  it('does not go back and forth between holders that are full', async () => {
    await annotateClaim({ 'shoal.dev/copies': '1' })
    await record({ failures: [{ holder: 'b', kind: 'full', reason: '', tries: 3 }] })
    await record({ failures: [{ holder: 'c', kind: 'full', reason: '', tries: 3 }] })
    deepEqual(assignment().holders, ['c'])
    await pass(dayMs)
    deepEqual(assignment().holders, ['b'])
  })

  it('goes on as the class has said when that is deleted', async () => {
    api.change('/apis/storage.k8s.io/v1/storageclasses/local-path', () =>
      makeClass({ parameters: { 'shoal.dev/copies': '2' } }),
    )
    await settle()
    api.remove('/apis/storage.k8s.io/v1/storageclasses/local-path')
    await settle()
    deepEqual(assignment().holders, ['b', 'c'])
  })

  it('passes on a request for a plain volume, and forgets its copy with the request', async () => {
    await annotateVolume(requesting({ by: 'backup', id: '1', to: 'c' }))
    deepEqual(
      [assignment().holders, assignment().everyMs, assignment().requests.map(({ to }) => to)],
      [[], undefined, ['c']],
    )
    await record({})
    await annotateVolume({ 'copy-now.shoal.dev/backup': null })
    deepEqual([assignmentOf(volume()), volume().metadata.annotations?.[recordAnnotation]], [undefined, undefined])
  })

  it('pins a copy for as long as another volume is being filled from it', async () => {
    await annotateClaim({ 'shoal.dev/copies': '1' })
    const source = { ...makeSnapshot(3), holder: 'b', repository: `${assignment().key}-1-0` }
    api.put('/api/v1/persistentvolumes', { metadata: { name: 'next', annotations: fillingFrom([source]) } })
    await settle()
    deepEqual(assignment().pinned, [source.id])
    api.remove('/api/v1/persistentvolumes/next')
    await settle()
    deepEqual(assignment().pinned, [])
  })

  it('makes a new key if the old one is gone', async () => {
    await annotateClaim({ 'shoal.dev/copies': '1' })
    const { key } = assignment()
    api.remove(`${secretsPath}/${keySecretName(key)}`)
    await settle()
    notEqual(assignment().key, key)
  })

  it('removes repositories that the record names no more, and none that is being begun or is of another cluster', async () => {
    api.put(secretsPath, { metadata: { name: 'shoal-backup' } })
    await annotateClaim({ 'shoal.dev/copies': '1' })
    const [dropped, named, begun] = [1, 3, 6].map((round) => `${assignment().key}-${round}-0`)
    ok(dropped !== undefined && named !== undefined && begun !== undefined)
    await record({ repositories: [dropped, named].map((name) => makeRepository('b', [], { name })) })
    held.set('b', new Set([dropped, named, begun])).set(bucketHolder, new Set(['00000000000000ff-1-0']))
    await record({ repositories: [makeRepository('b', [makeSnapshot(5)], { name: named })] })
    deepEqual([held.get('b'), held.get(bucketHolder)?.size], [new Set([named, begun]), 1])
  })

  it('reports a repository that the record has forgotten, soon after its holder is back, and keeps it', async () => {
    await annotateClaim({ 'shoal.dev/copies': '1' })
    const [forgotten = '', named = ''] = [1, 3].map((round) => `${assignment().key}-${round}-0`)
    held.delete('b')
    await record({ droppedSince: 1, repositories: [makeRepository('b', [makeSnapshot(5)], { name: named })] })
    held.set('b', new Set([forgotten]))
    await pass(60_000)
    deepEqual([straysOf(volume()), held.get('b')?.size], [[{ holder: 'b', repository: forgotten }], 1])
  })

  it('removes the repositories of a deleted volume after some days, and its key when every holder was swept', async () => {
    await annotateClaim({ 'shoal.dev/copies': '2' })
    const away = new Set([`${assignment().key}-1-1`])
    held.set('b', new Set([`${assignment().key}-1-0`])).delete('c')
    api.remove(volumePath)
    await settle()
    await pass(2 * dayMs)
    equal(held.get('b')?.size, 1)
    await pass(dayMs)
    deepEqual([held.get('b')?.size, keys().length], [0, 1])
    held.set('c', away)
    await pass(hourMs)
    deepEqual([away.size, keys().length], [0, 0])
  })

  it('forgets copies that are turned off at once, and removes their files after three days', async () => {
    await annotateClaim({ 'shoal.dev/copies': '1' })
    const name = `${assignment().key}-1-0`
    await record({ repositories: [makeRepository('b', [makeSnapshot(5)], { name })] })
    held.set('b', new Set([name]))
    await annotateClaim({ 'shoal.dev/copies': null })
    await pass(2 * dayMs)
    deepEqual([copiesOf(volume()).length, held.get('b')?.size], [0, 1])
    await pass(dayMs)
    equal(held.get('b')?.size, 0)
  })

  it('keeps copies that are turned off for as long as the peer of their volume is gone', async () => {
    await annotateClaim({ 'shoal.dev/copies': '1' })
    await record({ repositories: [makeRepository('b', [makeSnapshot(5)], { name: `${assignment().key}-1-0` })] })
    api.remove('/api/v1/nodes/a')
    await annotateClaim({ 'shoal.dev/copies': null })
    equal(copiesOf(volume()).length, 1)
    api.put('/api/v1/nodes', makeNode('a'))
    await settle()
    equal(copiesOf(volume()).length, 0)
  })

  it('keeps the copies that a volume was filled from until it has its own, and for a week', async () => {
    await annotateClaim({ 'shoal.dev/copies': '1' })
    const source = { ...makeSnapshot(9), holder: 'b', repository: '00000000000000ee-1-0' }
    await annotateVolume({ ...fillingFrom([source]), [copiedAt]: timestamp(api.clock.wallMs()) })
    await record({ repositories: [makeRepository('b', [makeSnapshot(5)], { name: `${assignment().key}-1-0` })] })
    equal(sourcesOf(volume()).length, 1)
    await pass(7 * dayMs)
    equal(sourcesOf(volume()).length, 0)
  })
})
