// A restore says first which excluded data its backup lacks, and names the newest backup that has it.
import { deepEqual } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { lowMemoryCost } from '../../../../node/backup/file/sealing.ts'
import { writeBackup } from '../../../../node/backup/file/writer.ts'
import { saveMark } from '../../../../node/backup/places/marks.ts'
import { backupName } from '../../../../node/backup/places/names.ts'
import { claimsPrefix } from '../../../../node/backup/state/objects.ts'
import { timestamp } from '../../../../node/base/clock.ts'
import { TestCommand } from '../../../support/cli/command.ts'
import { makeSnapshot } from '../../../support/copies/fixtures.ts'
import { makeClaim } from '../../../support/volumes/volume-fixtures.ts'
import { BackupSite } from '../state/backup-site.ts'

const passphrase = 'four words that nobody says'
const dayMs = 86_400_000
const nameOf = (day: number): string => backupName('c', day * dayMs)
const [data, media, folder] = ['shop/data', 'shop/media', 'shop/a:/srv']
const titles = [data, media, folder]

describe('backup / policy / left-out', function () {
  this.timeout(20_000)
  let site: BackupSite
  beforeEach(() => void (site = new BackupSite()))
  afterEach(() => site.remove())

  async function save(day: number, saved: readonly string[], omitted: readonly string[] = []): Promise<void> {
    const value = Buffer.from(JSON.stringify(makeClaim({ volumeName: 'v' })))
    const entries = [data, media].map((claim) => ({
      key: claimsPrefix + claim,
      revision: 1,
      value,
      isEncrypted: false,
    }))
    const repositoryOf = (claim: string): string => `${String(titles.indexOf(claim)).repeat(16)}-1-0`
    const volumes = saved.map((claim) => ({ claim, copy: { ...makeSnapshot(1), repository: repositoryOf(claim) } }))
    const counts = { saved: volumes.length, lacking: 0 }
    const head = { cluster: 'c', revision: 1, objects: 2, made: timestamp(day * dayMs), newest: '', volumes: counts }
    for (const { copy } of volumes)
      await saveMark(site.place, { backup: nameOf(day), repository: copy.repository, snapshot: copy.id })
    const sealing = { passphrase, volumes, omitted, cost: lowMemoryCost }
    await site.place.save(nameOf(day), writeBackup(head, entries, sealing))
  }

  /** The data and backups that it names although the daemon refuses. */
  async function restore(...flags: readonly string[]): Promise<readonly (readonly string[])[]> {
    const command = new TestCommand()
    await command.serve({ 'POST /restore': () => Promise.reject(new RangeError('refused')) })
    const words = join(site.directory, 'words')
    writeFileSync(words, passphrase)
    const { err } = await command.ask('restore', site.directory, '--passphrase-file', words, ...flags)
    await command.end()
    return err
      .map((line) => /leaves out (\S+)\. .* is (\S+)\.$/.exec(line)?.slice(1))
      .filter((one) => one !== undefined)
  }

  it('names the newest backup of each excluded volume and folder in what is restored', async () => {
    await save(1, titles)
    await save(2, titles)
    deepEqual(await restore(), [])
    await save(3, [data, folder])
    await save(4, [data], [folder])
    deepEqual(await restore(), [
      [folder, nameOf(3)],
      [media, nameOf(2)],
    ])
    deepEqual(await restore('--namespace', 'sho'), [])
  })

  it('does not name data that the project no longer had', async () => {
    await save(1, titles)
    await save(2, [data, media])
    deepEqual(await restore(), [])
  })
})
