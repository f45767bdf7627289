// When a backup is due, and what people may ask for.
import { deepEqual, equal, throws } from 'node:assert/strict'
import { badSchedule } from '../../../node/backup/errors.ts'
import { backupName, clusterPrefix, newestOf } from '../../../node/backup/places/names.ts'
import { checkEveryLevel, compatibleEvery, dueMs, everyIn, scheduleIn } from '../../../node/backup/schedule.ts'
import { durationsLevel } from '../../../protocol/base/levels.ts'

const minute = 60_000
const hour = 60 * minute
const nowMs = 7 * hour

describe('backup / schedule', () => {
  const schedule = scheduleIn({ to: '/nas', every: '6h', keep: '7' })

  it('is due after its time, and sooner after a failure', () => {
    equal(dueMs(schedule, undefined, nowMs), 0)
    equal(dueMs(schedule, { to: '/elsewhere', every: '6h', savedMs: hour }, nowMs), 0)
    equal(dueMs(schedule, { to: '/nas', every: '6h', savedMs: hour }, nowMs), 7 * hour)
    equal(dueMs(schedule, { to: '/nas', every: '6h', failedMs: hour }, nowMs), hour + 10 * minute)
    equal(
      dueMs(schedule, { to: '/nas', every: '6h', savedMs: hour, failedMs: 7 * hour }, nowMs),
      7 * hour + 10 * minute,
    )
    // As often as it can fail, it is not tried more often than it is wanted.
    equal(
      dueMs(scheduleIn({ to: '/nas', every: '5m' }), { to: '/nas', every: '5m', failedMs: hour }, nowMs),
      hour + 5 * minute,
    )
  })

  it('is due at once after a clock that was ahead, and counts from when the last one was begun', () => {
    const of = { to: '/nas', every: '6h' }
    deepEqual(
      [{ savedMs: 2400 * hour }, { failedMs: 2400 * hour }].map((last) => dueMs(schedule, { ...of, ...last }, nowMs)),
      [0, 0],
    )
    equal(dueMs(schedule, { ...of, begunMs: hour, savedMs: 2 * hour, lacking: 'one' }, nowMs), 7 * hour)
  })

  it('saves volumes only under a passphrase', () => {
    const fields = { to: '/nas', every: '1d' }
    equal(scheduleIn({ ...fields, volumes: 'true', passphrase: 'four words that nobody says' }).withVolumes, true)
    for (const volumes of ['true', 'yes']) throws(() => scheduleIn({ ...fields, volumes }), badSchedule.is)
  })

  it('stores an interval so that older peers read it, or refuses it while there may be any', () => {
    deepEqual(['1w', '1h30m'].map(everyIn), [168 * hour, 90 * minute])
    deepEqual(['1w', '1h30m', '24h', '43200m', '5m30s', '1w1m'].map(compatibleEvery), [
      '7d',
      '90m',
      '24h',
      '30d',
      '5m30s',
      '1w1m',
    ])
    checkEveryLevel('90m', durationsLevel - 1)
    for (const text of ['1w', '330s', '10081m']) {
      throws(() => checkEveryLevel(text, durationsLevel - 1), badSchedule.is, text)
      checkEveryLevel(text, durationsLevel)
    }
  })

  it('takes times and numbers within bounds', () => {
    deepEqual(['5m', '6h', '30d'].map(everyIn), [5 * minute, 6 * hour, 720 * hour])
    for (const text of ['4m', '31d', '6', 'h', '6 h', '5w']) throws(() => everyIn(text), badSchedule.is, text)
    equal(scheduleIn({ to: '/nas', every: '1d' }).keep, 30)
    for (const keep of ['0', '1001', 'all']) throws(() => scheduleIn({ to: '/nas', every: '1d', keep }), badSchedule.is)
    throws(() => scheduleIn({ every: '1d' }), badSchedule.is)
  })

  it('names files by cluster and time', () => {
    const name = backupName('1a2b-3c4d-5e6f', Date.parse('2026-01-02T03:04:05Z'))
    equal(name, 'shoal-1a2b3c4d-2026-01-02T03-04-05Z.backup')
    equal(name.startsWith(clusterPrefix('1a2b-3c4d-5e6f')), true)
  })

  it('finds the newest file, whichever clock was wrong', () => {
    const file = (cluster: string, made: string, saved = made) => ({
      name: backupName(cluster, Date.parse(made)),
      sizeBytes: 1,
      savedMs: Date.parse(saved),
    })
    const [old, young, ahead] = [
      file('b', '2026-01-02'),
      file('a', '2026-01-03'),
      file('a', '2026-04-01', '2026-01-01'),
    ]
    deepEqual(newestOf([young, old, ahead, { ...old, name: 'shoal-notes.txt' }], Date.parse('2026-01-04')), {
      name: young.name,
      ofEach: [young.name, old.name],
    })
    equal(newestOf([young, old], 0).name, young.name)
    deepEqual(newestOf([], 0), { name: undefined, ofEach: [] })
  })
})
