// What `shoal backups` must do with a folder of backups, the real restic and no cluster.
import { deepEqual, equal, match } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { writeBackup } from '../../../node/backup/file/writer.ts'
import { FolderPlace } from '../../../node/backup/places/folder.ts'
import { backupName } from '../../../node/backup/places/names.ts'
import { placeFiles } from '../../../node/backup/restic/place-files.ts'
import { keySecretName } from '../../../node/copies/api.ts'
import { rememberKeys } from '../../node/backup/remembered-keys.ts'
import { type Ran, TestCommand } from '../cli/command.ts'
import { CopiesBench } from './bench.ts'
import { minuteMs, testKey } from './fixtures.ts'

const passphrase = 'four words that nobody says'
/** As a pattern, it would match the other photo and not itself. */
const oddName = 'café [1]*.jpg'

async function backUp(bench: CopiesBench, place: FolderPlace, made: string): Promise<void> {
  await bench.round(minuteMs)
  const key = `/registry/core/secrets/kube-system/${keySecretName(testKey)}`
  const value = Buffer.from(JSON.stringify({ data: { password: btoa('password of the test') } }))
  const head = { cluster: 'c1', revision: 1, objects: 1, made, newest: made, volumes: { saved: 1, lacking: 1 } }
  const volumes = [
    { claim: 'shop/data', copy: bench.newest },
    { claim: 'shop/db', lack: 'its node is gone' },
  ]
  const entries = [{ key, revision: 1, value, isEncrypted: false }]
  await place.save(
    backupName('c1', Date.parse(made)),
    writeBackup(head, entries, { passphrase, keys: undefined, volumes }),
  )
}

function assertFails({ status, err }: Ran, words: RegExp, expectedStatus = 1): void {
  match(err.join('\n'), words)
  equal(status, expectedStatus)
}

/** Declares the tests. */
export function filesSuite(): void {
  let bench: CopiesBench
  let command: TestCommand
  let place: FolderPlace
  let target = ''
  const backups = (verb: string, ...args: readonly string[]): Promise<Ran> =>
    command.run('backups', verb, place.address, ...args, '--passphrase-file', join(bench.directory, 'words'))
  rememberKeys()

  before(async () => {
    bench = new CopiesBench()
    command = new TestCommand()
    place = new FolderPlace(mkdtempSync(join(bench.directory, "anna's ")))
    bench.holders.set('b', placeFiles(place))
    writeFileSync(join(bench.directory, 'words'), passphrase)
    mkdirSync(join(bench.folder, 'photos/old'), { recursive: true })
    for (const name of [oddName, 'café 1.jpg', 'old/two\nlines']) bench.write(`photos/${name}`, name)
    chmodSync(join(bench.folder, 'photos/old'), 0o550)
    symlinkSync(bench.directory, join(bench.folder, 'link'))
    await backUp(bench, place, '2026-01-01T12:00:00Z')
    rmSync(join(bench.folder, 'photos', oddName))
    await backUp(bench, place, '2026-01-05T12:00:00Z')
  })
  beforeEach(() => {
    target = mkdtempSync(join(bench.directory, 'target-'))
  })
  after(async () => {
    bench.remove()
    await command.end()
  })

  it('lists backups, their volumes, and files', async () => {
    match(
      (await command.run('backups', 'list', place.address)).out.join('\n'),
      /01-01.*\n.*01-05.* 1, lacks 1 +- +yes$/,
    )
    match((await backups('files')).out.join('\n'), /shop\/data +1 kB .*\nshop\/db .* not saved: its node is gone/)
    const { out } = await backups('files', 'shop/data/photos', '--json')
    deepEqual(
      out.map((line) => JSON.parse(line).path),
      ['shop/data/photos/café 1.jpg', 'shop/data/photos/old'],
    )
    match((await backups('files', 'shop/data', '-r')).out.join('\n'), /1 kB {2}shop\/data\/photos\/old\/two\?lines$/)
    assertFails(await backups('files', 'shop/data/photos/none'), /none is not in this backup/)
  })

  it('extracts a deleted file from an earlier backup, and overwrites nothing', async () => {
    const extract = (...flags: readonly string[]) => backups('extract', `shop/data/photos/${oddName}`, target, ...flags)
    assertFails(await extract(), /is not in this backup/)
    equal((await extract('--at', '2026-01-03')).status, 0)
    equal(readFileSync(join(target, oddName), 'utf8'), oddName)
    assertFails(await extract('--at', '2026-01-03'), /already exists/)
    assertFails(await extract('--at', '2025-01-01'), /no backups from/, 2)
    assertFails(await backups('extract', 'shop/data', '-'), /not written to standard output/, 2)
    deepEqual(readdirSync(target), [oddName])
  })

  it('extracts a folder with its mode, and follows no link', async () => {
    equal((await backups('extract', 'shop/data/photos/old', target)).status, 0)
    deepEqual([readdirSync(join(target, 'old')), statSync(join(target, 'old')).mode & 0o777], [['two\nlines'], 0o550])
    assertFails(await backups('extract', 'shop/data/link/words', target), /is not in this backup/)
  })

  it('shows the way to plain restic', async () => {
    const { out } = await backups('restic-env', 'shop/data')
    const script = [...out, 'restic --no-lock --no-cache ls "$SNAPSHOT"'].join('\n')
    match(execFileSync('sh', ['-ec', script], { encoding: 'utf8' }), /photos\/café 1.jpg/)
  })

  it('names what is missing, and leaves no partial result', async () => {
    assertFails(await backups('extract', 'shop/db', target), /lacks shop\/db: its node is gone/)
    const path = process.env['PATH']
    process.env['PATH'] = target
    const withoutRestic = await backups('files', 'shop/data').finally(() => (process.env['PATH'] = path))
    assertFails(withoutRestic, /restic on this machine is not installed/)
    await place.removeBelow(`volumes/${bench.newest.repository}/data`)
    assertFails(await backups('extract', 'shop/data', target), /cannot be read: .* is missing/)
    deepEqual(readdirSync(target), [])
  })
}
