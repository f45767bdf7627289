// What deploying, going back and undeploying remove, in which order, and what they never remove.
import { deepEqual, doesNotThrow, equal, ok, rejects, throws } from 'node:assert/strict'
import { oneOffLabel, serviceLabel } from '../../../../node/objects/pods/projects.ts'
import type { Clock } from '../../../../node/base/clock.ts'
import { createClient } from '../../../../node/client/client.ts'
import { ApiError } from '../../../../node/client/errors.ts'
import { importFromAnnotation, importPendingAnnotation } from '../../../../node/deploy/convert/storage/imports.ts'
import type { Conversion, ProjectObject } from '../../../../node/deploy/convert/types.ts'
import { checkAnnotations } from '../../../../node/deploy/rollout/annotations.ts'
import { planImports, unfilledClaims } from '../../../../node/deploy/rollout/importing.ts'
import { hostsOf, keyOf, typeOf } from '../../../../node/deploy/rollout/kinds.ts'
import { removalMs } from '../../../../node/deploy/rollout/limits.ts'
import { readOwn } from '../../../../node/deploy/rollout/ownership.ts'
import { earlierOf, type Plan, planDeployment, planGoingBack } from '../../../../node/deploy/rollout/plan.ts'
import { prune } from '../../../../node/deploy/rollout/pruning.ts'
import { sessionOf } from '../../../../node/deploy/rollout/session.ts'
import { undeploy } from '../../../../node/deploy/rollout/undeploy.ts'
import { apply, remove } from '../../../../node/deploy/rollout/writing.ts'
import type { Volume } from '../../../../node/objects/generated/core-v1.ts'
import type { ObjectMeta } from '../../../../node/objects/generated/meta-v1.ts'
import { managerLabel, projectLabel } from '../../../../node/objects/pods/projects.ts'
import { isolatedLabel } from '../../../../node/objects/services/isolated.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'

const own = { [managerLabel]: 'shoal', [projectLabel]: 'shop' }
const metadataOf = (name: string, more: ObjectMeta = {}) => ({
  labels: { ...own, [serviceLabel]: name },
  ...more,
  name,
  namespace: 'shop',
})
const ending = { deletionTimestamp: 'now' }
const onClaim = { persistentVolumeClaim: { claimName: 'data' } }

function templateOf(source: Omit<Volume, 'name'>, hostPort?: number) {
  const container = {
    name: 'c',
    volumeMounts: [{ name: 'v', mountPath: '/v' }],
    ports: [{ containerPort: 80, hostPort }],
  }
  return { spec: { containers: [container], volumes: [{ name: 'v', ...source }] } }
}
const workload = (name: string, source = {}, metadata = {}, hostPort?: number): ProjectObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: metadataOf(name, metadata),
  spec: { selector: {}, template: templateOf(source, hostPort) },
})
const job = (name: string, end: string, source = {}, metadata = {}): ProjectObject => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: metadataOf(name, metadata),
  spec: { template: templateOf(source) },
  status: { conditions: [{ type: end, status: 'True' }] },
})
const claim = (name = 'data', metadata = {}): ProjectObject => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: metadataOf(name, metadata),
})
const secret = (name: string, metadata = {}): ProjectObject => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: metadataOf(name, metadata),
})
const service = (name: string, type: string): ProjectObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: metadataOf(name),
  spec: { type },
})
const ingress = (name: string, annotations = {}, host = 'shop.test'): ProjectObject => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: metadataOf(name, { annotations }),
  spec: { rules: [{ host }] },
})
const conversionOf = (objects: readonly ProjectObject[], more: Partial<Conversion> = {}): Conversion => ({
  project: 'shop',
  namespace: 'shop',
  objects,
  workloads: [],
  inactive: [],
  hosts: [],
  builds: [],
  images: [],
  ports: [],
  warnings: [],
  ...more,
})
const names = (objects: readonly ProjectObject[]): string => objects.map(({ metadata }) => metadata.name).join()

describe('deploy / rollout / what a plan removes', () => {
  /** Removed first, written, removed last. */
  const said = ({ obstacles, writes, leaving }: Plan): string => [obstacles, writes, leaving].map(names).join(' | ')
  const plan = (
    live: readonly ProjectObject[],
    wanted: readonly ProjectObject[],
    inactive: readonly string[] = [],
  ): Plan =>
    planDeployment({ live, wanted, inactive, rehearsed: new Map(wanted.map((object) => [keyOf(object), object])) })
  const [web, db] = [workload('web'), workload('db', onClaim)]
  const runs = ['1', '2'].map((time) =>
    job(`run-${time}`, 'Complete', {}, { creationTimestamp: time, labels: metadataOf('run').labels }),
  )

  it('neither volumes nor services that were left out', () => {
    equal(
      said(plan([claim(), db, web, secret('old'), workload('same')], [workload('same'), workload('new')], ['db'])),
      ' | new | web,old',
    )
    equal(said(plan([db], [workload('db')])), ' | db | ')
  })

  it('a workload before a successor gets its volume or its port', () => {
    equal(
      said(
        plan([db, job('seed', 'Complete', onClaim), job('fill', 'Running', onClaim)], [workload('renamed', onClaim)]),
      ),
      'db,fill | renamed | seed',
    )
    equal(said(plan([workload('a', {}, {}, 80)], [workload('b', {}, {}, 80)])), 'a | b | ')
    equal(said(plan([db], [workload('renamed', onClaim), workload('other')])), 'db | renamed,other | ')
    const reader = workload('reader', { persistentVolumeClaim: { claimName: 'data', readOnly: true } })
    equal(said(plan([reader], [db])), 'reader | db | ')
  })

  it('a workload before another gets its folder, unless they share it anyway', () => {
    const folder = { hostPath: { path: '/srv/db' } }
    const [old, next, changed] = [workload('db', folder), workload('pg', folder), { annotations: { changed: 'yes' } }]
    equal(said(plan([old], [next])), 'db | pg | ')
    equal(said(plan([old], [workload('db'), next])), 'db | db,pg | ')
    equal(said(plan([old], [workload('db'), web])), ' | db,web | ')
    equal(said(plan([old], [workload('db', folder, changed), next])), ' | db,pg | ')
    equal(said(plan([old, next], [workload('db'), workload('pg', folder, changed)])), ' | db,pg | ')
  })

  it('what a write cannot bring back, and no Job that has done its work', () => {
    const wanted = [secret('going', ending), job('failed', 'Failed'), job('done', 'Complete'), ...runs.slice(0, 1)]
    equal(
      said(plan([...wanted, ...runs.slice(1), job('other', 'Failed')], wanted)),
      'going,failed,run-1 | going,failed,run-1 | run-2,other',
    )
    const undone: ProjectObject = {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: metadataOf('done'),
      spec: { completions: 0, template: {} },
    }
    equal(
      said(plan([undone, job('changed', 'Running')], [job('done', 'Complete'), job('changed', 'Running', onClaim)])),
      ' | changed | ',
    )
  })

  it('when going back, what was added but volumes', () => {
    const before = [web, db, job('failed', 'Failed'), secret('going', ending)]
    const wanted = [claim(), workload('web', onClaim), workload('new'), job('failed', 'Failed'), secret('going')]
    const earlier = earlierOf(plan(before, wanted), before, [])
    ok(!earlier.some(({ key }) => key === keyOf(claim())))
    equal(said(planGoingBack(earlier, [...wanted, db])), ' | web | failed,going,new')
    equal(said(planGoingBack([{ key: keyOf(web), object: web }], [workload('web', {}, ending)])), 'web | web | ')
    equal(said(planGoingBack([{ key: 'job/run-2' }], runs)), ' |  | run-1,run-2')
  })

  describe('for the copy of a folder', () => {
    const filled = claim('data', { annotations: { [importFromAnnotation]: '/srv/db' } })
    const pending = claim('data', {
      annotations: { [importFromAnnotation]: '/srv/db', [importPendingAnnotation]: 'true' },
    })
    const onFolder = { hostPath: { path: '/srv/db' } }
    const stopped = (live: readonly ProjectObject[], inactive: readonly string[] = []): string[] =>
      planImports(conversionOf([filled, db], { inactive }), live).map(({ users }) => names(users))

    it('only a claim that was never filled and that no service has', () => {
      equal(names(unfilledClaims([pending, web, job('shoal-import-data', 'Failed', onClaim)])), 'data')
      deepEqual([stopped([filled]), stopped([pending, db]), stopped([web, pending])], [[], [], ['']])
      deepEqual(planImports(conversionOf([filled, web]), []), [])
    })

    it('the workloads that write to the folder, or nothing at all', () => {
      const live = [
        workload('db', onFolder),
        workload('web', { hostPath: { path: '/srv/web' } }),
        job('seed', 'Complete', onFolder),
        job('shoal-import-data', 'Failed', onFolder),
      ]
      deepEqual(stopped(live), ['db'])
      throws(() => stopped(live, ['db']), { code: 'SHOAL_FOLDER_STILL_USED' })
    })
  })

  it('no guard of a host that moves to another Ingress', () => {
    const guard = { 'nginx.ingress.kubernetes.io/auth-type': 'basic' }
    const move = (...live: ProjectObject[]): void =>
      checkAnnotations(conversionOf([], { hosts: [{ host: 'shop.test', service: 'new', ingress: 'new' }] }), live)
    throws(() => move(service('a', ''), secret('new', { annotations: guard }), ingress('old', guard)), {
      code: 'SHOAL_HOST_MOVES',
    })
    doesNotThrow(() => move(ingress('old', guard), ingress('new', guard, 'other.test')))
    doesNotThrow(() => move(ingress('old', { 'shoal.dev/host-flags': '' })))
  })

  it('no guard of a path that moves to another Ingress', () => {
    const guard = { 'nginx.ingress.kubernetes.io/auth-type': 'basic' }
    const at = (name: string, path: string, annotations = {}): ProjectObject => ({
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: metadataOf(name, { annotations }),
      spec: { rules: [{ host: 'shop.test', http: { paths: [{ path, pathType: 'Prefix', backend: {} }] } }] },
    })
    const deploying = (wanted: readonly ProjectObject[], live: readonly ProjectObject[]) => (): void => {
      const hosts = wanted.flatMap((one) =>
        hostsOf(one).map((host) => ({ host, service: '', ingress: one.metadata.name })),
      )
      checkAnnotations(conversionOf(wanted, { hosts }), live)
    }
    const [web, guarded, api] = [at('web', '/'), at('web', '/', guard), at('api', '/api')]
    throws(deploying([web, api], [guarded]), { code: 'SHOAL_HOST_MOVES' })
    throws(deploying([ingress('web', guard, 'other.test'), api], [guarded]), { code: 'SHOAL_HOST_MOVES' })
    doesNotThrow(deploying([guarded, api], [guarded]))
    doesNotThrow(deploying([web, api], [guarded, api]))
    doesNotThrow(deploying([web, api], [at('admin', '/a', guard), web]))
  })
})

describe('deploy / rollout / removing', () => {
  /** A project with these objects. Applying is refused with `refusals`, and what is named `stuck` never goes. */
  function setUp(objects: readonly ProjectObject[], { namespace = {}, refusals = new Array<Error>() } = {}) {
    const api = new FakeApi()
    const log: string[] = []
    const client = createClient({
      watch: (request, signal) => api.watch(request, signal),
      async send(request) {
        const { method, path, body, query } = request
        const name = path.slice(path.lastIndexOf('/') + 1)
        if (query?.['force'] === 'true') {
          log.push(`apply ${name}`)
          const refusal = refusals.shift()
          return refusal === undefined ? body : Promise.reject(refusal)
        }
        if (method !== 'DELETE' || path.includes('/leases/') || api.get(path) === undefined) return api.send(request)
        log.push(JSON.stringify(body).includes('Foreground') ? `${name} and its Pods` : name)
        if (name !== 'stuck') api.remove(path)
        return { kind: 'Status', metadata: {} }
      },
    })
    api.put('/api/v1/namespaces', { metadata: { name: 'shop', labels: own, ...namespace } })
    for (const object of objects) api.put(client.resource(typeOf(object.kind)).path('shop'), object)
    const lines: string[] = []
    return {
      api,
      log,
      lines,
      session: sessionOf('shop', { client, clock: api.clock, say: (line) => void lines.push(line) }),
    }
  }
  const foreign = [
    secret('handmade', { labels: { [projectLabel]: 'shop' } }),
    secret('of-a-controller', {
      ownerReferences: [{ apiVersion: 'v1', kind: 'A', name: 'a', uid: 'a', controller: true }],
    }),
  ]

  it('goes from the outside in, and keeps the files of what stays', async () => {
    const leaving = [
      secret('used'),
      secret('unused'),
      service('inner', 'ClusterIP'),
      workload('web'),
      service('outer', 'LoadBalancer'),
      ingress('host'),
    ]
    const { session, log, lines } = setUp([...leaving, workload('db', { secret: { secretName: 'used' } })])
    await prune(session, leaving)
    await prune(session, [secret('used'), job('db', 'Complete')])
    deepEqual([log, lines], [['outer', 'host', 'web and its Pods', 'unused', 'inner'], ['removing web']])
  })

  for (const [volumes, staying] of [
    [['logs', 'theirs'], ['data']],
    [['data', 'logs'], []],
  ] as const) {
    it(`undeploys a project's own objects, and keeps the volumes [${staying.join()}]`, async () => {
      const { session, log } = setUp([
        claim(),
        claim('logs'),
        claim('theirs', { labels: {} }),
        workload('db', onClaim),
        secret('shoal-deploy-unfinished', { labels: {} }),
        ...foreign,
      ])
      deepEqual(
        await undeploy(
          'shop',
          volumes,
          { ...session, holder: 'test' },
          async (_session, hasVolumes) => void log.push(`history ${hasVolumes}`),
        ),
        staying,
      )
      deepEqual(log, [
        'shoal-deploy-unfinished',
        'db and its Pods',
        ...volumes.filter((name) => name !== 'theirs'),
        `history ${staying.length > 0}`,
      ])
    })
  }

  it('deletes the Jobs of `shoal run` before the volumes that their Pods hold, and no Jobs of others', async () => {
    const { session, log } = setUp([
      claim(),
      job('one-off', 'Complete', onClaim, { labels: { [oneOffLabel]: 'db' } }),
      job('handmade', 'Complete', {}, { labels: {} }),
    ])
    await undeploy('shop', ['data'], { ...session, holder: 'test' })
    deepEqual(log, ['one-off and its Pods', 'data'])
  })

  it("takes over nothing that is somebody else's", async () => {
    const { session } = setUp([secret('own'), ...foreign])
    equal(names(await readOwn(session, conversionOf([secret('own')]))), 'own')
    await rejects(readOwn(session, conversionOf([secret('handmade')])), { code: 'SHOAL_OBJECTS_TAKEN' })
    deepEqual(await readOwn({ ...session, namespace: 'new' }, conversionOf([])), [])
    await rejects(readOwn(setUp([], { namespace: ending }).session, conversionOf([])), {
      code: 'SHOAL_NAMESPACE_ENDING',
    })
    const other = setUp(foreign, { namespace: { labels: {} } }).session
    await rejects(readOwn(other, conversionOf([])), { code: 'SHOAL_NAMESPACE_TAKEN' })
    await rejects(undeploy('shop', [], { ...other, holder: 'test' }), { code: 'SHOAL_NOT_DEPLOYED' })
  })

  it('does not deploy into an isolated namespace, even if it has the labels of the project', async () => {
    const { session } = setUp([], { namespace: { labels: { ...own, [isolatedLabel]: 'true' } } })
    await rejects(readOwn(session, conversionOf([])), { code: 'SHOAL_NAMESPACE_ISOLATED' })
  })

  it('replaces an object only for an immutable field, and never a volume', async () => {
    const refused = (reason: string, message = 'field is immutable') => ({
      refusals: [
        new ApiError({ kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', code: 422, reason, message }),
      ],
    })
    const replacing = setUp([secret('a')], refused('Invalid'))
    await apply(replacing.session, secret('a'))
    deepEqual(replacing.log, ['apply a', 'a', 'apply a'])
    for (const [object, options] of [
      [claim('a'), refused('Invalid')],
      [secret('a'), refused('Forbidden')],
      [secret('a'), refused('Invalid', 'too long')],
    ] as const) {
      const { session, log } = setUp([object], options)
      await rejects(apply(session, object), { code: 'SHOAL_OBJECT_REFUSED' })
      deepEqual(log, ['apply a'])
    }
  })

  it('neither writes nor deletes after it has lost its lock', async () => {
    const { session, log } = setUp([secret('a')])
    const lost = { ...session, checkpoint: () => Promise.reject(new Error('lost')) }
    await rejects(remove(lost, [secret('a')]), /lost/)
    await rejects(apply(lost, secret('a')), /lost/)
    deepEqual(log, [])
  })

  it('waits for an object to be gone, and fails if it stays', async () => {
    const { session } = setUp([secret('stuck')])
    let [looks, pauses] = [0, 0]
    const after: Clock['after'] = (_ms, run) => {
      ok(++pauses === 1, 'it waits beyond its limit')
      queueMicrotask(run)
      return { cancel: () => {} }
    }
    const clock = { wallMs: () => 0, bootMs: () => looks++ * removalMs, after }
    await rejects(remove({ ...session, clock }, [secret('stuck')]), { code: 'SHOAL_OBJECT_STAYS' })
    equal(pauses, 1)
  })
})
