// Retention does not take the last backup of a volume before its stated time, and a restore names a complete backup.
import { deepEqual, equal, match } from 'node:assert/strict'
import { join } from 'node:path'
import type { BackupVolume } from '../../../../node/backup/file/types.ts'
import { writeBackup } from '../../../../node/backup/file/writer.ts'
import { saveMark } from '../../../../node/backup/places/marks.ts'
import { backupName, madeMs } from '../../../../node/backup/places/names.ts'
import { thinOut } from '../../../../node/backup/places/thinning.ts'
import { type Contents, keptForPeriods, lastOfVolumes, planPruning } from '../../../../node/backup/policy/pruning.ts'
import { type HeldBackup, scheduleIn } from '../../../../node/backup/schedule.ts'
import { claimsPrefix } from '../../../../node/backup/state/objects.ts'
import type { Saved } from '../../../../node/backup/state/saving.ts'
import { timestamp } from '../../../../node/base/clock.ts'
import { answering } from '../../../integration/guards/guard.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'
import { TestCommand } from '../../../support/cli/command.ts'
import { makeSnapshot } from '../../../support/copies/fixtures.ts'
import { makeClaim } from '../../../support/volumes/volume-fixtures.ts'
import { BackupSite } from '../state/backup-site.ts'

const cluster = 'c'
const passphrase = 'four words that nobody says'
/** The least that scrypt takes: these tests are not about the key. */
const cost = 2
const dayMs = 86_400_000
const nameOf = (day: number): string => backupName(cluster, day * dayMs)
const volumeOf = (claim: string, key: string): BackupVolume => ({
  claim,
  copy: { ...makeSnapshot(1), repository: `${key.repeat(16)}-1-0` },
})
/** Each letter is the key of a volume. */
const contentsOf = (...backups: readonly (readonly [day: number, keys: string])[]): Contents =>
  new Map(backups.map(([day, keys]) => [nameOf(day), new Set(keys)]))
const data = volumeOf('default/data', 'a')
const folder = volumeOf('default/a:/srv', 'b')

describe('backup / policy / pruning', function () {
  this.timeout(20_000)
  let site: BackupSite
  let held: readonly HeldBackup[]
  beforeEach(async () => {
    site = new BackupSite()
    held = []
    await site.add('persistentvolumeclaims', makeClaim({}, { uid: 'c1' }))
  })
  afterEach(() => site.remove())

  async function save(day: number, volumes?: readonly BackupVolume[], uid = 'c1', more = {}): Promise<Saved> {
    const name = nameOf(day)
    const value = Buffer.from(JSON.stringify(makeClaim({}, { uid })))
    const entries = [{ key: claimsPrefix + data.claim, revision: 1, value, isEncrypted: false }]
    const counts = volumes === undefined ? {} : { volumes: { saved: volumes.length, lacking: 0 } }
    const head = { cluster, revision: 1, objects: 1, made: timestamp(day * dayMs), newest: '', ...counts, ...more }
    for (const copy of (volumes ?? []).flatMap((volume) => volume.copy ?? []))
      await saveMark(site.place, { backup: name, repository: copy.repository, snapshot: copy.id })
    const sizeBytes = await site.place.save(name, writeBackup(head, entries, { passphrase, volumes, cost }))
    return { name, savedMs: day * dayMs, sizeBytes, head, volumes }
  }

  /** Makes the backup of a day, and answers the days of those that stay. */
  async function backUp(day: number, volumes?: readonly BackupVolume[], fields = {}): Promise<readonly number[]> {
    const schedule = scheduleIn({ to: site.directory, every: '1d', keep: '1', passphrase, ...fields })
    const parts = { ...site.parts, agreed: new SingleAgreed(site.api.clock), clock: { wallMs: () => day * dayMs } }
    const plan = await planPruning(parts, site.place, schedule, await save(day, volumes), held)
    held = plan.held
    await thinOut(site.place, plan.keeping)
    return (await site.place.list('shoal-')).map(({ name }) => (madeMs(name) ?? 0) / dayMs)
  }

  it('keeps the last backup of each volume and folder for 90 days from when retention would take it', async () => {
    await backUp(1, [data, folder])
    deepEqual(await backUp(2, [data, folder]), [2])
    deepEqual(await backUp(200, [data]), [2, 200])
    deepEqual(await backUp(210), [2, 200, 210])
    deepEqual(held, [
      { name: nameOf(200), data: [data.claim], sinceMs: 210 * dayMs },
      { name: nameOf(2), data: [folder.claim], sinceMs: 200 * dayMs },
    ])
    deepEqual(await backUp(289), [2, 200, 289])
    deepEqual(await backUp(290), [200, 290])
    deepEqual(await backUp(291, undefined, { 'keep-removed': '0' }), [291])
  })

  it('lets it go when the data is in a backup again, or has only moved', async () => {
    await backUp(1, [data])
    deepEqual(await backUp(2), [1, 2])
    deepEqual(await backUp(3, [data]), [3])
    deepEqual(await backUp(4, [volumeOf(data.claim, 'c')]), [4])
  })

  it('keeps it if a new volume has taken the name, or the passphrase has changed', async () => {
    await save(1, [data], 'a deleted claim')
    deepEqual(await backUp(2, [volumeOf(data.claim, 'c')]), [1, 2])
    deepEqual(await backUp(3, undefined, { passphrase: 'four words that are new' }), [1, 2, 3])
  })

  it('keeps the last backup of a volume for as long as it fails, also if others succeed', async () => {
    const failing = [folder, { claim: data.claim, lack: 'its node is down' }]
    await backUp(1, [data, folder])
    deepEqual(await backUp(2, failing), [1, 2])
    deepEqual(await backUp(200, failing), [1, 200])
    deepEqual(held, [])
  })

  it('does not let a backup without some data stand for its month', async () => {
    await save(10, [data, folder])
    await save(20, [data, folder])
    await save(25, [data])
    await save(30)
    deepEqual(await backUp(40, [data, folder], { 'keep-monthly': '2' }), [20, 25, 30, 40])
  })

  it('keeps a backup that may have an image which the newest one lacks', async () => {
    await save(1, [])
    const images = { list: [{ name: 'built', isNeeded: true, lack: 'no node has it' }] }
    const schedule = scheduleIn({ to: site.directory, every: '1d', keep: '1', passphrase: 'four words that are new' })
    const parts = { ...site.parts, agreed: new SingleAgreed(site.api.clock) }
    const { keeping } = await planPruning(parts, site.place, schedule, { ...(await save(2, [])), images }, [])
    equal(keeping.needed?.includes(nameOf(1)), true)
  })

  it('keeps a backup with data for each month only while backups have data', () => {
    const { calendar } = scheduleIn({ to: '/nas', every: '1d', 'keep-monthly': '2' })
    const kept = (newest: string) => keptForPeriods(contentsOf([10, 'a'], [20, ''], [40, newest]), nameOf(40), calendar)
    deepEqual([kept('b'), kept('')], [[10, 20, 40].map(nameOf), [20, 40].map(nameOf)])
  })

  it('finds the last backup of a volume in whatever order the place lists them', () => {
    const contents = contentsOf([2, 'a'], [3, ''], [1, 'a'])
    deepEqual(lastOfVolumes(contents, nameOf(3)), contentsOf([2, 'a']))
  })

  it('gives no period to a backup that a clock in the future has named', async () => {
    await save(10, [data])
    await save(5_000, [data])
    deepEqual(await backUp(40, [data], { 'keep-monthly': '2' }), [10, 40])
  })

  describe('a restore', () => {
    /** What it says before it asks the daemon, and whether it does. */
    async function restore(answer?: string, source = site.directory): Promise<readonly [string, boolean]> {
      const command = new TestCommand()
      let isAsked = false
      await command.serve({ 'POST /restore': () => Promise.reject(new RangeError(`asked: ${(isAsked = true)}`)) })
      const words = join(site.directory, 'words')
      await site.place.save('words', writeText(passphrase))
      const { err } = await answering(answer, () => command.ask('restore', source, '--passphrase-file', words))
      await command.end()
      return [err.filter((line) => line.includes('complete')).join('\n'), isAsked]
    }
    async function* writeText(text: string): AsyncGenerator<Uint8Array> {
      yield Buffer.from(text)
    }

    it('says first that its backup is incomplete, and names the newest complete one', async () => {
      await save(1, [data, folder])
      await save(2, [data, folder])
      deepEqual(await restore(), ['', true])
      const complete = new RegExp(`^warning: .* is incomplete: .*\nThe newest complete backup is ${nameOf(2)}`)
      for (const [day, more] of [{ leftOut: 1 }, { volumes: { saved: 1, lacking: 1 } }, undefined].entries()) {
        await save(3 + day, more === undefined ? undefined : [data], 'c1', more)
        const [said, isAsked] = await restore()
        match(said, complete)
        equal(isAsked, true)
      }
      match((await restore(undefined, join(site.directory, nameOf(3))))[0], complete)
      deepEqual([(await restore('no'))[1], (await restore('incomplete'))[1]], [false, true])
    })

    it('is silent if no backup has data, and says so if none is complete', async () => {
      await save(1)
      deepEqual(await restore('no'), ['', true])
      await save(2, [data], 'c1', { leftOut: 1 })
      match((await restore('no')).join(), /is incomplete.*\n.* has no complete backup.,true$/)
    })
  })
})
