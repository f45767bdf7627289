// Replacing a project's data against a real API server. The test answers in place of the nodes.
import { deepEqual, equal, notDeepEqual, ok, rejects } from 'node:assert/strict'
import { replaceProject } from '../../../../node/control/restoring/replacing.ts'
import { discardAbandoned, planStaging, stage, stagedFor } from '../../../../node/backup/projects/staging.ts'
import { release, switchData } from '../../../../node/control/restoring/switching.ts'
import { claimNamed, volumesNamed } from '../../../../node/backup/state/objects.ts'
import type { RestoringParts } from '../../../../node/backup/state/restoring.ts'
import { createClient } from '../../../../node/client/client.ts'
import * as types from '../../../../node/client/resource-types.ts'
import { volumeFor } from '../../../../node/controllers/persistent-volume/provisioning.ts'
import { type Filling, fillingAnnotation } from '../../../../node/copies/model/replacing/filling.ts'
import { sessionOf } from '../../../../node/deploy/rollout/session.ts'
import type { PersistentVolume } from '../../../../node/objects/generated/core-v1.ts'
import { volumesDirectory } from '../../../../node/objects/volumes/annotations.ts'
import { isSetAside, setAside } from '../../../../node/objects/volumes/set-aside.ts'
import { copiedAt } from '../../../../node/objects/volumes/snapshots.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { eventually } from '../../../support/eventually.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { copy, savedProject } from '../../backup/projects/saved-project.ts'

const claims = ['db', 'files']
const project = savedProject([], ['shop/db', 'shop/files', 'shop/n1:/srv/shop'])
const wish = { namespace: 'shop', isTrial: false, mayChange: true, withoutSecrets: false, takesKeys: false }

describe('control / restoring / replacing', () => {
  let api: ApiFixture
  let parts: RestoringParts
  const inUse = () => claims.map((name) => claimNamed(parts.store, `shop/${name}`)?.spec?.volumeName)
  const staged = () => stagedFor(parts, 'shop').filter(({ metadata }) => metadata.deletionTimestamp === undefined)
  const session = () => sessionOf('shop', { ...parts, say: () => undefined })
  const annotate = ({ metadata: { name = '' } }: PersistentVolume, annotations: object) =>
    parts.client.resource(types.persistentVolumes).patch(name, undefined, { metadata: { annotations } })
  const startPod = () =>
    parts.client.resource(types.pods).create({
      metadata: { namespace: 'shop', generateName: 'web-' },
      spec: { containers: [{ name: 'web', image: 'busybox' }] },
    })
  const podCount = async () => (await parts.client.resource(types.pods).list()).items.length
  async function answer(last: Filling = { state: 'filled', copy }): Promise<void> {
    await eventually('the staged volumes', () => staged().length === 3)
    for (const [at, volume] of staged().entries())
      await annotate(volume, fillingAnnotation(volume, at === 2 ? last : { state: 'filled', copy }))
  }
  async function unpacked() {
    const plan = await planStaging(parts, project)
    await stage(parts, 'shop', plan)
    await answer()
    return plan
  }

  beforeEach(async () => {
    api = await ApiFixture.start()
    const client = createClient(api.transport())
    const unused = () => Promise.reject(new Error('unexpected'))
    const keys = {
      dataKey: () => Buffer.alloc(32),
      dataKeys: () => undefined,
      authorityCertificate: () => '',
      replace: unused,
    }
    const peer = { identity: { file: { cluster: 'home' } }, keys, agreed: api.agreed }
    parts = { store: api.agreed.store, peer, client, clock: systemClock(), name: 'n1', listSnapshots: unused }
    const node = await client
      .resource(types.nodes)
      .create({ metadata: { name: 'n1', annotations: { [volumesDirectory]: '/volumes' } } })
    await client.resource(types.namespaces).create({ metadata: { name: 'shop' } })
    await client.resource(types.serviceAccounts).create({ metadata: { namespace: 'shop', name: 'default' } })
    for (const name of claims) {
      const spec = { volumeName: name, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } }
      const claim = await client
        .resource(types.persistentVolumeClaims)
        .create({ metadata: { namespace: 'shop', name }, spec })
      await client
        .resource(types.persistentVolumes)
        .create(volumeFor(claim, { metadata: {}, provisioner: '' }, node, name))
    }
    await startPod()
  })
  afterEach(() => api.stop())

  it('does nothing before it is confirmed, or in a dry run', async () => {
    ok((await replaceProject(parts, project, { ...wish, mayChange: false })).asks)
    await replaceProject(parts, project, { ...wish, isTrial: true })
    deepEqual([staged(), await podCount()], [[], 1])
  })

  it('refuses if the backup lacks a part of the data', async () => {
    const data = new Map(project.data).set('shop/db', { missing: 'its node was down' })
    await rejects(replaceProject(parts, { ...project, data }, wish), /no data of shop\/db \(its node was down\)/)
  })

  it('leaves the project running if one part cannot be unpacked', async () => {
    await Promise.all([
      rejects(replaceProject(parts, project, wish), /disk full/),
      answer({ state: 'failed', message: 'disk full' }),
    ])
    deepEqual([inUse(), staged(), await podCount()], [claims, [], 1])
  })

  it('does not switch in a request that has waited, and later discards what nobody came for', async () => {
    const [{ waiting }] = await Promise.all([replaceProject(parts, project, wish), answer()])
    deepEqual([waiting?.length, inUse(), await podCount()], [1, claims, 1])
    const createdMs = Date.parse(staged()[0]?.metadata.creationTimestamp ?? '')
    await discardAbandoned(parts, createdMs + 86_400_000)
    equal(staged().length, 3)
    await discardAbandoned(parts, createdMs + 4 * 86_400_000)
    deepEqual(staged(), [])
  })

  it('switches nothing if a staged volume is deleted meanwhile, and lets the project start', async () => {
    const plan = await unpacked()
    await parts.client.resource(types.persistentVolumes).delete(plan[1]?.volume.metadata.name ?? '')
    await rejects(switchData(parts, session(), project, plan), /were changed/)
    deepEqual(inUse(), claims)
    await startPod()
  })

  it('does not switch while a Pod is still terminating, and gives up if it never ends', async () => {
    const plan = await unpacked()
    const podApi = parts.client.resource(types.pods)
    const spec = { nodeName: 'n1', containers: [{ name: 'db', image: 'busybox' }] }
    await podApi.create({ metadata: { namespace: 'shop', name: 'db' }, spec })
    const clock = new ManualClock()
    const hurried = { bootMs: () => clock.bootMs(), wallMs: () => clock.wallMs() }
    const after = (_ms: number, run: () => void) => {
      clock.advance(20_000)
      return parts.clock.after(0, run)
    }
    const switching = () => switchData(parts, { ...session(), clock: { ...hurried, after } }, project, plan)
    await rejects(switching(), /db on n1 does not stop/)
    ok((await podApi.get('db', 'shop')).metadata.deletionTimestamp)
    deepEqual(inUse(), claims)
    await startPod()
    await podApi.patch('db', 'shop', { status: { phase: 'Failed' } }, { subresource: 'status' })
    await switching()
    notDeepEqual(inUse(), claims)
  })

  const changes: Record<string, () => Promise<unknown>> = {
    'a claim is being deleted': () => parts.client.resource(types.persistentVolumeClaims).delete('db', 'shop'),
    'its volume is being deleted': () => parts.client.resource(types.persistentVolumes).delete('db'),
    'a part turns out not to be unpacked': () => answer({ state: 'failed', message: 'disk full' }),
  }
  for (const [change, make] of Object.entries(changes)) {
    it(`switches nothing if ${change}`, async () => {
      const plan = await unpacked()
      await make()
      await rejects(switchData(parts, session(), project, plan), /were changed/)
      deepEqual(inUse(), claims)
    })
  }

  it('switches nothing if somebody removes the quota that keeps the project stopped', async () => {
    const plan = await unpacked()
    const checkpoint = async (): Promise<void> => release(session())
    await rejects(switchData(parts, { ...session(), checkpoint }, project, plan), /were changed/)
    deepEqual(inUse(), claims)
  })

  it('refuses a project that is not there, or that is being deleted', async () => {
    await parts.client.resource(types.namespaces).delete('shop')
    for (const namespace of ['shop', 'other'])
      await rejects(replaceProject(parts, { ...project, namespace }, wish), /not in this cluster/)
  })

  const obstacles: readonly (readonly [RegExp, () => Promise<unknown>])[] = [
    [/cordoned/, () => parts.client.resource(types.nodes).patch('n1', undefined, { spec: { unschedulable: true } })],
    [
      /is down/,
      () => {
        const taints = [{ key: 'node.kubernetes.io/unreachable', effect: 'NoSchedule' }]
        return parts.client.resource(types.nodes).patch('n1', undefined, { spec: { taints } })
      },
    ],
    [/moved, recovered or deleted/, () => parts.client.resource(types.persistentVolumeClaims).delete('db', 'shop')],
    [
      /default also writes to \/srv\/shop/,
      () => {
        const volumes = [{ name: 'data', hostPath: { path: '/srv/shop/uploads' } }]
        const containers = [{ name: 'web', image: 'busybox', volumeMounts: [{ name: 'data', mountPath: '/data' }] }]
        const pod = { metadata: { namespace: 'default', name: 'other' }, spec: { nodeName: 'n1', volumes, containers } }
        return parts.client.resource(types.pods).create(pod)
      },
    ],
  ]
  for (const [refusal, make] of obstacles) {
    it(`refuses before it unpacks anything: ${refusal.source}`, async () => {
      await make()
      await rejects(planStaging(parts, project), refusal)
    })
  }

  it('discards only what is staged and still unused', async () => {
    await stage(parts, 'shop', await planStaging(parts, project))
    const [taken] = staged().filter(isSetAside)
    ok(taken)
    await annotate(taken, { [setAside]: null })
    await stage(parts, 'shop', [])
    await discardAbandoned(parts, Number.MAX_SAFE_INTEGER)
    const left = volumesNamed(parts.store).filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    deepEqual(
      left.map(({ metadata }) => metadata.name),
      [...claims, taken.metadata.name],
    )
  })

  it('starts no Pod after an interrupted switch, until a second run has seen the folders replaced', async () => {
    const plan = await unpacked()
    await switchData(parts, session(), project, plan)
    await rejects(replaceProject(parts, { ...project, id: 'another' }, wish), /is unfinished/)
    await discardAbandoned(parts, Number.MAX_SAFE_INTEGER)
    const repeated = replaceProject(parts, project, wish)
    await eventually(
      'the lock',
      async () => (await parts.client.resource(types.leases).list({ namespace: 'shop' })).items[0],
    )
    await rejects(startPod(), /exceeded quota/)
    deepEqual([await podCount(), staged().length], [0, 1])
    for (const volume of staged()) await annotate(volume, { [copiedAt]: copy.at })
    await repeated
    await startPod()
    deepEqual(
      inUse(),
      plan.slice(0, 2).map(({ volume }) => volume.metadata.name),
    )
    deepEqual(
      volumesNamed(parts.store)
        .filter(isSetAside)
        .map(({ metadata }) => metadata.name),
      claims,
    )
  })
})
