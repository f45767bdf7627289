// Backups on a schedule, into a bucket: made when they are due, few are kept, and people hear of one that failed.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { buffer } from 'node:stream/consumers'
import { silentLogger } from '../../../node/base/logger.ts'
import type { Controller, ControllerDeps } from '../../../node/controllers/controller.ts'
import { openPlace } from '../../../node/backup/places/place.ts'
import { backupRequestKey, requestBackup } from '../../../node/backup/policy/requests.ts'
import { backupPolicyLevel } from '../../../protocol/base/levels.ts'
import { featureLevelKey } from '../../../protocol/state/rows.ts'
import { eventually } from '../../support/eventually.ts'
import { afterScheduling } from '../../../node/backup/schedule.ts'
import { backupStatus, readScheduleRecord, scheduleRecordWrite } from '../../../node/backup/state/scheduled.ts'
import { scheduledBackup, type ScheduledParts } from '../../../node/works/scheduled-backup.ts'
import { concealing } from '../../../node/peer/keys/secrets-at-rest.ts'
import { backupTrialLine } from '../../../node/cli/volume-words.ts'
import { openRollbacks } from '../../../node/backup/state/history.ts'
import { timestamp } from '../../../node/base/clock.ts'
import { rollbackAccepted } from '../../../node/copies/api.ts'
import { putJson } from '../../../node/peer/records.ts'
import { rehearsalAnnotation, rehearsalKey } from '../../../node/objects/returning/rehearsal.ts'
import { BucketServer } from '../../support/buckets/bucket-server.ts'
import { BucketProxy, refusal } from '../../support/buckets/proxy.ts'
import { bytesOf } from '../../support/buckets/suite.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { SingleAgreed } from '../../support/api/single-agreed.ts'

const dataKey = Buffer.alloc(32, 7)
const hour = 3_600_000

describe('works / scheduled backup', () => {
  const server = new BucketServer()
  before(() => server.start())
  after(() => server.stop())

  const make = (clock = new ManualClock(), single = new SingleAgreed(clock)) => {
    const keys = { dataKey: () => dataKey, dataKeys: () => ({ key: dataKey, earlier: undefined, generation: 0 }) }
    const peer = { identity: { file: { cluster: 'c1' } }, keys, agreed: single, peers: () => [] }
    const told: string[] = []
    const deps = {
      events: () => ({
        event: (_object: unknown, _type: string, reason: string, message: string) =>
          void told.push(`${reason}: ${message}`),
      }),
    } as unknown as ControllerDeps
    const controller: Controller = scheduledBackup({
      store: single.store,
      peer,
      clock,
      logger: silentLogger,
    } as unknown as ScheduledParts)(deps)
    const set = async (fields: { readonly [name: string]: string } | undefined): Promise<void> => {
      const key = '/registry/core/secrets/kube-system/shoal-backup'
      const data = Object.fromEntries(
        Object.entries(fields ?? {}).map(([name, value]) => [name, Buffer.from(value).toString('base64')]),
      )
      const write =
        fields === undefined
          ? { kind: 'delete' as const, key }
          : {
              kind: 'put' as const,
              key,
              value: Buffer.from(JSON.stringify({ metadata: {}, data })),
              terminating: false,
            }
      await concealing(single, () => dataKey).commit({ conditions: [], writes: [write] }, 1_000)
    }
    return {
      clock,
      told,
      set,
      look: () => controller.reconcile('backup', new AbortController().signal),
      keys,
      single,
      reschedule: (to: string) => {
        const record = afterScheduling(to, readScheduleRecord(single.store))
        return single.commit({ conditions: [], writes: [scheduleRecordWrite(record)] })
      },
      trial: async () => {
        await controller.reconcile('trial', new AbortController().signal)
        return backupTrialLine(backupStatus(single.store) ?? { to: '', every: '' })
      },
      status: () => backupStatus(single.store),
    }
  }

  it("neither writes to the original's bucket nor prunes it during a rehearsal", async () => {
    const { clock, set, look, single } = make()
    const annotate = (annotations: object) =>
      single.commit({ conditions: [], writes: [putJson(rehearsalKey, { metadata: { annotations } })] })
    const stored = () => [...server.objects.keys()].filter((key) => key.startsWith('rehearsed/'))
    await set({ to: 's3://backups/rehearsed', every: '1h', keep: '1', ...server.environment })
    await look()
    const before = stored()
    equal(before.length, 1)
    await annotate({ [rehearsalAnnotation]: '{}' })
    clock.advance(2 * hour)
    await look()
    deepEqual(stored(), before)
    await annotate({})
    await look()
    deepEqual([stored().length, stored().includes(before[0] ?? '')], [1, false])
    for (const key of stored()) server.objects.delete(key)
  })

  it('saves when it is due, keeps the newest, and ends with its Secret', async () => {
    const { clock, set, look, status } = make()
    await look()
    equal(status(), undefined)
    await set({ to: 's3://backups/home', every: '1h', keep: '2', ...server.environment })
    for (let turn = 0; turn < 4; turn++) {
      await look()
      await look()
      clock.advance(hour)
    }
    equal(server.objects.size, 2)
    deepEqual(
      [status()?.to, status()?.failed, [...server.objects.keys()].at(-1)],
      ['s3://backups/home', undefined, `home/${status()?.name}`],
    )
    await set(undefined)
    await look()
    equal(status(), undefined)
    equal(server.objects.size, 2)
  })

  describe('after the cluster was set back', () => {
    const schedule = (): Record<string, string> => ({
      to: 's3://backups/set',
      every: '1h',
      keep: '1',
      ...server.environment,
    })
    const stored = (): string[] => [...server.objects.keys()].map((key) => key.slice('set/'.length))

    /** A cluster with the same id and schedule that has made no backup yet, as from a snapshot of that time. */
    async function life(clock: ManualClock, backups: number) {
      const cluster = make(clock)
      await cluster.set(schedule())
      for (let made = 0; made < backups; made++) {
        clock.advance(hour)
        await cluster.look()
      }
      return { ...cluster, last: cluster.status()?.name ?? '' }
    }
    beforeEach(() => server.objects.clear())

    it('keeps the last backup of each lost history for 30 days', async () => {
      const clock = new ManualClock()
      const [first, second, present] = [await life(clock, 2), await life(clock, 2), await life(clock, 3)]
      deepEqual(stored(), [first.last, second.last, present.last])
      deepEqual(
        openRollbacks(present.single.store, clock.wallMs()).map(({ backup }) => backup),
        [first.last, second.last],
      )
      clock.advance(29 * 24 * hour)
      await present.look()
      equal(stored().length, 3)
      clock.advance(24 * hour)
      await present.look()
      deepEqual(stored(), [present.status()?.name])
    })

    it('lets it go once the owner has accepted this rollback, and no earlier one', async () => {
      const clock = new ManualClock()
      await life(clock, 1)
      const { single, look } = await life(clock, 1)
      const noticedMs = clock.wallMs()
      for (const [acceptedMs, count] of [
        [noticedMs - 1000, 2],
        [noticedMs, 1],
      ] as const) {
        const lease = { metadata: { annotations: { [rollbackAccepted]: timestamp(acceptedMs) } } }
        const key = '/registry/coordination.k8s.io/leases/kube-system/shoal-backup'
        await single.commit({ conditions: [], writes: [putJson(key, lease)] })
        clock.advance(hour)
        await look()
        equal(stored().length, count)
      }
    })
  })

  it('says why one failed, keeps what there is, and tries again', async () => {
    const { clock, told, set, look, status } = make()
    server.objects.clear()
    await set({ to: 's3://backups/away', every: '1h', keep: '1', ...server.environment })
    await look()
    const saved = status()?.saved
    clock.advance(hour)
    server.isFull = true
    await look()
    server.isFull = false
    deepEqual([status()?.saved, server.objects.size], [saved, 1])
    match(status()?.reason ?? '', /cannot save .* in s3:\/\/backups\/away/)
    match(told.join(), /^BackupFailed: cannot save/)
    await look()
    equal(status()?.saved, saved)
    clock.advance(hour / 6)
    await look()
    deepEqual([status()?.failed, status()?.saved === saved], [undefined, false])
  })

  it('counts a backup in a bucket that gives nothing up, and says that older ones stay', async () => {
    const { clock, told, set, look, status } = make()
    server.objects.clear()
    await set({ to: 's3://backups/locked', every: '1h', keep: '1', ...server.environment })
    server.keepsAll = true
    for (let turn = 0; turn < 3; turn++) {
      await look()
      clock.advance(hour)
    }
    server.keepsAll = false
    deepEqual([status()?.failed, server.objects.size], [undefined, 3])
    match(status()?.unthinned ?? '', /cannot remove shoal-.*AccessDenied/)
    match(told.join(), /^BackupsNotThinned: /)
    await look()
    deepEqual([status()?.unthinned, server.objects.size], [undefined, 1])
  })

  it('thins nothing out for a backup that is not read back', async () => {
    const { clock, set, look, status } = make()
    const proxy = new BucketProxy()
    await proxy.start(server.endpoint)
    try {
      server.objects.clear()
      await set({
        to: 's3://backups/lossy',
        every: '1h',
        keep: '1',
        ...server.environment,
        AWS_ENDPOINT_URL: proxy.endpoint,
      })
      await look()
      const first = status()?.name
      clock.advance(hour)
      proxy.fault = async ({ method }, pass) => (method === 'PUT' ? { status: 200 } : pass())
      await look()
      deepEqual([status()?.name, [...server.objects.keys()]], [first, [`lossy/${first}`]])
      match(status()?.reason ?? '', /cannot read back .* no such file/)
    } finally {
      await proxy.stop()
    }
  })

  it('restores the first backup on trial and then one a week, and reports a failure until one passes', async () => {
    const { clock, told, set, look, trial } = make()
    await set({ to: 's3://backups/tried', every: '1h', ...server.environment })
    await look()
    const passed = await trial()
    match(passed, /^trial restore: last passed at \S+$/)
    clock.advance(6 * 24 * hour)
    await look()
    server.objects.clear()
    equal(await trial(), passed)
    clock.advance(24 * hour)
    match(await trial(), new RegExp(`^${passed}; FAILED at .*no such file`))
    match(told.join(), /^TrialRestoreFailed: /)
    await look()
    match(await trial(), /FAILED/)
    clock.advance(hour / 6)
    match(await trial(), /^trial restore: last passed at \S+$/)
  })

  it('repeats a trial at once when the schedule is set again, and keeps its sample and failure', async () => {
    const { clock, set, look, trial, status, reschedule } = make()
    const to = 's3://backups/repeated'
    async function repeat(): Promise<void> {
      clock.advance(1_000)
      await reschedule(to)
      equal(status(), undefined)
      await look()
    }
    await set({ to, every: '1h', ...server.environment })
    await look()
    await trial()

    await repeat()
    const place = await openPlace(to, server.environment)
    const name = status()?.name ?? ''
    const whole = await buffer(await place.open(name))
    await place.save(name, bytesOf(whole.subarray(0, -1)))
    await trial()
    await trial()

    await repeat()
    const { passes, failure } = status()?.trial ?? {}
    deepEqual([passes, failure?.tries, failure?.isDamage], [1, 1, true])
    await trial()
    await trial()
    deepEqual([status()?.trial?.passes, status()?.trial?.failure], [2, undefined])
    equal(afterScheduling('/elsewhere', { to, every: '1h', trial: status()?.trial }), undefined)
  })

  it('fails the trial of a backup whose Secrets no key opens', async () => {
    const { set, look, trial, keys } = make()
    await set({ to: 's3://backups/rotated', every: '1h', ...server.environment })
    await look()
    keys.dataKeys = () => ({ key: Buffer.alloc(32, 8), earlier: undefined, generation: 2 })
    match(await trial(), /FAILED .* no longer has the key of its Secrets/)
  })

  it('makes no trial with credentials that may only write', async () => {
    const { set, look, trial, status } = make()
    const proxy = new BucketProxy()
    await proxy.start(server.endpoint)
    try {
      proxy.fault = async ({ method }, pass) => (method === 'GET' ? refusal(403, 'AccessDenied') : pass())
      await set({ to: 's3://backups/blind', every: '1h', ...server.environment, AWS_ENDPOINT_URL: proxy.endpoint })
      await look()
      match(await trial(), /not possible/)
      equal(status()?.trial, undefined)
    } finally {
      await proxy.stop()
    }
  })

  it('refuses a request without a schedule, without a quorum, and while an older node would ignore it', async () => {
    const { clock, single, set } = make()
    const request = () => requestBackup({ store: single.store, agreed: single, clock })
    await rejects(request(), /no backup policy/)
    await set({ to: '/nas', every: '1h' })
    await rejects(request(), /an older Shoal/)
    await single.commit({ conditions: [], writes: [putJson(featureLevelKey, backupPolicyLevel)] })
    single.hasMajority = false
    await rejects(request(), { code: 'SHOAL_NO_AGREEMENT' })
  })

  describe('with a bucket that accepts requests and does not answer', () => {
    const proxy = new BucketProxy()
    let answering: PromiseWithResolvers<void>
    let waiting = 0
    before(() => proxy.start(server.endpoint))
    afterEach(() => answering.resolve())
    after(() => proxy.stop())

    /** A schedule whose first backup is waiting for the bucket. */
    async function hung(method = 'PUT') {
      const cluster = make()
      server.objects.clear()
      answering = Promise.withResolvers()
      waiting = 0
      proxy.fault = async (request, pass) => {
        if (request.method !== method) return pass()
        waiting++
        return answering.promise.then(pass)
      }
      await cluster.single.commit({ conditions: [], writes: [putJson(featureLevelKey, backupPolicyLevel)] })
      const fields = { to: 's3://backups/hung', every: '1h', keep: '1', ...server.environment }
      await cluster.set({ ...fields, AWS_ENDPOINT_URL: proxy.endpoint })
      if (method === 'DELETE') await cluster.look().then(() => cluster.clock.advance(hour))
      const looking = cluster.look()
      await eventually('the request', () => waiting > 0)
      const request = () => requestBackup({ store: cluster.single.store, agreed: cluster.single, clock: cluster.clock })
      return {
        ...cluster,
        looking,
        request,
        isRequested: () => cluster.single.store.get(backupRequestKey) !== undefined,
      }
    }

    it('says so after a minute, fails after ten, and tries again', async () => {
      const { clock, status, told, looking, look } = await hung()
      clock.advance(62_000)
      await eventually('the report', () => /attempt to save .* makes no progress/.test(status()?.reason ?? ''))
      clock.advance(hour / 6)
      await looking
      match(told.join(), /^BackupFailed: cannot save .* no progress for 10 minutes/)
      answering.resolve()
      clock.advance(hour / 6)
      await look()
      deepEqual([status()?.failed, status()?.saved], [undefined, timestamp(clock.wallMs())])
    })

    it('counts a backup whose pruning hangs', async () => {
      const { clock, status, looking } = await hung('DELETE')
      const saved = timestamp(clock.wallMs())
      clock.advance(hour / 5)
      await looking
      deepEqual([status()?.failed, status()?.saved], [undefined, saved])
      match(status()?.unthinned ?? '', /cannot remove .* no progress/)
    })

    it('does not keep a new schedule waiting', async () => {
      const { clock, set, status, told, looking, look } = await hung()
      await set({ to: 's3://backups/healthy', every: '1h', ...server.environment })
      clock.advance(1_000)
      await looking
      await look()
      deepEqual([status()?.to, status()?.failed, told], ['s3://backups/healthy', undefined, []])
    })

    it('answers a request only with a backup that began after it', async () => {
      const { clock, request, isRequested, looking, look, status } = await hung()
      await request()
      answering.resolve()
      await looking
      equal(isRequested(), true)
      clock.advance(5_000)
      await look()
      deepEqual([isRequested(), status()?.saved], [false, timestamp(clock.wallMs())])
      clock.advance(5_000)
      await look()
      equal(status()?.saved, timestamp(clock.wallMs() - 5_000))
    })

    it('has the next node answer a request, and take back the report of a stall', async () => {
      const { clock, single, request, isRequested, status } = await hung()
      await request()
      clock.advance(62_000)
      await eventually('the report', () => status()?.failed !== undefined)
      proxy.fault = (_request, pass) => pass()
      await make(new ManualClock(clock.wallMs()), single).look()
      deepEqual([isRequested(), status()?.failed, status()?.saved], [false, undefined, timestamp(clock.wallMs())])
    })
  })

  it('says of a Secret what is wrong with it, once', async () => {
    const { told, set, look, status } = make()
    await set({ to: '/nas', every: 'sometimes' })
    await look()
    await look()
    equal(told.length, 1)
    match(status()?.reason ?? '', /--every sometimes/)
  })
})
