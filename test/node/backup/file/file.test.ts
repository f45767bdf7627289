// A backup is read as it was written, and whatever happened to it on the way is told apart. Files of earlier formats
// lie beside this test.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { createReadStream, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { zstdDecompressSync } from 'node:zlib'
import * as fc from 'fast-check'
import {
  backupDamaged,
  backupSealed,
  backupTooLarge,
  backupTooNew,
  badPassphrase,
  notABackup,
  wrongPassphrase,
} from '../../../../node/backup/errors.ts'
import { frameBytes } from '../../../../node/backup/limits.ts'
import { readBackup, readBackupHead } from '../../../../node/backup/file/reader.ts'
import type { Backup, BackupEntry, BackupKeys } from '../../../../node/backup/file/types.ts'
import { markBytes, type Sealing, writeBackup } from '../../../../node/backup/file/writer.ts'

const about = { cluster: 'c-1', revision: 7, objects: 1, made: '2026-01-02T03:04:05Z', newest: '2026-01-02T03:04:04Z' }
const passphrase = 'four words that nobody says'
const keys: BackupKeys = {
  authority: { certificate: 'CERT', privateKey: 'KEY' },
  token: { keyId: 'id', publicKey: 'PUB', privateKey: 'PRIV' },
  data: ['AAAA'],
}
const object = (name: string, size = 1): BackupEntry => ({
  key: `/registry/core/configmaps/default/${name}`,
  revision: 3,
  value: Buffer.from(JSON.stringify({ metadata: { name }, data: { text: 'ä\n'.repeat(size) } })),
  isEncrypted: false,
})
const secret: BackupEntry = {
  key: '/registry/core/secrets/default/s',
  revision: 4,
  value: Uint8Array.of(1, 0, 255),
  isEncrypted: true,
}

const write = (entries: readonly BackupEntry[], sealing?: Sealing): Promise<Buffer> =>
  buffer(Readable.from(writeBackup(about, entries, sealing)))
const shownOf = (entries: Backup['entries']) =>
  entries.map(({ key, revision, object, encrypted }) => [key, revision, object, encrypted])
const read = (file: Uint8Array, words?: string): Promise<Backup> =>
  readBackup(Readable.from([file], { objectMode: false }), words)

describe('backup / file', () => {
  it('reads what was written, in several frames', async () => {
    const many = Array.from({ length: 5 }, (_, at) => object(`big-${at}`, frameBytes / 8))
    const { head, entries, keys: none } = await read(await write([object('a'), secret, ...many]))
    deepEqual([head, none, entries.length], [about, undefined, 7])
    const shown = shownOf(entries)
    deepEqual(shown[0], [
      '/registry/core/configmaps/default/a',
      3,
      { metadata: { name: 'a' }, data: { text: 'ä\n' } },
      undefined,
    ])
    deepEqual(shown[1], [secret.key, 4, undefined, Buffer.from(secret.value)])
    deepEqual((await read(await write([]))).entries, [])
  })

  it('reads format 3 as it was first written', async () => {
    const file = readFileSync(join(import.meta.dirname, 'format-3.backup'))
    equal(file.toString('latin1').startsWith('shoal-backup 3\n'), true)
    const { entries } = await read(file, passphrase)
    deepEqual(shownOf(entries), [[object('a').key, 3, { metadata: { name: 'a' } }, undefined]])
  })

  it('a sealed file shows nothing but its head without the passphrase', async () => {
    const file = await write([object('hidden')], { passphrase, keys })
    equal(file.includes('hidden'), false)
    equal((await readBackupHead(Readable.from([file]))).cluster, 'c-1')
    await rejects(read(file), backupSealed.is)
    await rejects(read(file, 'some other words'), wrongPassphrase.is)
    const opened = await read(file, passphrase)
    deepEqual([opened.keys, opened.entries.length], [keys, 1])
    await rejects(write([], { passphrase: 'too short' }), badPassphrase.is)
  })

  it('a file that was cut off is refused, wherever it was cut', async () => {
    const file = await write([object('a'), object('b', frameBytes / 2), secret])
    for (let length = 1; length < file.length; length += length < 300 ? 1 : 37) {
      await rejects(
        read(file.subarray(0, length)),
        (error) => backupDamaged.is(error) || notABackup.is(error),
        `${length} of ${file.length} bytes`,
      )
    }
    const sealed = await write([object('a', frameBytes), object('b')], { passphrase })
    // Between two frames, where nothing but the seal can tell.
    const start = sealed.indexOf('\n', sealed.indexOf('\n') + 1) + 1
    const first = start + markBytes + sealed.readUInt32LE(start + 8)
    await rejects(
      read(sealed.subarray(0, first), passphrase),
      (error) => backupDamaged.is(error) && /its end is missing/.test(error.message),
    )
  })

  it('a byte that was changed is found, or changes nothing', async () => {
    const entries = [object('a'), secret, object('b')]
    const file = await write(entries)
    const allOf = ({ entries: of, ...others }: Backup) => ({ ...others, entries: shownOf(of) })
    const whole = allOf(await read(file))
    const start = file.indexOf('\n', file.indexOf('\n') + 1) + 1
    await fc.assert(
      fc.property(
        fc.integer({ min: start, max: file.length - 1 }),
        fc.integer({ min: 1, max: 255 }),
        async (at, by) => {
          const changed = Buffer.from(file)
          changed[at] = (changed[at] ?? 0) ^ by
          const found = await read(changed).then(allOf, (error: unknown) => error)
          if (!backupDamaged.is(found)) deepEqual(found, whole)
        },
      ),
      { seed: 19, numRuns: 300 },
    )
  })

  it('reads only what is asked for, and refuses more than memory has room for', async () => {
    const file = await write([object('a'), secret, object('b', 1_000)])
    const some = (keeps: (key: string) => boolean) =>
      readBackup(Readable.from([file]), undefined, { keeps, mostBytes: 1_000 })
    deepEqual((await some((key) => !key.endsWith('/b'))).entries.length, 2)
    await rejects(
      some(() => true),
      backupTooLarge.is,
    )
  })

  it('says what is none, or of a later version', async () => {
    await rejects(read(Buffer.from('apiVersion: v1\n')), notABackup.is)
    await rejects(read(Buffer.alloc(0)), (error) => notABackup.is(error) && /empty/.test(error.message))
    await rejects(read(Buffer.from('shoal-backup 4\nsomething else')), backupTooNew.is)
  })

  it('other programs can read it: behind two lines there is Zstandard, with lines of JSON', async () => {
    const file = await write([object('a')])
    const start = file.indexOf('\n', file.indexOf('\n') + 1) + 1
    const lines = zstdDecompressSync(file.subarray(start + markBytes))
      .toString()
      .trim()
      .split('\n')
    deepEqual(
      lines.map((line) => Object.keys(JSON.parse(line))),
      [['key', 'revision', 'object'], ['end']],
    )
  })

  it('opens format-2.backup, which has volumes', async () => {
    const { head, entries, volumes } = await readBackup(
      createReadStream(join(import.meta.dirname, 'format-2.backup')),
      passphrase,
    )
    const copy = { repository: '0123456789abcdef-1-0', id: 'a1b2c3d4e5f6', round: 3, at: about.made, bytes: 7 }
    deepEqual([head.volumes, entries.length], [{ saved: 1, lacking: 1 }, 1])
    deepEqual(volumes, [
      { claim: 'shop/orders', copy, lack: undefined },
      { claim: 'shop/logs', lack: 'its peer beta is gone' },
    ])
  })

  for (const [name, words] of [
    ['format-1.backup', undefined],
    ['format-1-sealed.backup', passphrase],
  ] as const) {
    it(`opens ${name}, which an earlier version wrote`, async () => {
      const { head, entries, keys: found } = await readBackup(createReadStream(join(import.meta.dirname, name)), words)
      deepEqual(
        [head.cluster, head.revision, entries.map(({ key }) => key)],
        ['c-1', 7, [object('a').key, ...(words === undefined ? [secret.key] : [])]],
      )
      deepEqual(found, words === undefined ? undefined : keys)
      equal(readFileSync(join(import.meta.dirname, name), 'latin1').startsWith('shoal-backup 1\n'), true)
    })
  }
})
