// What must be unique, through the whole kubelet: it starts under a lease and after a claim, is stopped when the lease ends
// and comes back with it, and never starts what another machine may still run (P24).
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Pod, PodSpec } from '../../../../node/objects/generated/core-v1.ts'
import { grantedTie, isTied, tieAnnotation } from '../../../../node/objects/pods/tie.ts'
import { claimAnnotation } from '../../../../node/kubelet/unique/guard.ts'
import { leaseStartMarginMs, uniqueGraceMs } from '../../../../node/kubelet/limits.ts'
import { readMachine } from '../../../../node/kubelet/machine.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'
import { makeClaim, makeUser, makeVolume } from '../../../support/volumes/volume-fixtures.ts'
import { settle } from '../../../support/api/fake-api.ts'

const path = '/api/v1/namespaces/default/pods'
const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db', controller: true }
const leaseMs = 8_000

describe('kubelet / unique / guard', () => {
  let bench: KubeletBench
  beforeEach(async () => {
    bench = new KubeletBench()
    bench.lease.set(bench.clock.bootMs() + leaseMs)
    await bench.start()
  })
  afterEach(() => bench.stop())

  const create = async (name: string, annotations: { readonly [name: string]: string } = {}, spec: Partial<PodSpec> = {}): Promise<Pod> => {
    const body = { metadata: { name, namespace: 'default', annotations, ownerReferences: [owner] }, spec: { nodeName: 'n1', restartPolicy: 'Always', containers: [{ name: 'main', image: 'busybox' }], ...spec } }
    return await bench.api.send({ method: 'POST', path, body }) as Pod
  }
  const running = (): readonly string[] => [...bench.runtime.containers.values()].filter(({ state }) => state === 'running').map(({ name }) => name)
  const waits = (name: string): Promise<unknown> => bench.until('it waits for a lease', name, (pod) => pod?.status?.containerStatuses?.[0]?.state?.waiting?.reason === 'NoLease')
  const warden = (...names: readonly string[]): string => join(bench.folder, 'warden', ...names)
  const renew = (): void => bench.lease.set(bench.clock.bootMs() + leaseMs)
  const endLease = async (): Promise<void> => {
    bench.clock.advance(bench.lease.untilMs() - bench.clock.bootMs())
    for (let look = 0; look < 10; look++) {
      await settle(10)
      bench.clock.advance(20)
    }
  }

  it('claims a Pod before it starts it, and tells the warden of its lease and its sandbox', async () => {
    const { metadata } = await create('db-0')
    await bench.ready('db-0')
    match((await bench.pod('db-0'))?.metadata.annotations?.[claimAnnotation] ?? '', /^self \d{4}-/)
    equal(readFileSync(warden('pods', metadata.uid ?? ''), 'utf8'), `${[...bench.runtime.sandboxes.keys()][0]}\n`)
    equal(readFileSync(warden('lease'), 'utf8'), `${bench.lease.untilMs()} ${(await readMachine()).bootId} self\n`)
    await bench.delete('db-0', 0)
    await bench.until('it is gone', 'db-0', () => !existsSync(warden('pods', metadata.uid ?? '')))
  })

  it('stops it when the lease ends, leaves all others alone, and starts it again with the lease', async () => {
    const { metadata: { uid = '' } } = await create('db-0')
    await bench.create('web')
    await bench.ready('db-0')
    await bench.ready('web')
    const claimed = (await bench.pod('db-0'))?.metadata.annotations?.[claimAnnotation]
    await endLease()
    ok(bench.runtime.calls.includes('stopContainer main 2'))
    equal(running().length, 1)
    await waits('db-0')
    await bench.until('the warden has nothing to do', 'db-0', () => !existsSync(warden('pods', uid)))
    equal((await bench.pod('web'))?.status?.phase, 'Running')
    renew()
    await bench.ready('db-0')
    equal(running().length, 2)
    ok(existsSync(warden('pods', uid)))
    ok((await bench.pod('db-0'))?.metadata.annotations?.[claimAnnotation] !== claimed, 'each lease has its own claim')
  })

  it('guards an old Pod from when a StatefulSet adopts it', async () => {
    const { metadata: { uid = '' } } = await bench.create('db-0')
    await bench.ready('db-0')
    await bench.api.send({ method: 'PATCH', path: `${path}/db-0`, body: { metadata: { ownerReferences: [owner] } }, contentType: 'application/merge-patch+json' })
    await bench.until('the warden knows it', 'db-0', () => existsSync(warden('pods', uid)))
    await endLease()
    deepEqual(running(), [])
  })

  it('a lease that is renewed in time changes nothing', async () => {
    await create('db-0')
    await bench.ready('db-0')
    const claimed = (await bench.pod('db-0'))?.metadata.annotations?.[claimAnnotation]
    for (let round = 0; round < 10; round++) {
      bench.clock.advance(2_000)
      renew()
      await settle(10)
    }
    bench.runtime.endContainer('main', 1)
    await bench.until('it starts again', 'db-0', (pod) => pod?.status?.containerStatuses?.[0]?.restartCount === 1)
    equal((await bench.pod('db-0'))?.metadata.annotations?.[claimAnnotation], claimed)
  })

  it('does not start without a lease, nor with one that is about to end', async () => {
    await endLease()
    await create('db-0')
    await waits('db-0')
    bench.lease.set(bench.clock.bootMs() + leaseStartMarginMs - 500)
    await waits('db-0')
    deepEqual(running(), [])
    renew()
    await bench.ready('db-0')
  })

  it('a Pod that was replaced meanwhile is not started, whatever its copy says', async () => {
    await create('db-0')
    await bench.ready('db-0')
    await endLease()
    await waits('db-0')
    bench.api.remove(`${path}/db-0`)
    renew()
    for (let look = 0; look < 10; look++) {
      await settle(10)
      bench.clock.advance(100)
    }
    deepEqual(running(), [])
  })

  it('what another peer ran under this name waits until that one has no lease', async () => {
    await create('db-0', { [claimAnnotation]: 'before 2026-01-01T00:00:00Z' })
    await waits('db-0')
    match((await bench.pod('db-0'))?.status?.containerStatuses?.[0]?.state?.waiting?.message ?? '', /node before/)
    bench.takeover.over.add('before')
    await bench.until('it runs', 'db-0', (pod) => pod?.status?.phase === 'Running', 300)
  })

  it('a new daemon goes on under the lease of the one before, and stops what runs when it ends', async () => {
    await create('db-0')
    await bench.ready('db-0')
    const starts = bench.runtime.calls.filter((call) => call.startsWith('startContainer')).length
    const untilMs = bench.lease.untilMs()
    await bench.restart(() => {
      bench.lease.set(0)
      return Promise.resolve()
    })
    bench.clock.advance(untilMs - bench.clock.bootMs() - 200)
    await settle(20)
    equal(running().length, 1)
    equal(bench.runtime.calls.filter((call) => call.startsWith('startContainer')).length, starts)
    await bench.until('the end', 'db-0', () => running().length === 0)
  })

  it('a claim decides: one writer only makes it unique, many do not', async () => {
    for (const [name, mode] of [['one', 'ReadWriteOnce'], ['many', 'ReadWriteMany']]) {
      await bench.api.send({ method: 'POST', path: '/api/v1/namespaces/default/persistentvolumeclaims', body: { metadata: { name, namespace: 'default' }, spec: { accessModes: [mode] } } })
      await bench.create(name ?? '', { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name ?? '' } }] })
      await bench.until('a look', name ?? '', (pod) => pod?.status?.containerStatuses?.[0] !== undefined)
    }
    await endLease()
    await waits('one')
    ok((await bench.pod('many'))?.status?.containerStatuses?.[0]?.state?.waiting?.reason !== 'NoLease')
  })

  it('gives containers their grace until the lease allows no more', async () => {
    await create('db-0')
    await create('db-1', {}, { terminationGracePeriodSeconds: 1 })
    for (const name of ['db-0', 'db-1']) await bench.ready(name)
    const asked: number[] = []
    const stop = bench.runtime.stopContainer.bind(bench.runtime)
    bench.runtime.stopContainer = (id, seconds) => {
      asked.push(seconds)
      return seconds < 2 ? stop(id, seconds) : new Promise(() => undefined)
    }
    await endLease()
    bench.clock.advance(bench.lease.untilMs() + uniqueGraceMs - 1 - bench.clock.bootMs())
    await settle(10)
    deepEqual(asked.toSorted((a, b) => a - b), [1, 2])
    bench.clock.advance(1)
    await settle(10)
    deepEqual(running(), [])
  })

  async function createWaitingSuccessor(): Promise<void> {
    const annotations = { 'pv.kubernetes.io/bind-completed': 'yes' }
    const claim = makeClaim({ volumeName: 'v', accessModes: ['ReadWriteMany'] }, { annotations }, { phase: 'Bound' })
    bench.api.put('/api/v1/namespaces/default/persistentvolumeclaims', claim)
    const claimRef = bench.api.get<typeof claim>('/api/v1/namespaces/default/persistentvolumeclaims/data')?.metadata
    bench.api.put('/api/v1/persistentvolumes', makeVolume('v', { claimRef, hostPath: { path: bench.folder } }))
    await bench.create('new', { volumes: makeUser('data').spec?.volumes })
    await bench.until('it waits', 'new', (pod) => JSON.stringify(pod?.status ?? {}).includes('is still being stopped'))
  }

  it('starts no Pod with a claim while one still runs that was deleted by force while the daemon was down', async () => {
    await bench.create('old')
    await bench.ready('old')
    const rules = Promise.withResolvers<void>()
    bench.rules = rules.promise
    await bench.restart(() => bench.delete('old', 0))
    await createWaitingSuccessor()
    equal(running().length, 1)
    rules.resolve()
    await bench.ready('new')
    equal(running().length, 1)
  })

  it('starts no Pod with a claim while one still runs that was replaced in its absence', async () => {
    const { metadata: { uid } } = await bench.create('old')
    await bench.ready('old')
    const body = { metadata: { annotations: { 'shoal.dev/fenced-pods': `${uid}=10.244.0.2` } } }
    await bench.api.send({ method: 'PATCH', path: '/api/v1/nodes/n1', body, contentType: 'application/merge-patch+json' })
    await createWaitingSuccessor()
    await bench.delete('old', 0)
    await bench.ready('new')
  })

  describe('a tied Pod', () => {
    let tie: string
    let noted: string
    const annotate = (value: string): Promise<unknown> => {
      const body = { metadata: { annotations: { [tieAnnotation]: value } } }
      return bench.api.send({ method: 'PATCH', path: `${path}/db-0`, body, contentType: 'application/merge-patch+json' })
    }
    const confirmed = () => bench.until('the confirmation', 'db-0', (pod) => pod !== undefined && !isTied(pod))
    const stops = (): readonly string[] => bench.runtime.calls.filter((call) => call.startsWith('stopContainer'))

    beforeEach(async () => {
      const pod = await create('db-0')
      await bench.ready('db-0')
      tie = grantedTie(pod)
      noted = warden('pods', pod.metadata.uid ?? '')
      await annotate(tie)
      await bench.until('the warden forgets it', 'db-0', () => !existsSync(noted))
      renew()
    })

    it('runs on and starts again without a lease, a claim or the warden', async () => {
      const claimed = (await bench.pod('db-0'))?.metadata.annotations?.[claimAnnotation]
      await endLease()
      await bench.restart()
      deepEqual([running(), stops()], [['main'], []])
      bench.runtime.endContainer('main', 1)
      await bench.until('it starts again', 'db-0', () => running().length === 1)
      deepEqual([existsSync(noted), (await bench.pod('db-0'))?.metadata.annotations?.[claimAnnotation]], [false, claimed])
    })

    it('is fenced only under a lease, and without a restart', async () => {
      await endLease()
      await annotate(`${tie} revoked`)
      await settle(50)
      equal((await bench.pod('db-0'))?.metadata.annotations?.[tieAnnotation], `${tie} revoked`)
      renew()
      await confirmed()
      deepEqual([existsSync(noted), stops()], [true, []])
      await endLease()
      deepEqual(running(), [])
    })

    it('holds up Pods with claims after it was replaced, also if its tie was revoked before', async () => {
      await annotate(`${tie} revoked`)
      await confirmed()
      const annotations = { 'shoal.dev/fenced-pods': `${(await bench.pod('db-0'))?.metadata.uid}=10.244.0.2` }
      const body = { metadata: { annotations } }
      await bench.api.send({ method: 'PATCH', path: '/api/v1/nodes/n1', body, contentType: 'application/merge-patch+json' })
      await createWaitingSuccessor()
      await bench.delete('db-0', 0)
      await bench.ready('new')
    })

    it('stays fenced when a new daemon finds a state from before the confirmation', async () => {
      await annotate(`${tie} revoked`)
      await confirmed()
      await endLease()
      await bench.restart(async () => {
        await annotate(tie)
        bench.api.change(`${path}/db-0`, (old: Pod) => ({ ...old, status: { phase: 'Running' } }))
      })
      await waits('db-0')
      deepEqual(running(), [])
    })
  })

  it('a peer that was removed ends all its Pods and starts none', async () => {
    await create('db-0')
    await bench.create('web')
    await bench.ready('db-0')
    await bench.ready('web')
    let left: number | undefined
    void bench.kubelet.dismiss().then(() => { left = bench.runtime.sandboxes.size })
    await bench.until('it says that nothing runs', 'web', () => left !== undefined)
    deepEqual([left, running()], [0, []])
    ok((await bench.pod('web')) !== undefined, 'others decide about the objects')
    await bench.create('late')
    for (let look = 0; look < 10; look++) {
      await settle(10)
      bench.clock.advance(100)
    }
    deepEqual(running(), [])
  })
})
