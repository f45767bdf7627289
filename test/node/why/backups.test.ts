// What `why` and the metrics say about scheduled backups, from a report in its stored format.
import { deepEqual, doesNotMatch, match } from 'node:assert/strict'
import { backupFamilies } from '../../../node/control/volumes/backup-metrics.ts'
import { whyAll } from '../../../node/why/namespace.ts'
import { backupFindings } from '../../../node/why/volumes/backups.ts'
import { worldOf } from './availability/clusters.ts'

const savedAt = '2026-01-01T00:00:00Z'
const hoursLater = (hours: number): number => Date.parse(savedAt) + hours * 3_600_000
const failedTrial = {
  passes: 1,
  passedAt: savedAt,
  failure: { at: savedAt, reason: 'the volume shop/db: restic says: bad pack', tries: 2 },
}

function leaseWith(fields: object) {
  const annotations = { 'shoal.dev/backup-status': JSON.stringify({ version: 1, every: '1d', savedAt, ...fields }) }
  return { kind: 'Lease', metadata: { namespace: 'kube-system', name: 'shoal-backup', annotations } }
}

const said = (fields: object, hours = 1, namespace = ''): string =>
  whyAll([namespace], worldOf([leaseWith(fields)], hoursLater(hours)))
    .flatMap(({ causes }) => causes.map(({ cause, remedy }) => `${cause} | ${remedy}`))
    .join('\n')

describe('why / backups', () => {
  it('is silent while a backup may still be running, in other namespaces, and about a later format', () => {
    deepEqual([said({}, 30), said({}, 31, 'shop'), said({ version: 2 }, 31)], ['', '', ''])
  })

  it('reports an overdue backup, also if it is the first', () => {
    match(said({}, 31), /overdue: the newest is 31h old, and one is due every 1d \| Check/)
    match(said({ savedAt: undefined, awaitedSince: savedAt }, 7), /overdue: there is none yet/)
  })

  it('reports a backup that has stalled long before it is overdue, also in `shoal doctor`', () => {
    const stalled = 'the attempt to list files in /nas makes no progress'
    match(said({ stalled }), /^The scheduled backup has stalled .*list files in \/nas/)
    const codesOf = (fields: object) => backupFindings(leaseWith(fields), hoursLater(1)).map(({ code }) => code)
    deepEqual([{}, { stalled }, { failure: 'full' }].map(codesOf), [[], ['backup-stalled'], ['backup-failed']])
  })

  it('gives the cause of a failure once, however old the last backup is', () => {
    match(said({ failure: 'the disk is full' }, 31), /^The scheduled backup failed .*the disk is full \| Check[^\n]*$/)
  })

  it("keeps credentials and programs' output out of what notifications send", () => {
    const text =
      said({ failure: 'https://me:secret@nas is down' }) + said({ lacking: 'hook: secret', trial: failedTrial })
    match(text, /https:\/\/nas is down.*lacks volumes.*\nThe trial restore of a backup failed: the volume shop\/db \|/)
    doesNotMatch(text, /secret|bad pack/)
  })

  it('reports the first failed trial only if it found damage', () => {
    const first = { ...failedTrial.failure, tries: 1 }
    deepEqual(said({ trial: { failure: first } }), '')
    match(said({ trial: { failure: { ...first, isDamage: true } } }), /^The trial restore of a backup failed/)
  })

  it('has metrics', () => {
    const values = (fields: object, hours: number) =>
      backupFamilies(leaseWith(fields), hoursLater(hours)).map(({ samples }) => samples[0]?.value)
    deepEqual(values({}, 1), [3600, 0, 0, undefined, 0])
    deepEqual(values({ lacking: 'db', trial: failedTrial }, 100), [360_000, 1, 1, 360_000, 1])
  })
})
