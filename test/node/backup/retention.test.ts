// Daily to yearly retention keeps the same backups as the real `restic forget`.
import { deepEqual, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { backupName, madeMs } from '../../../node/backup/places/names.ts'
import { surplusOf } from '../../../node/backup/places/thinning.ts'
import { keptForPeriods } from '../../../node/backup/policy/pruning.ts'
import { scheduleIn } from '../../../node/backup/schedule.ts'
import { encrypt, idOf, quickKeyFile } from '../../../node/copies/restic/merging/encryption.ts'
import { seededRandom } from '../../../protocol/base/random.ts'

const hourMs = 3_600_000
const policiesPerZone = 4

interface Forgotten {
  readonly reasons: readonly { readonly snapshot: { readonly time: string }; readonly matches: readonly string[] }[]
}

/** Restic takes the date of a snapshot from the offset that it was written with. */
function localTime(ms: number, timeZone: string): string {
  const text = new Date(ms).toLocaleString('sv-SE', { timeZone, timeZoneName: 'longOffset' })
  return text.replace(' ', 'T').replace(/ GMT$/, 'Z').replace(' GMT', '').replace('\u2212', '-')
}

/** Writes a repository with snapshots of these times, which is faster than `restic backup`. Answers its password. */
function writeRepository(folder: string, times: readonly string[]): string {
  const part = (bytes: number): string => randomBytes(bytes).toString('base64')
  const key = { encrypt: part(32), mac: { k: part(16), r: part(16) } }
  const sealed = (value: object): Buffer => encrypt(key, Buffer.from(JSON.stringify(value)))
  const { file, password } = quickKeyFile(key)
  const id = idOf(file)
  for (const name of ['keys', 'snapshots', 'locks', 'index', 'data']) mkdirSync(join(folder, name))
  writeFileSync(join(folder, 'keys', id), file)
  writeFileSync(join(folder, 'config'), sealed({ version: 1, id, chunker_polynomial: '25b468838dcb75' }))
  for (const snapshot of times.map((time) => sealed({ time, tree: id, paths: ['/data'] })))
    writeFileSync(join(folder, 'snapshots', idOf(snapshot)), snapshot)
  return password
}

describe('backup / retention', function () {
  this.timeout(60_000)
  let folder: string
  beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'shoal-retention-'))))
  afterEach(() => rmSync(folder, { recursive: true }))

  for (const [seed, zone] of ['UTC', 'Europe/Berlin', 'America/Los_Angeles', 'Pacific/Auckland'].entries()) {
    it(`keeps what restic keeps in ${zone}`, () => {
      const random = seededRandom(seed)
      // The times cross the 53rd week of 2026, and have gaps of days and of weeks.
      let atMs = Date.UTC(2027, 0, 20)
      const timesMs = Array.from({ length: 300 }, () => {
        atMs -= hourMs * (1 + random.integer(random.pick([12, 12, 12, 60, 700])))
        return atMs
      })
      const times = timesMs.map((ms) => localTime(ms, zone))
      const env = { PATH: process.env['PATH'], TZ: zone, RESTIC_PASSWORD: writeRepository(folder, times) }
      const names = timesMs.map((ms) => backupName('c', ms))
      const [newest = ''] = names
      for (let turn = 0; turn < policiesPerZone; turn++) {
        const most = { daily: 40, weekly: 30, monthly: 14, yearly: 5 }
        const counts = Object.entries(most).map(([period, count]) => [`keep-${period}`, String(random.integer(count))])
        const fields = { to: '/nas', every: '1d', keep: String(1 + turn), 'time-zone': zone }
        const { keep, calendar } = scheduleIn({ ...fields, ...Object.fromEntries(counts) })
        const needed = keptForPeriods(new Map(names.map((name) => [name, new Set()])), newest, calendar)
        const surplus = surplusOf(names, { cluster: 'c', count: keep, newest, needed })

        const flags = [`--keep-last=${keep}`, ...counts.map(([name, count]) => `--${name}=${count}`)]
        const args = ['-r', folder, '--no-cache', 'forget', '--dry-run', '--json', ...flags]
        const [{ reasons }]: readonly [Forgotten] = JSON.parse(execFileSync('restic', args, { env }).toString())
        // Since 0.17, restic fills a count that is not used up with the oldest snapshot.
        const kept = reasons.filter(({ matches }) => matches.some((match) => !match.startsWith('oldest')))
        ok(kept.length > keep && surplus.length > 0)
        deepEqual(
          names.filter((name) => !surplus.includes(name)).map(madeMs),
          kept.map(({ snapshot }) => Date.parse(snapshot.time)),
          flags.join(' '),
        )
      }
    })
  }
})
