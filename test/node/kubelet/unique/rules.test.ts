// The rules of the guard of unique Pods, one by one. In guard.test.ts, with a whole kubelet, they cover for each other.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { createClient } from '../../../../node/client/client.ts'
import { leaseStartMarginMs } from '../../../../node/kubelet/limits.ts'
import { EndedTies } from '../../../../node/kubelet/unique/ended-ties.ts'
import { UniqueGuard } from '../../../../node/kubelet/unique/guard.ts'
import { WardenFiles } from '../../../../node/kubelet/unique/warden-files.ts'
import type { Pod } from '../../../../node/objects/generated/core-v1.ts'
import { grantedTie, isTied, revokedTie, tieAnnotation } from '../../../../node/objects/pods/tie.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { HandLease, HandTakeover } from '../../../support/controllers/control-plane.ts'
import { FakeRuntime } from '../../../support/kubelet/fake-runtime.ts'

const path = '/api/v1/namespaces/default/pods'
const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db', controller: true }]
const leaseMs = 8000

describe('kubelet / unique / rules', () => {
  let folder: string
  let api: FakeApi
  let lease: HandLease
  let guard: UniqueGuard
  let pod: Pod
  let woken: string[]

  async function start(bootId = 'boot'): Promise<void> {
    guard = new UniqueGuard({
      client: createClient(api),
      runtime: new FakeRuntime(api.clock),
      clock: api.clock,
      logger: silentLogger,
      metrics: noMetrics,
      lease,
      takeover: new HandTakeover(),
      warden: new WardenFiles(join(folder, 'warden')),
      endedTies: new EndedTies(folder),
      node: () => undefined,
      pods: () => [pod],
      freezer: { release: () => undefined },
      bootId: () => bootId,
      wake: (uid) => woken.push(uid),
    })
    await guard.start()
  }
  async function restartWithoutLease(bootId?: string): Promise<void> {
    await guard.stop()
    lease = new HandLease()
    lease.set(0)
    await start(bootId)
  }
  const renew = (): void => lease.set(api.clock.bootMs() + leaseMs)
  const mayRun = async (one = pod, isGone = false): Promise<boolean> => (await guard.held(one, isGone)) === undefined
  const mayStart = (): boolean => guard.heldNow(pod.metadata.uid ?? '') === undefined
  const stored = (): Pod => api.get<Pod>(`${path}/db-0`) ?? pod
  function withTie(value: string): Pod {
    const annotations = { [tieAnnotation]: value }
    api.change(`${path}/db-0`, (old: Pod) => ({ ...old, metadata: { ...old.metadata, annotations } }))
    return stored()
  }

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-unique-'))
    api = new FakeApi()
    woken = []
    pod = api.put<Pod>(path, { metadata: { name: 'db-0', ownerReferences }, spec: { containers: [] } })
    lease = new HandLease()
    renew()
    await start()
  })
  afterEach(async () => {
    await guard.stop()
    rmSync(folder, { recursive: true })
  })

  it('lets a Pod run until the lease ends, and start only after a claim and well before that end', async () => {
    deepEqual([await mayRun(), mayStart()], [true, false])
    equal(await guard.claim(pod, () => undefined), undefined)
    api.clock.advance(leaseMs - leaseStartMarginMs - 1)
    ok(mayStart())
    api.clock.advance(1)
    deepEqual([await mayRun(), mayStart()], [true, false])
    api.clock.advance(leaseStartMarginMs)
    equal(await mayRun(), false)
    ok(await mayRun({ ...pod, metadata: { name: 'web', namespace: 'default', uid: 'web' } }))
    renew()
    deepEqual([await mayRun(), mayStart()], [true, false])
  })

  it('takes over the lease of an earlier daemon, but not of an earlier boot', async () => {
    await mayRun()
    await restartWithoutLease()
    ok(await mayRun())
    await restartWithoutLease('next boot')
    equal(await mayRun(), false)
  })

  const ends: Record<string, (tied: Pod) => Promise<boolean>> = {
    'is gone': (tied) => mayRun(tied, true),
    'has failed': (tied) => mayRun({ ...tied, status: { phase: 'Failed' } }),
    'is deleted': (tied) => mayRun({ ...tied, metadata: { ...tied.metadata, deletionTimestamp: 'now' } }),
  }
  for (const [end, see] of Object.entries(ends)) {
    it(`never again honours the tie of a Pod that ${end}, whatever an old state says`, async () => {
      const tied = withTie(grantedTie(pod))
      await restartWithoutLease('next boot')
      ok(await mayRun(tied))
      await see(tied)
      await restartWithoutLease('third boot')
      equal(await mayRun(tied), false)
      ok(isTied(stored()), 'without a lease it confirms nothing')
      renew()
      equal(woken.filter((uid) => uid === pod.metadata.uid).length, 2)
    })
  }

  it('keeps a revoked tie until it has a lease, and knows whether the Pod must be unique', async () => {
    const { metadata } = withTie(revokedTie({ id: grantedTie(pod), isRevoked: false }))
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'unknown' } }]
    const undecided = { metadata: { ...metadata, ownerReferences: [] }, spec: { containers: [], volumes } }
    await restartWithoutLease('next boot')
    await mayRun(undecided)
    renew()
    deepEqual(woken, [pod.metadata.uid])
    await mayRun(undecided)
    ok(isTied(stored()))
  })

  it('frees a guarded Pod that gets a tie, and guards it again before it gives a revoked one up', async () => {
    await mayRun()
    const id = grantedTie(pod)
    ok(await mayRun(withTie(id)))
    deepEqual([mayStart(), isTied(stored())], [true, true])
    await mayRun(withTie(revokedTie({ id, isRevoked: false })))
    deepEqual([mayStart(), isTied(stored())], [false, false])
  })
})
