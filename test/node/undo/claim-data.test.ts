// Deleted claims come back with their data: over the real API, the cluster's controllers, and the part of a kubelet
// that has the folders.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { commandFact, sessionFact } from '../../../node/apiserver/verbs/author.ts'
import type { UndoView } from '../../../node/base/control.ts'
import type { Startable } from '../../../node/base/lifecycle.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { type Client, createClient } from '../../../node/client/client.ts'
import { ifNotFound } from '../../../node/client/errors.ts'
import { Informer } from '../../../node/client/informer.ts'
import {
  namespaces,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  secrets,
  statefulSets,
  storageClasses,
} from '../../../node/client/resource-types.ts'
import type { Transport } from '../../../node/client/types.ts'
import { purgeOn } from '../../../node/control/volumes/purging.ts'
import { Reclaimer } from '../../../node/kubelet/volumes/reclaimer.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../../node/objects/generated/core-v1.ts'
import { assignmentAnnotation } from '../../../node/copies/model/assignment.ts'
import { sourcesOf } from '../../../node/copies/model/copies.ts'
import { keyUnusedAnnotation } from '../../../node/copies/model/expiry.ts'
import { bucketHolder, keySecretName } from '../../../node/copies/model/names.ts'
import { recordAnnotation } from '../../../node/copies/model/record.ts'
import { storedText } from '../../../node/copies/model/stored.ts'
import { folderReportOf, keptOn, purgeKeyOf } from '../../../node/objects/volumes/deleted.ts'
import { requestOf } from '../../../node/copies/model/replacing/request.ts'
import { isToBeFilled } from '../../../node/objects/volumes/replacement.ts'
import { revealing } from '../../../node/peer/keys/secrets-at-rest.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { resources } from '../../../node/resources/registry.ts'
import { Journal } from '../../../node/store/journal/journal.ts'
import { shownState } from '../../../node/store/shown-state.ts'
import type { StoredValue } from '../../../node/store/types.ts'
import { ChangeDesk } from '../../../node/undo/desk.ts'
import type { Wish } from '../../../node/undo/selecting.ts'
import { administrator, ApiFixture } from '../../support/api/api-fixture.ts'
import { makeAssignment, makeRepository, makeSnapshot, testKey } from '../../support/copies/fixtures.ts'
import { eventually } from '../../support/eventually.ts'
import { startControllers } from '../../support/controllers/fixture-controllers.ts'
import { makeClass, makeNode } from '../../support/volumes/volume-fixtures.ts'

const claimSpec = {
  storageClassName: 'at-once',
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Mi' } },
}
const claimSteps = ({ steps }: UndoView): readonly string[] =>
  steps
    .filter(({ kind, error }) => kind.startsWith('PersistentVolume') || error !== undefined)
    .map(({ verb, name, note, error }) => `${verb} ${name}: ${error ?? note}`)
const withData = (name: string): readonly string[] => [`create ${name}: with its data, which n1 has kept`]

describe('undo / claim data', function () {
  this.timeout(60_000)
  let api: ApiFixture
  let controllers: Startable
  let desk: ChangeDesk
  let reclaimer: Reclaimer
  let knownNodes: Informer<Node>
  /** Writes of the cluster itself, which are no changes of a person. */
  let cluster: Client
  let folder: string
  let namespace: string
  let count = 0
  let isAway = false
  /** Stands between an undo and the API. */
  let meddle: (transport: Transport) => Transport

  const person = (): Client =>
    createClient(api.server.transport({ ...administrator, extra: { [sessionFact]: [`call-${count++}`] } }))
  /** The controllers here know no dead peers, and would take the taint away again. */
  const withLoss = (row: StoredValue): StoredValue => {
    if (!isAway || row.key !== '/registry/core/nodes/n1') return row
    const node: Node = JSON.parse(Buffer.from(row.value).toString())
    return { ...row, value: Buffer.from(JSON.stringify({ ...node, spec: makeNode('n1', { gone: true }).spec })) }
  }
  const startReclaimer = (): Promise<void> => {
    const deps = {
      transport: cluster.transport,
      clock: systemClock(),
      logger: silentLogger,
      recorder: { event: () => undefined },
      ready: { list: () => [] },
    }
    reclaimer = new Reclaimer(
      { ...deps, undoReach: { nodes: () => knownNodes.cache.list(), journalSinceMs: () => 0 } },
      { nodeName: 'n1', volumesDirectory: folder },
    )
    return reclaimer.start()
  }
  const volumeNamed = (name: string): Promise<PersistentVolume | undefined> =>
    cluster.resource(persistentVolumes).get(name).catch(ifNotFound(undefined))
  const bound = (
    name: string,
    holds: (claim: PersistentVolumeClaim) => boolean = () => true,
  ): Promise<PersistentVolumeClaim> =>
    eventually(`${name} is bound`, async () => {
      const claim = await cluster.resource(persistentVolumeClaims).get(name, namespace).catch(ifNotFound(undefined))
      return claim?.status?.phase === 'Bound' && holds(claim) ? claim : undefined
    })
  const volumeOf = async (name: string): Promise<string> => (await bound(name)).spec?.volumeName ?? ''
  /** As a Pod would have used it. Answers its volume. */
  const used = async (name: string): Promise<string> => {
    const volume = await volumeOf(name)
    mkdirSync(join(folder, volume))
    return volume
  }
  const makeClaim = async (): Promise<string> => {
    await person()
      .resource(persistentVolumeClaims)
      .create({ metadata: { name: 'data', namespace }, spec: claimSpec })
    return used('data')
  }
  const deleteClaim = (name = 'data'): Promise<unknown> =>
    person().resource(persistentVolumeClaims).delete(name, namespace)
  const isGone = (volume: string): Promise<unknown> =>
    eventually('the volume is gone', async () => (await volumeNamed(volume)) === undefined)
  const ask = (wish: Partial<Wish>, isDone: boolean, isForced = false): Promise<UndoView> =>
    desk.undo({ what: undefined, namespace: undefined, sinceMs: undefined, ...wish }, { isForced, isDone })
  /** As the command does it: waits for what is still being deleted, and does what it has shown. */
  const undo = async (wish: Partial<Wish> = {}, isForced = false): Promise<UndoView> => {
    const plan = await eventually('nothing is being deleted', async () => {
      const view = await ask(wish, false, isForced)
      return view.going.length === 0 ? view : undefined
    })
    const done = await ask(wish, true, isForced)
    deepEqual(claimSteps(done), claimSteps(plan))
    return done
  }

  before(async () => {
    api = await ApiFixture.start()
    const journal = new Journal(silentLogger, { directory: join(api.directory, 'journal'), mostBytes: 1 << 24 })
    api.agreed.recorder = journal
    const revealed = revealing(api.agreed.store, () => Buffer.alloc(32, 7))
    desk = new ChangeDesk({
      checkSuccessors: () => Promise.resolve(false),
      name: 'one',
      journal,
      store: shownState(revealed, { touches: () => true, see: withLoss, hides: false }),
      resources,
      clock: systemClock(),
      fresh: () => Promise.resolve(),
      reveal: (row) => row,
      transport: (session) =>
        meddle(
          api.server.transport({
            ...administrator,
            extra: { [commandFact]: ['shoal undo'], [sessionFact]: [session] },
          }),
        ),
    })
    cluster = createClient(api.server.transport({ name: 'system:shoal', groups: ['system:masters'] }))
    folder = join(api.directory, 'volumes')
    mkdirSync(folder)
    await cluster.resource(nodes).create(makeNode('n1'))
    await cluster
      .resource(storageClasses)
      .create(makeClass({ metadata: { name: 'at-once' }, volumeBindingMode: 'Immediate' }))
    knownNodes = new Informer({ client: cluster, clock: systemClock(), logger: silentLogger }, nodes, {})
    knownNodes.start()
    await knownNodes.whenSynced()
    controllers = await startControllers(api)
    await startReclaimer()
  })
  after(async () => {
    await Promise.all([reclaimer.stop(), knownNodes.stop(), controllers.stop()])
    await api.stop()
  })
  beforeEach(async () => {
    meddle = (transport) => transport
    namespace = `shop-${count++}`
    await cluster.resource(namespaces).create({ metadata: { name: namespace } })
  })

  it('brings a claim back with its volume, however the change is named, and again after an undo of the undo', async () => {
    const volume = await makeClaim()
    for (const wish of [{}, { namespace }, { what: 'pvc/data', namespace }]) {
      await deleteClaim()
      deepEqual(claimSteps(await undo(wish)), withData('data'))
      equal(await volumeOf('data'), volume)
    }
    deepEqual(claimSteps(await undo()), ['delete data: undefined'])
    await isGone(volume)
    deepEqual(claimSteps(await undo()), withData('data'))
    deepEqual([await volumeOf('data'), existsSync(join(folder, volume))], [volume, true])
  })

  it('brings the claims of a StatefulSet back before it, also if it owns them', async () => {
    const labels = { app: 'db' }
    await person()
      .resource(statefulSets)
      .create({
        metadata: { name: 'db', namespace },
        spec: {
          serviceName: 'db',
          selector: { matchLabels: labels },
          template: { metadata: { labels }, spec: { containers: [{ name: 'db', image: 'db' }] } },
          persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
          volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec }],
        },
      })
    const volume = await used('data-db-0')
    const isOwned = ({ metadata }: PersistentVolumeClaim): boolean =>
      metadata.ownerReferences?.[0]?.kind === 'StatefulSet'
    await bound('data-db-0', isOwned)
    await person().resource(namespaces).delete(namespace)
    const done = await undo()
    deepEqual(claimSteps(done), withData('data-db-0'))
    const order = done.steps.map(({ kind }) => kind)
    ok(order.indexOf('PersistentVolumeClaim') < order.indexOf('StatefulSet'), order.join())
    equal((await bound('data-db-0', isOwned)).spec?.volumeName, volume)
  })

  it('finds the volume that was deleted in a change of its own', async () => {
    const volume = await makeClaim()
    await person().resource(persistentVolumes).delete(volume)
    await deleteClaim()
    deepEqual(claimSteps(await undo()), withData('data'))
    equal(await volumeOf('data'), volume)
  })

  it('says beforehand that a claim begins empty whose data was purged', async () => {
    const volume = await makeClaim()
    await deleteClaim()
    await isGone(volume)
    await purgeOn(cluster, 'n1', keptOn(await cluster.resource(nodes).get('n1')).map(purgeKeyOf))
    deepEqual(claimSteps(await undo()), ['create data: n1 has not kept its data: it begins empty'])
    ok((await volumeOf('data')) !== volume)
  })

  describe('whose folder is gone, and that had copies', () => {
    const key = { name: keySecretName(testKey), namespace: 'kube-system' }
    const fromCopy = 'n1 has not kept its data: it is filled from the copy of 2026-01-01T00:00:00Z'
    const markKey = (since: string | null): Promise<unknown> =>
      cluster
        .resource(secrets)
        .patch(key.name, key.namespace, { metadata: { annotations: { [keyUnusedAnnotation]: since } } })
    const sourcesOfClaim = async (): Promise<readonly string[]> => {
      const volume = await cluster.resource(persistentVolumes).get(await volumeOf('data'))
      return isToBeFilled(volume) ? sourcesOf(volume).map(({ holder, round }) => `${holder} ${round}`) : []
    }

    before(async () => {
      for (const metadata of [key, { ...key, name: 'shoal-backup' }])
        await cluster.resource(secrets).create({ metadata })
    })
    beforeEach(async () => {
      await markKey(null)
      const volume = await makeClaim()
      const repositories = [
        makeRepository('left', [makeSnapshot(3)]),
        makeRepository(bucketHolder, [makeSnapshot(1), makeSnapshot(2)]),
      ]
      const annotations = {
        [assignmentAnnotation]: storedText(makeAssignment()),
        [recordAnnotation]: storedText({ round: 3, repositories }),
      }
      await cluster.resource(persistentVolumes).patch(volume, undefined, { metadata: { annotations } })
      await deleteClaim()
      await isGone(volume)
      await purgeOn(cluster, 'n1', keptOn(await cluster.resource(nodes).get('n1')).map(purgeKeyOf))
    })

    it('gets a volume that is filled from the newest copy whose holder is there', async () => {
      deepEqual(claimSteps(await undo()), [`create data: ${fromCopy}`])
      deepEqual(await sourcesOfClaim(), [`${bucketHolder} 2`])
    })

    for (const method of ['PATCH', 'POST']) {
      it(`gets no empty volume if the undo breaks off at its ${method}, and the next one goes on`, async () => {
        meddle = (transport) => ({
          watch: (...all) => transport.watch(...all),
          send: (request) =>
            request.method === method && !request.path.endsWith('claims')
              ? Promise.reject(new Error('refused'))
              : transport.send(request),
        })
        const failed = await ask({}, true)
        deepEqual(claimSteps(failed), ['create data: refused'])
        meddle = (transport) => transport
        deepEqual(claimSteps(await undo({ what: failed.changes[0]?.id })), [`change data: ${fromCopy}`])
        deepEqual(await sourcesOfClaim(), [`${bucketHolder} 2`])
      })
    }

    it('begins empty once they are being swept', async () => {
      await markKey('2000-01-01T00:00:00Z')
      deepEqual(claimSteps(await undo()), ['create data: n1 has not kept its data: it begins empty'])
      deepEqual(await sourcesOfClaim(), [])
    })
  })

  it('gives the data to a claim that was made again only when told, and sets its own volume aside', async () => {
    const volume = await makeClaim()
    await deleteClaim()
    await isGone(volume)
    const what = (await ask({}, false)).changes[0]?.id
    const other = await makeClaim()
    const refused = await undo({ what })
    deepEqual(
      [refused.steps, refused.conflicts.map(({ why }) => why), await volumeNamed(volume)],
      [[], ['it was made again without its data, which is still kept'], undefined],
    )
    match(
      claimSteps(await undo({ what }, true)).join(),
      new RegExp(`^change data: with its data.*${other} is set aside$`),
    )
    // The rest takes a scheduler: see test/e2e/unattended/deleted-volumes.long.test.ts.
    const claim = await bound('data')
    deepEqual(
      [requestOf(claim)?.source, (await volumeNamed(volume))?.spec?.claimRef?.uid],
      [volume, claim.metadata.uid],
    )
  })

  it('goes on where it broke off between a claim and its volume', async () => {
    const volume = await makeClaim()
    await deleteClaim()
    await isGone(volume)
    meddle = (transport) => ({
      watch: (...all) => transport.watch(...all),
      send: (request) =>
        request.method === 'POST' && request.path.endsWith('/persistentvolumes')
          ? Promise.reject(new Error('refused'))
          : transport.send(request),
    })
    const failed = await ask({}, true)
    deepEqual(claimSteps(failed), ['create data: refused'])
    meddle = (transport) => transport
    deepEqual(claimSteps(await undo({ what: failed.changes[0]?.id })), [
      'change data: with its data, which n1 has kept',
    ])
    equal(await volumeOf('data'), volume)
  })

  it('does not wait for a peer that is away, which finds the volume again', async () => {
    const volume = await makeClaim()
    await eventually('it is measured', () => {
      reclaimer.look()
      return folderReportOf(knownNodes.cache.get('n1'))?.sizes.has(volume)
    })
    await reclaimer.stop()
    isAway = true
    await deleteClaim()
    deepEqual(claimSteps(await undo()), [
      'create data: with its data, which is on n1: its Pods wait until that is back',
    ])
    isAway = false
    await startReclaimer()
    deepEqual(
      [
        await volumeOf('data'),
        (await volumeNamed(volume))?.metadata.deletionTimestamp,
        existsSync(join(folder, volume)),
      ],
      [volume, undefined, true],
    )
  })
})
