// Changes as people make them with kubectl, told and taken back, over the real API and the cluster's controllers.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { commandFact, sessionFact } from '../../../node/apiserver/verbs/author.ts'
import type { ChangeView, UndoView } from '../../../node/base/control.ts'
import type { Startable } from '../../../node/base/lifecycle.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { createClient } from '../../../node/client/client.ts'
import { type RestoringParts, restoreBackup } from '../../../node/backup/state/restoring.ts'
import { takeBackup } from '../../../node/backup/state/taking.ts'
import { ChangeDesk } from '../../../node/undo/desk.ts'
import type { Wish } from '../../../node/undo/selecting.ts'
import { ambiguousObject, noSuchChange, noSuchKind, nothingChanged, undoBrokeOff } from '../../../node/undo/errors.ts'
import { revealed, revealing } from '../../../node/peer/keys/secrets-at-rest.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { resources } from '../../../node/resources/registry.ts'
import { Journal } from '../../../node/store/journal/journal.ts'
import { administrator, ApiFixture } from '../../support/api/api-fixture.ts'
import { eventually } from '../../support/eventually.ts'
import { startControllers } from '../../support/controllers/fixture-controllers.ts'
import { noReview } from '../../../node/backup/state/restore-wish.ts'

const everything: Wish = { what: undefined, namespace: undefined, sinceMs: undefined }
const words = ({ objects }: ChangeView): readonly string[] =>
  objects
    .filter(({ verb }) => verb !== 'passing')
    .map(({ verb, kind, name, follows }) => `${verb} ${kind}/${name}${follows ? ' after' : ''}`)
const steps = (view: UndoView): readonly string[] =>
  view.steps.map(({ verb, kind, name, error }) => `${verb} ${kind}/${name}${error === undefined ? '' : ` ${error}`}`)

const map = (name: string, data: JsonObject, namespace = 'shop'): JsonObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace },
  data,
})
const workload = (kind: string, name: string, more: JsonObject = {}, image = 'web:1'): JsonObject => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name, namespace: 'shop' },
  spec: {
    replicas: 1,
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: { containers: [{ name: 'main', image }] } },
    ...more,
  },
})

describe('undo / desk', function () {
  this.timeout(60_000)
  let api: ApiFixture
  let controllers: Startable
  let journal: Journal
  let desk: ChangeDesk

  const kubectl = async (args: string, input?: unknown): Promise<string> => {
    const { status, stdout, stderr } = await api.kubectl.run(
      args.split(' '),
      input === undefined ? undefined : JSON.stringify(input),
    )
    equal(status, 0, stderr)
    return stdout.trim()
  }
  const apply = (...items: readonly JsonObject[]): Promise<string> =>
    kubectl('apply -f -', { apiVersion: 'v1', kind: 'List', items })
  const undo = (wish: Partial<Wish> = {}, isForced = false): Promise<UndoView> =>
    desk.undo({ ...everything, ...wish }, { isForced, isDone: true })
  const last = async (): Promise<ChangeView | undefined> => (await desk.list(everything, false)).changes.at(-1)

  before(async () => {
    api = await ApiFixture.start()
    journal = new Journal(silentLogger, { directory: join(api.directory, 'journal'), mostBytes: 1 << 24 })
    api.agreed.recorder = journal
    const dataKey = Buffer.alloc(32, 7)
    desk = new ChangeDesk({
      checkSuccessors: () => Promise.resolve(false),
      name: 'one',
      journal,
      store: revealing(api.agreed.store, () => dataKey),
      resources,
      clock: systemClock(),
      fresh: () => Promise.resolve(),
      reveal: (row) =>
        revealed(
          row,
          () => dataKey,
          () => undefined,
        ),
      transport: (session) =>
        api.server.transport({ ...administrator, extra: { [commandFact]: ['shoal undo'], [sessionFact]: [session] } }),
    })
    controllers = await startControllers(api)
  })
  after(async () => {
    await controllers.stop()
    await api.stop()
  })
  beforeEach(() => kubectl('create namespace shop'))
  afterEach(() => kubectl('delete namespace shop --ignore-not-found'))

  describe('returns fields to their managers, so that a server-side apply changes and removes them', () => {
    const applyAs = (manager: string, object: JsonObject) =>
      kubectl(`apply --server-side --field-manager ${manager} -f -`, object)
    const data = async () => JSON.parse(await kubectl('get -n shop configmap/a -o json')).data
    const withVolumes = (...names: string[]) => {
      const volumes = names.map((name) => ({ name, persistentVolumeClaim: { claimName: name } }))
      const spec = { containers: [{ name: 'main', image: 'web:1' }], volumes }
      return workload('Deployment', 'db', { replicas: 0, template: { metadata: { labels: { app: 'db' } }, spec } })
    }
    const volumes = () => kubectl('get -n shop deployment/db -o jsonpath={.spec.template.spec.volumes[*].name}')

    for (const [mistake, make] of [
      ['deletion', () => kubectl('delete -n shop deployment/db')],
      ['change', () => applyAs('ci', withVolumes('wrong'))],
    ] as const) {
      it(`after a ${mistake}`, async () => {
        await applyAs('ci', withVolumes('old'))
        await make()
        await undo()
        equal(await volumes(), 'old')
        await applyAs('ci', withVolumes('new'))
        equal(await volumes(), 'new')
      })
    }

    it('and leaves later fields with theirs', async () => {
      await applyAs('ci', map('a', { changed: '1', removed: '1', untouched: '1' }))
      await applyAs('ci', map('a', { changed: '2', untouched: '1' }))
      const mistake = await last()
      await applyAs('operator', map('a', { later: '1' }))
      await undo({ what: String(mistake?.id) })
      await applyAs('ci', map('a', { changed: '3' }))
      deepEqual(await data(), { changed: '3', later: '1' })
      await applyAs('operator', map('a', {}))
      deepEqual(await data(), { changed: '3' })
    })
  })

  it('tells who did what, one line for each call of kubectl', async () => {
    await apply(map('a', { x: '1' }), map('b', { x: '1' }))
    await apply(map('a', { x: '2' }), map('b', { x: '1' }))
    const { changes } = await desk.list({ ...everything, namespace: 'shop' }, false)
    deepEqual(
      changes.slice(-2).map((change) => [change.user, change.by, ...words(change)]),
      [
        ['kubernetes-admin', 'kubectl apply', 'created ConfigMap/a', 'created ConfigMap/b'],
        ['kubernetes-admin', 'kubectl apply', 'changed ConfigMap/a'],
      ],
    )
    const detail = await desk.list({ ...everything, what: 'cm/a', namespace: 'shop' }, false)
    deepEqual(
      detail.changes.at(-1)?.objects.map(({ fields }) => fields),
      [[{ path: 'data.x', before: '1', after: '2' }]],
    )
    deepEqual(
      await desk.list({ ...everything, what: changes.at(-1)?.id }, false).then((view) => view.changes.length),
      1,
    )
  })

  it('takes a bad apply back, and keeps what others did since', async () => {
    await apply(workload('Deployment', 'web'), map('a', { x: '1', y: '1' }))
    await apply(workload('Deployment', 'web', {}, 'web:broken'), map('a', { x: '2', y: '2' }))
    await kubectl('label configmap a -n shop by=ben')
    const change = (await desk.list({ ...everything, what: 'deploy/web', namespace: 'shop' }, false)).changes.at(-1)?.id
    const done = await undo({ what: change })
    deepEqual([steps(done), done.conflicts], [['change Deployment/web', 'change ConfigMap/a'], []])
    equal(await kubectl('get deployment web -n shop -o jsonpath={.spec.template.spec.containers[0].image}'), 'web:1')
    equal(await kubectl('get configmap a -n shop -o jsonpath={.data.x}{.metadata.labels.by}'), '1ben')
    // The undo is a change like any other.
    const undone = await last()
    deepEqual(
      [undone?.by, undone === undefined ? [] : words(undone)],
      ['shoal undo', ['changed Deployment/web', 'changed ConfigMap/a']],
    )
  })

  it('names a field that was changed since, and overwrites it only when told', async () => {
    await apply(map('a', { x: '1' }))
    await apply(map('a', { x: '2' }))
    const change = (await last())?.id
    await apply(map('a', { x: '3' }))
    const refused = await undo({ what: change })
    deepEqual(
      [refused.steps, refused.conflicts.map(({ name, why }) => [name, why])],
      [[], [['a', 'data.x was made "2" and is "3" by now']]],
    )
    deepEqual(steps(await undo({ what: change }, true)), ['change ConfigMap/a'])
    equal(await kubectl('get configmap a -n shop -o jsonpath={.data.x}'), '1')
  })

  it('brings a namespace back with all that was in it', async () => {
    await apply(
      workload('Deployment', 'web'),
      workload('StatefulSet', 'db', { serviceName: 'db' }),
      map('a', { x: '1' }),
      {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { name: 'door', namespace: 'shop' },
        stringData: { open: 'sesame' },
      },
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'web', namespace: 'shop' },
        spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
      },
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'robot', namespace: 'shop' } },
    )
    await eventually('Pods of both', async () => /pod\/db-0\npod\/web/.test(await kubectl('get pods -n shop -o name')))
    const address = await kubectl('get service web -n shop -o jsonpath={.spec.clusterIP}')
    await kubectl('delete namespace shop')
    const deed = await last()
    deepEqual(
      [deed?.by, deed?.objects.filter(({ follows }) => !follows).map(({ verb, kind }) => [verb, kind])],
      ['kubectl delete', [['deleted', 'Namespace']]],
    )
    const done = await undo()
    deepEqual(
      done.steps.filter(({ error }) => error !== undefined),
      [],
    )
    deepEqual([done.conflicts, done.left, done.steps[0]?.kind], [[], [], 'Namespace'])
    equal(await kubectl('get service web -n shop -o jsonpath={.spec.clusterIP}'), address)
    equal(await kubectl('get secret door -n shop -o jsonpath={.data.open}'), Buffer.from('sesame').toString('base64'))
    await kubectl('get configmap/a serviceaccount/robot statefulset/db -n shop')
    await eventually('Pods of both, anew', async () =>
      /pod\/db-0\npod\/web/.test(await kubectl('get pods -n shop -o name')),
    )
    equal((await kubectl('get replicasets -n shop -o name')).split('\n').length, 1)
  })

  it('brings one object back with what it owned, and lets what was made go', async () => {
    await apply(workload('Deployment', 'web'), map('a', { x: '1' }))
    const replicaSet = await eventually(
      'its ReplicaSet',
      async () => (await kubectl('get replicasets -n shop -o jsonpath={.items[*].metadata.name}')) || undefined,
    )
    await kubectl('delete deployment web -n shop')
    await eventually('the end of its ReplicaSet', async () => (await kubectl('get replicasets -n shop -o name')) === '')
    deepEqual(steps(await undo({ what: 'deployment/web', namespace: 'shop' })), [
      'create Deployment/web',
      `create ReplicaSet/${replicaSet}`,
    ])
    await apply(map('mistake', { x: '1' }))
    deepEqual(steps(await undo()), ['delete ConfigMap/mistake'])
    equal(await kubectl('get configmap mistake -n shop --ignore-not-found'), '')
  })

  it('does not delete a namespace in which somebody else has made something since', async () => {
    await kubectl('create namespace fresh')
    const change = (await last())?.id
    await apply(map('a', { x: '1' }, 'fresh'))
    const refused = await undo({ what: change })
    deepEqual(refused.steps, [])
    match(refused.conflicts[0]?.why ?? '', /changed something in it/)
    await kubectl('delete namespace fresh')
  })

  it('brings a definition back before the objects of its kind', async () => {
    const names = { plural: 'widgets', singular: 'widget', kind: 'Widget' }
    await apply({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'widgets.example.com' },
      spec: {
        group: 'example.com',
        names,
        scope: 'Namespaced',
        versions: [
          {
            name: 'v1',
            served: true,
            storage: true,
            schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
          },
        ],
      },
    })
    await kubectl('wait --for=condition=established crd/widgets.example.com')
    await apply({ apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'w', namespace: 'shop' }, size: 3 })
    await kubectl('delete crd widgets.example.com')
    deepEqual(steps(await undo()), ['create CustomResourceDefinition/widgets.example.com', 'create Widget/w'])
    equal(await kubectl('get widget w -n shop -o jsonpath={.size}'), '3')
  })

  it('takes a restore back', async () => {
    await apply(map('a', { x: '1' }), map('b', { x: '1' }))
    const dataKey = Buffer.alloc(32, 7)
    const peer = {
      identity: { file: { cluster: 'test' } },
      keys: { dataKey: () => dataKey, dataKeys: () => ({ key: dataKey, earlier: undefined, generation: 0 }) },
      agreed: api.agreed,
      peers: () => [],
    }
    const parts = {
      store: api.agreed.store,
      peer,
      client: createClient(api.transport()),
      clock: systemClock(),
    } as unknown as RestoringParts & Parameters<typeof takeBackup>[0]
    const file = await buffer(Readable.from((await takeBackup(parts, undefined)).content))
    await apply(map('a', { x: '2' }))
    await kubectl('delete configmap b -n shop')
    await restoreBackup({ ...parts, review: noReview }, Readable.from([file]), {
      isTrial: false,
      mayChange: true,
      withoutSecrets: false,
      takesKeys: false,
      namespace: 'shop',
    })
    equal(await kubectl('get configmap a -n shop -o jsonpath={.data.x}'), '1')
    const restored = await last()
    deepEqual(
      [restored?.by, restored === undefined ? [] : [...words(restored)].sort()],
      ['shoal restore', ['changed ConfigMap/a', 'created ConfigMap/b']],
    )
    deepEqual([...steps(await undo())].sort(), ['change ConfigMap/a', 'delete ConfigMap/b'])
    equal(await kubectl('get configmap a -n shop -o jsonpath={.data.x}'), '2')
  })

  it('breaks off without a majority, and goes on later with the same change', async () => {
    await apply(map('a', { x: '1' }), map('b', { x: '1' }))
    await kubectl('delete configmap a b -n shop')
    const what = (await last())?.id
    api.agreed.hasMajority = false
    await rejects(undo({ what }), undoBrokeOff.is)
    api.agreed.hasMajority = true
    deepEqual(steps(await undo({ what })), ['create ConfigMap/a', 'create ConfigMap/b'])
    deepEqual(steps(await undo({ what })), [])
  })

  it('says what it does not know', async () => {
    await rejects(undo({ what: '999999' }), noSuchChange.is)
    await rejects(undo({ what: 'shop' }), noSuchKind.is)
    await rejects(undo({ what: 'configmap/never' }), nothingChanged.is)
    await apply(map('same', {}), map('same', {}, 'default'))
    await rejects(undo({ what: 'configmap/same' }), ambiguousObject.is)
  })
})
