// What a full peer says is unprotected, from the objects and records in its state.
import { deepEqual, equal, match } from 'node:assert/strict'
import { dataOf } from '../../../node/acme/model/secret-data.ts'
import { reportMetadata } from '../../../node/backup/model/report.ts'
import type { ScheduleRecord } from '../../../node/backup/schedule.ts'
import { scheduleRecordKey, scheduleSecretKey } from '../../../node/backup/state/scheduled.ts'
import { timestamp } from '../../../node/base/clock.ts'
import { dismissal } from '../../../node/base/findings/protection.ts'
import { recordAnnotation } from '../../../node/copies/model/record.ts'
import { storedText } from '../../../node/copies/model/stored.ts'
import type { AdviceFacts } from '../../../node/notify/model/advice.ts'
import { secretOf } from '../../../node/notify/model/receivers.ts'
import { readProtection } from '../../../node/notify/protection.ts'
import { shownVolume } from '../../support/volumes/shown-volumes.ts'
import { BackupSite } from '../backup/state/backup-site.ts'

const nowMs = Date.parse('2026-06-01T00:00:00Z')
const ago = (days: number): number => nowMs - days * 86_400_000
const at = (days: number): string => timestamp(ago(days))

describe('notify / protection', () => {
  let site: BackupSite
  beforeEach(() => {
    site = new BackupSite()
  })
  afterEach(() => site.remove())

  const read = (known: Partial<AdviceFacts> = {}) =>
    readProtection(site.parts.store, { nowMs, deliveries: [], credentials: [], ...known })
  const ids = (known?: Partial<AdviceFacts>) => read(known).advice.map(({ id }) => id)
  const states = () => read().projects.flatMap(({ data }) => data.map(({ state, savedMs }) => [state, savedMs]))

  /** A claim with one snapshot. Ages are in days. */
  function addClaim(name: string, { age = 30, tag = 'move/1', copyAge = 1, maker = 'shoal.dev/local-path' } = {}) {
    const snapshots = [{ id: 'c0ffee00', round: 1, at: at(copyAge), bytes: 1, tags: [tag] }]
    const record = storedText({ round: 1, repositories: [{ holder: 'basil', name: '0123456789abcdef-1', snapshots }] })
    const annotations = { [recordAnnotation]: record, 'pv.kubernetes.io/provisioned-by': maker }
    const volume = shownVolume(name, { claim: name, copies: [], annotations }, nowMs)
    return site.store({
      [`/registry/core/persistentvolumes/${name}`]: {
        ...volume,
        metadata: { ...volume.metadata, creationTimestamp: at(age) },
      },
      [`/registry/core/persistentvolumeclaims/default/${name}`]: {
        metadata: { namespace: 'default', name, annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } },
        spec: { volumeName: name },
      },
    })
  }

  const schedule = (record: Partial<ScheduleRecord> = {}, fields = {}) =>
    site.store({
      [scheduleSecretKey]: { metadata: {}, data: dataOf({ to: '/nas', every: '7d', volumes: 'true', ...fields }) },
      [scheduleRecordKey]: { begunMs: ago(2), savedMs: ago(2), volumes: 1, ...record },
    })

  function addReceiver(type: string, url = 'https://example.org/a') {
    const secret = secretOf({ name: type, type, url, to: [], from: '', ca: '', everySeconds: 60 })
    const metadata = { ...secret.metadata, uid: type }
    return site.store({ [`/registry/core/secrets/kube-system/${metadata.name}`]: { ...secret, metadata } })
  }

  it('takes neither a copy nor a backup of objects for a backup of data', async () => {
    await addClaim('db')
    match(read().advice[0]?.remedy ?? '', /shoal backup \S+ --every 1d --volumes`$/)
    await schedule({ volumes: undefined }, { volumes: 'false' })
    deepEqual(states(), [['unprotected', undefined]])
    match(read().advice[0]?.remedy ?? '', /`shoal backups policy --volumes`/)
  })

  it('accepts a manual backup for a week', async () => {
    await addClaim('new', { tag: 'backup-ab/1', copyAge: 6 })
    await addClaim('old', { tag: 'backup-ab/1', copyAge: 8 })
    equal(read().advice[0]?.cause, 'default has data that is in no recent backup (old)')
  })

  it('dates only the data that the last scheduled backup has', async () => {
    await addClaim('a-saved')
    await addClaim('b-newer', { age: 1 })
    await addClaim('c-cache')
    await addClaim('d-nfs', { maker: 'nfs.csi.k8s.io' })
    await schedule({}, { exclude: 'default/c-cache' })
    deepEqual(states(), [
      ['scheduled', ago(2)],
      ['scheduled', undefined],
      ['excluded', undefined],
      ['unprotected', undefined],
    ])
    match(read().advice[0]?.remedy ?? '', /tools of that storage/)
  })

  it('does not count the snapshot of a backup that failed', async () => {
    await addClaim('db', { tag: 'backup/2' })
    await schedule({ failedMs: ago(1) })
    deepEqual(states(), [['failing', ago(2)]])
  })

  it('fails only the volume that an incomplete backup lacks', async () => {
    await addClaim('away', { tag: 'backup/1', copyAge: 9 })
    await addClaim('here', { tag: 'backup/2', copyAge: 2 })
    await schedule({ lacking: 'default/away' })
    deepEqual(states(), [
      ['failing', ago(9)],
      ['scheduled', ago(2)],
    ])
  })

  it('fails a backup that is damaged or overdue', async () => {
    await addClaim('db')
    await schedule({ trial: { passes: 0, failure: { at: at(1), reason: '', tries: 1, isDamage: true } } })
    deepEqual(states(), [['failing', ago(2)]])
    await schedule()
    const metadata = reportMetadata({ every: '1d', savedAt: at(2) })
    await site.store({ '/registry/coordination.k8s.io/leases/kube-system/shoal-backup': { metadata } })
    deepEqual(states(), [['failing', ago(2)]])
  })

  it('credits a trial restore only to the projects that it has read', async () => {
    const restoredMs = () => read().projects[0]?.restoredMs
    const ofRelease = { passes: 1, passedAt: at(2), isSample: false }
    await addClaim('db')
    await schedule({ trial: ofRelease })
    equal(restoredMs(), undefined)
    await schedule({ trial: { ...ofRelease, projects: ['default'] } })
    equal(restoredMs(), ago(2))
    await site.store({ '/registry/core/namespaces/default': { metadata: { creationTimestamp: at(1) } } })
    equal(restoredMs(), undefined)
  })

  it('brings dismissed advice back for a new volume', async () => {
    await addClaim('cache')
    const { body } = dismissal({ id: 'backup.default', items: ['cache'] })
    await site.store({ '/registry/core/configmaps/kube-system/shoal-dismissed-advice': body })
    deepEqual([ids(), states()], [['no-receiver'], [['excluded', undefined]]])
    await addClaim('db')
    deepEqual(ids(), ['backup.default', 'no-receiver'])
  })

  it('wants a receiver that gets messages, and names those that fail', async () => {
    await addReceiver('ping')
    deepEqual(ids(), ['no-receiver'])
    await addReceiver('ntfy')
    deepEqual(ids({ deliveries: [{ receiver: 'ntfy', atMs: ago(1), failure: '' }] }), [])
    await addReceiver('slack', 'no URL')
    const deliveries = [{ receiver: 'ping', atMs: ago(1), failure: 'refused' }]
    deepEqual(ids({ deliveries }), ['receiver.ping', 'receiver.slack'])
  })

  it('names a credential in its last two weeks, until its successor has taken over', async () => {
    await addReceiver('ntfy')
    const old = { id: 'old', kind: 'personal', user: 'ci', made: at(90), expires: at(-13), lastUsed: at(3) }
    const next = { ...old, id: 'next', made: at(2), expires: at(-15) }
    deepEqual(ids({ credentials: [old, next] }), [])
    for (const change of [{ lastUsed: at(1) }, { user: 'ann' }, { kind: 'admin' }])
      deepEqual(ids({ credentials: [{ ...old, ...change }, next] }), ['credential.old'])
  })
})
