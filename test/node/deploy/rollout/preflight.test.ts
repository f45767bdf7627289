// Which changes are refused before a Pod stops, against the real API server with a Node and a Pod that are only objects.
import { deepEqual, rejects } from 'node:assert/strict'
import { join } from 'node:path'
import { sessionFact } from '../../../../node/apiserver/verbs/author.ts'
import { silentLogger } from '../../../../node/base/logger.ts'
import { type Client, createClient } from '../../../../node/client/client.ts'
import { namespaces, nodes, pods, resourceQuotas, serviceAccounts } from '../../../../node/client/resource-types.ts'
import { checkUndo } from '../../../../node/control/undo-check.ts'
import { checkMove } from '../../../../node/control/volumes/move-check.ts'
import { isWorkload } from '../../../../node/deploy/rollout/kinds.ts'
import { planDeployment, podOf } from '../../../../node/deploy/rollout/plan.ts'
import { checkSuccessors } from '../../../../node/deploy/rollout/preflight.ts'
import { readRunning } from '../../../../node/deploy/rollout/reading.ts'
import { type Session, sessionOf } from '../../../../node/deploy/rollout/session.ts'
import { plannedSuccessors } from '../../../../node/deploy/rollout/successors.ts'
import { apply, rehearseAll } from '../../../../node/deploy/rollout/writing.ts'
import { resources } from '../../../../node/resources/registry.ts'
import { Journal } from '../../../../node/store/journal/journal.ts'
import { ChangeDesk } from '../../../../node/undo/desk.ts'
import { administrator, ApiFixture } from '../../../support/api/api-fixture.ts'
import { hurriedClock } from '../../../support/projects/deploy-bench.ts'
import { converted } from '../../../support/projects/folders.ts'

const db = (memory: string, order = 'stop-first'): object => ({
  image: 'db',
  deploy: { update_config: { order }, resources: { reservations: { memory } } },
})
const workloadsOf = (services: object) => converted(JSON.stringify({ services })).conversion.objects.filter(isWorkload)

describe('deploy / rollout / preflight', function () {
  this.timeout(60_000)
  const taint = { key: 'node.kubernetes.io/disk-pressure', effect: 'NoSchedule' }
  let api: ApiFixture
  let client: Client
  let session: Session

  const setReady = (name: string, status: string): Promise<unknown> =>
    client
      .resource(pods)
      .patch(
        name,
        'shop',
        { status: { phase: 'Running', conditions: [{ type: 'Ready', status }] } },
        { subresource: 'status' },
      )
  const setTaints = (...taints: object[]): Promise<unknown> =>
    client.resource(nodes).patch('a', undefined, { spec: { taints } })

  async function start(services: object): Promise<void> {
    for (const object of workloadsOf(services)) {
      const { metadata, spec } = podOf(object)
      const { name } = object.metadata
      await apply(session, object)
      const tolerations = object.kind === 'DaemonSet' ? [{ ...taint, operator: 'Exists' }] : []
      await client
        .resource(pods)
        .create({ metadata: { ...metadata, name }, spec: { containers: [], ...spec, nodeName: 'a', tolerations } })
      await setReady(name, 'True')
    }
  }

  /** Returns the services that were checked. */
  async function check(services: object): Promise<readonly string[]> {
    const wanted = workloadsOf(services)
    const [running, rehearsed] = [await readRunning(session), await rehearseAll(session, wanted)]
    const plan = planDeployment({ wanted, rehearsed, live: running.workloads, inactive: [] })
    const successors = plannedSuccessors(plan, rehearsed, running)
    await checkSuccessors(session, successors, running.pods, {})
    return successors.map(({ service }) => service)
  }

  beforeEach(async () => {
    api = await ApiFixture.start()
    client = createClient(api.transport())
    session = sessionOf('shop', { client, clock: hurriedClock(), say: () => {} })
    await client.resource(namespaces).create({ metadata: { name: 'shop' } })
    await client.resource(serviceAccounts).create({ metadata: { name: 'default', namespace: 'shop' } })
    await client
      .resource(nodes)
      .create({ metadata: { name: 'a' }, status: { allocatable: { memory: '1Gi', pods: '9' } } })
    await setTaints()
    await start({ db: db('600M') })
  })
  afterEach(() => api.stop())

  it('counts the memory of old Pods as free, and that of other successors as taken', async () => {
    deepEqual(await check({ db: db('1024M') }), ['db'])
    await rejects(check({ db: db('1025M') }), /Insufficient memory/)
    await start({ cache: db('100M') })
    deepEqual((await check({ db: db('100M'), cache: db('900M') })).toSorted(), ['cache', 'db'])
    await rejects(check({ db: db('700M'), cache: db('400M') }), /Insufficient memory/)
  })

  it('refuses a taint only if a ready Pod would stop first', async () => {
    await setTaints(taint)
    await rejects(check({ db: db('500M') }), /untolerated taint.*disk-pressure/)
    deepEqual(await check({ db: db('600M') }), [])
    deepEqual(await check({ db: db('100M', 'start-first') }), [])
    await setReady('db', 'False')
    deepEqual(await check({ db: db('500M') }), [])
  })

  it("knows the tolerations of a DaemonSet's Pods", async () => {
    const agent = { image: 'agent', deploy: { mode: 'global', update_config: { order: 'stop-first' } } }
    await start({ agent })
    await setTaints(taint)
    deepEqual(await check({ agent: { ...agent, tty: true } }), ['agent'])
  })

  it('counts a quota without the old Pod', async () => {
    const spec = { hard: { pods: '1', 'requests.memory': '700Mi' } }
    await client.resource(resourceQuotas).create({ metadata: { name: 'small', namespace: 'shop' }, spec })
    deepEqual(await check({ db: db('700M') }), ['db'])
    await rejects(check({ db: db('701M') }), /small limits requests.memory to 700Mi, and the project would use 701Mi/)
    await rejects(check({ db: { image: 'db', network_mode: 'host' } }), /needs requests.memory of every container/)
  })

  it('refuses to undo a deployment while the node has a taint', async () => {
    const journal = new Journal(silentLogger, { directory: join(api.directory, 'journal'), mostBytes: 1 << 24 })
    api.agreed.recorder = journal
    const desk = new ChangeDesk({
      name: 'a',
      journal,
      store: api.agreed.store,
      resources,
      clock: session.clock,
      fresh: async () => {},
      reveal: (row) => row,
      transport: (id) => api.server.transport({ ...administrator, extra: { [sessionFact]: [id] } }),
      checkSuccessors: (plan) => checkUndo(session, plan),
    })
    const undo = () =>
      desk.undo({ what: 'deployment/db', namespace: 'shop', sinceMs: undefined }, { isForced: false, isDone: true })
    for (const object of workloadsOf({ db: db('500M') })) await apply(session, object)
    await setTaints(taint)
    await rejects(undo(), { code: 'SHOAL_UNDO_BLOCKED', message: /disk-pressure/ })
    deepEqual(await check({ db: db('500M') }), [])
    await setTaints()
    await undo()
    deepEqual(await check({ db: db('600M') }), [])
  })

  it('refuses a move for an image that does not arrive, and for a quota', async () => {
    await client.resource(nodes).create({ metadata: { name: 'b' }, status: { allocatable: { pods: '9' } } })
    await client.resource(nodes).patch('b', undefined, { spec: { taints: [] } })
    const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'pg', uid: 'u', controller: true }]
    const containers = [{ name: 'c', image: 'pg', volumeMounts: [{ name: 'v', mountPath: '/v' }] }]
    const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }]
    await client.resource(pods).create({
      metadata: { name: 'pg-0', namespace: 'shop', ownerReferences },
      spec: { nodeName: 'a', containers, volumes },
    })
    await setReady('pg-0', 'True')
    const clock = { ...session.clock, bootMs: () => session.clock.bootMs() * 100 }
    await rejects(checkMove({ client, clock }, ['shop/data']), /no node has its image/)
    await client
      .resource(resourceQuotas)
      .create({ metadata: { name: 'q', namespace: 'shop' }, spec: { hard: { pods: '1' } } })
    await rejects(checkMove(session, ['shop/data']), /limits pods to 1/)
    deepEqual(await checkMove(session, ['shop/other']), [])
  })

  it('refuses a Pod that admission would refuse', async () => {
    await rejects(check({ db: { ...db('600M'), runtime: 'absent' } }), /could not start: .*RuntimeClass/)
  })
})
