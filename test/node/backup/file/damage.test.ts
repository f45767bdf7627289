// Each kind of damage of a backup's file is refused by name. The files are put together here, part by part; the sealed
// ones with a key that is cheap to derive.
import { Readable } from 'node:stream'
import { zstdCompressSync } from 'node:zlib'
import { deepEqual, doesNotThrow, equal, rejects, throws } from 'node:assert/strict'
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { mock } from 'node:test'
import { readBackup, readBackupHead, type Reading } from '../../../../node/backup/file/reader.ts'
import { keyOf, newSeal, sealFrame } from '../../../../node/backup/file/sealing.ts'
import { formatVersion } from '../../../../node/backup/file/types.ts'
import { skippableMagic } from '../../../../node/backup/file/writer.ts'
import { frameMostBytes, passphraseLeast } from '../../../../node/backup/limits.ts'
import { makeSnapshot, testKey } from '../../../support/copies/fixtures.ts'
import { imageLacksOf } from '../../../../node/backup/file/images.ts'

const about = { cluster: 'c', revision: 1, objects: 1, made: 'now', newest: 'now' }
const entry = { key: '/a', revision: 1, object: { data: 'x' } }
const end = { end: { objects: 1 } }
const copy = { ...makeSnapshot(1), repository: `${testKey}-1` }

const headOf = (fields = {}, version = '1'): Buffer =>
  Buffer.from(`shoal-backup ${version}\n${JSON.stringify({ ...about, ...fields })}\n`)
const packed = (...lines: unknown[]): Buffer =>
  zstdCompressSync(lines.map((line) => `${JSON.stringify(line)}\n`).join(''))
const marked = (frame: Buffer, mark = [skippableMagic, 4, frame.length]): Buffer =>
  Buffer.concat([new Uint8Array(Uint32Array.from(mark).buffer), frame])
const fileOf = (...lines: unknown[]): Buffer[] => [headOf(), marked(packed(...lines))]
const read = (parts: readonly Buffer[], passphrase?: string, reading?: Reading) =>
  readBackup(Readable.from(parts), passphrase, reading)

describe('backup / file / damage', () => {
  const frame = packed(entry, end)

  it('reads a whole file', async () => {
    const keys = {
      authority: { certificate: 'a', privateKey: 'b' },
      token: { keyId: 'c', publicKey: 'd', privateKey: 'e' },
      data: ['f'],
    }
    const volumes = [
      { claim: 'a/b', lack: 'gone' },
      { claim: 'a/c', copy, lack: 'late' },
      { claim: 'a/n:/srv', copy, lack: 'late', exclude: ['/x'] },
    ]
    const omitted = ['a/n:/films']
    const counts = { volumes: { saved: 0, lacking: 2 } }
    const lines = [
      { keys },
      ...volumes.map((volume) => ({ volume })),
      entry,
      { key: '/b', revision: 1, encrypted: 'AA==' },
      { end: { objects: 2, omitted } },
    ]
    const { entries, ...rest } = await read([headOf(counts, '2'), marked(packed(...lines))])
    deepEqual(rest, { head: { ...about, ...counts }, keys, volumes, omitted })
    deepEqual(
      entries.map(({ object, encrypted }) => [object, encrypted]),
      [
        [entry.object, undefined],
        [undefined, Buffer.of(0)],
      ],
    )
  })

  it('reads the newest format', async () => {
    deepEqual((await read([headOf({}, String(formatVersion)), marked(frame)])).head, about)
  })

  it('adds no fields to a file without host folders', async () => {
    deepEqual(Object.keys(await read(fileOf(entry, end))), ['head', 'entries', 'keys', 'volumes'])
  })

  it('keeps what is wanted, up to a size', async () => {
    const mostBytes = JSON.stringify(entry).length
    deepEqual((await read(fileOf(entry, end), undefined, { mostBytes })).head, about)
    await rejects(read(fileOf(entry, end), undefined, { mostBytes: mostBytes - 1 }), { code: 'SHOAL_BACKUP_TOO_LARGE' })
    deepEqual((await read(fileOf(entry, end), undefined, { keeps: () => false })).entries, [])
  })

  for (const [what, parts, expected] of [
    ['another kind of file', [Buffer.from('text')], { code: 'SHOAL_NOT_A_BACKUP' }],
    ['a later format', [headOf({}, String(formatVersion + 1))], { code: 'SHOAL_BACKUP_TOO_NEW' }],
    ...['0', '99.5'].map(
      (version) => [`the version ${version}`, [headOf({}, version)], /header is incomplete/] as const,
    ),
    ['half a head', [headOf().subarray(0, -1)], /header is incomplete/],
    ...Object.keys(about).map(
      (field) =>
        [`a head without ${field}`, [headOf({ [field]: undefined }), marked(frame)], /its header is invalid/] as const,
    ),
    ['half a mark', [headOf(), marked(frame).subarray(0, 5)], /end is missing/],
    ['half a frame', [headOf(), marked(frame).subarray(0, -1)], /end is missing/],
    ['a wrong mark', [headOf(), marked(frame, [0, 4, frame.length])], /out of order/],
    ['a mark of another size', [headOf(), marked(frame, [skippableMagic, 5, frame.length])], /out of order/],
    ['a frame beyond the limit', [headOf(), marked(frame, [skippableMagic, 4, frameMostBytes + 1])], /out of order/],
    ['a missing last line', fileOf(entry), /end is missing/],
    ['a missing entry', fileOf(end), /end is missing/],
    ['an entry behind the end', fileOf(entry, end, entry), /extra data after/],
    ['a line that is no object', fileOf(7, end), /not a JSON object/],
    ['an entry without a key', fileOf({ ...entry, key: 7 }, end), /has no key/],
    ['an entry without a revision', fileOf({ ...entry, revision: '' }, end), /has no key/],
    ['an empty entry', fileOf({ ...entry, object: 7 }, end), /is empty/],
    ['a volume without a copy or a reason', fileOf({ volume: { claim: 'a/b' } }), /lists no volume copy/],
    [
      'a snapshot id that is an option',
      fileOf({ volume: { copy: { ...copy, id: '--help' } } }),
      /lists no volume copy/,
    ],
    [
      'a repository that is a path',
      fileOf({ volume: { copy: { ...copy, repository: '../x' } } }),
      /lists no volume copy/,
    ],
    ['incomplete keys', fileOf({ keys: {} }), /its keys have no/],
  ] as const) {
    it(`refuses ${what}`, () => rejects(read(parts), expected))
  }

  it('opens a sealed file only whole, in its order, and with its passphrase', async () => {
    const seal = { salt: 'AA==', cost: 2 }
    const head = headOf({ seal })
    const key = await keyOf(seal, 'right')
    const sealed = (number: number, isLast: boolean, line: unknown): Buffer =>
      marked(sealFrame(key, head, number, isLast, packed(line)))
    const [first, last] = [sealed(0, false, entry), sealed(1, true, end)]
    equal((await read([head, first, last], 'right')).entries.length, 1)
    await rejects(read([head, first, last]), { code: 'SHOAL_BACKUP_SEALED' })
    await rejects(read([head, first, last], 'wrong'), { code: 'SHOAL_WRONG_PASSPHRASE' })
    await rejects(read([head, first, sealed(1, false, end)], 'right'), /end is missing/)
    for (const other of [first, marked(Buffer.of(1))])
      await rejects(read([head, first, other, last], 'right'), /a part of it was changed/)
  })

  it('refuses a short passphrase, and a cost that is out of range', () => {
    doesNotThrow(() => newSeal('x'.repeat(passphraseLeast)))
    throws(() => newSeal('x'.repeat(passphraseLeast - 1)), { code: 'SHOAL_BAD_PASSPHRASE' })
    for (const cost of [1, 2.5, 64]) throws(() => keyOf({ salt: '', cost }, ''), /encryption header is invalid/)
  })

  it('reads the list of images, and refuses one under the name of another', async () => {
    const digest = `sha256:${'a'.repeat(64)}`
    const imageOf = (name: string, root = digest) => ({
      name,
      isNeeded: true,
      content: { documents: [{ digest: root }] },
    })
    const counts = { saved: 2, lacking: 1 }
    const withImages = (list: readonly object[], version = 1) =>
      read([headOf({ images: counts }), marked(packed({ end: { objects: 0, images: { version, list } } }))])
    const uploaded = `shoal.internal/shop/web@${digest}`
    const { head, images } = await withImages([
      imageOf(uploaded),
      imageOf('loaded:1'),
      { name: 'old', lack: 'gone' },
      { name: 'web', isNeeded: true, lack: 'gone' },
    ])
    deepEqual([head.images, imageLacksOf(images)], [counts, ['the image web (gone)']])
    await rejects(withImages([imageOf(uploaded, `sha256:${'b'.repeat(64)}`)]), /different image under the name/)
    await rejects(withImages([imageOf('loaded:1', '../x')]), /has no digest/)
    await rejects(withImages([], 99), { code: 'SHOAL_BACKUP_TOO_NEW' })
  })

  it('derives one key at a time, since each takes much memory', async () => {
    let running = 0
    const concurrency: number[] = []
    mock.method(crypto, 'scrypt', (...args: [string, Buffer, number, object, (error: null, key: Buffer) => void]) => {
      concurrency.push(++running)
      setImmediate(() => {
        running--
        args[4](null, Buffer.alloc(32))
      })
    })
    syncBuiltinESMExports()
    try {
      await Promise.all(['one', 'two'].map((words) => keyOf({ salt: '', cost: 2 }, words)))
      deepEqual(concurrency, [1, 1])
    } finally {
      mock.reset()
      syncBuiltinESMExports()
    }
  })

  it('fails if the key cannot be derived, since a file without a key is not sealed', async () => {
    mock.method(crypto, 'scrypt', (...args: [string, Buffer, number, object, (error: Error) => void]) =>
      args[4](new Error('out of memory')),
    )
    syncBuiltinESMExports()
    try {
      await rejects(keyOf({ salt: '', cost: 2 }, 'words'), /out of memory/)
    } finally {
      mock.reset()
      syncBuiltinESMExports()
    }
  })

  it('reads the fields of a head that earlier releases do not write', async () => {
    const later = { leftOut: 2, history: ['a'], rollbacks: ['b'] }
    deepEqual(await readBackupHead(Readable.from([headOf(later)])), { ...about, ...later })
    deepEqual(await readBackupHead(Readable.from([headOf()])), about)
  })
})
