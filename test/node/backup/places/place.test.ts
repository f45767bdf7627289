// Folders and buckets keep one contract: a file is there whole, or as it was before.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { badPlace, noBucketAccess, placeFailed } from '../../../../node/backup/errors.ts'
import { bucketAccess } from '../../../../node/backup/places/access.ts'
import { BucketPlace, inParts } from '../../../../node/backup/places/bucket.ts'
import { connectFolder } from '../../../../node/backup/places/client/client-place.ts'
import { FolderServer } from '../../../../node/backup/places/client/folder-server.ts'
import { FolderPlace } from '../../../../node/backup/places/folder.ts'
import { openPlace } from '../../../../node/backup/places/place.ts'
import type { Place } from '../../../../node/backup/places/types.ts'
import { BucketServer } from '../../../support/buckets/bucket-server.ts'

async function* chunks(...texts: readonly (string | Error)[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) {
    if (text instanceof Error) throw text
    yield Buffer.from(text)
  }
}

describe('backup / places', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-place-'))
  const shelf = join(folder, 'shelf')
  const server = new BucketServer()
  before(() => {
    mkdirSync(shelf)
    const served = new FolderPlace(mkdtempSync(join(folder, 'served-')))
    const command = new FolderServer(served, { isWritable: true, isShared: () => true }, () => 0)
    void command.serve(connectFolder('client://laptop/served', command.replies))
    return server.start()
  })
  after(async () => {
    await server.stop()
    rmSync(folder, { recursive: true })
  })

  const kinds: readonly (readonly [string, () => Promise<Place>])[] = [
    ['a folder', () => openPlace(shelf, {})],
    ['a bucket', () => openPlace('s3://backups/at/home', server.environment)],
    ["a command's folder", () => openPlace('client://laptop/served', {})],
  ]
  for (const [kind, open] of kinds) {
    describe(kind, () => {
      it('keeps what was saved, by name', async () => {
        const place = await open()
        equal(await place.save('b-2', chunks('se', 'cond')), 6)
        await place.save('b-1', chunks('first'))
        await place.save('c-1', chunks('other'))
        equal((await buffer(await place.open('b-2'))).toString(), 'second')
        deepEqual(
          (await place.list('b-')).map(({ name, sizeBytes }) => [name, sizeBytes]),
          [
            ['b-1', 5],
            ['b-2', 6],
          ],
        )
        equal((await place.list('')).length, 3)
      })

      it('leaves what was there if the bytes break off', async () => {
        const place = await open()
        await place.save('kept', chunks('good'))
        const broken = new RangeError('gone')
        await rejects(
          place.save('kept', chunks('bad', broken)),
          (error: Error) => error === broken || error.cause === broken,
        )
        equal((await buffer(await place.open('kept'))).toString(), 'good')
        deepEqual((await place.list('kept')).length, 1)
        await place.remove('kept')
      })

      it('has folders below, and gives parts of files', async () => {
        const place = await open()
        deepEqual([await place.listBelow('in'), await place.folders('in'), await place.list('in/a/')], [[], [], []])
        for (const name of ['in/a/1', 'in/a/deep/2', 'in/b/3']) await place.save(name, chunks('abcdef'))
        deepEqual(
          (await place.listBelow('in/a')).map(({ name }) => name),
          ['in/a/1', 'in/a/deep/2'],
        )
        deepEqual(
          [await place.folders('in'), (await place.list('in/a/')).map(({ name }) => name)],
          [['a', 'b'], ['in/a/1']],
        )
        equal((await buffer(await place.open('in/b/3', { start: 2, end: 3 }))).toString(), 'cd')
        await place.removeBelow('in/a')
        await place.remove('in/a/1')
        deepEqual(await place.folders('in'), ['b'])
      })

      it('says what is not there', async () => {
        await rejects(
          open().then((place) => place.open('nothing')),
          (error) => placeFailed.is(error) && /no such/.test(error.message),
        )
      })
    })
  }

  it('a folder gets files that only their owner reads, and nothing half-written', async () => {
    const place = await openPlace(folder, {})
    await place.save('mine', chunks('x'))
    equal(statSync(join(folder, 'mine')).mode & 0o777, 0o600)
    deepEqual(
      readdirSync(folder).filter((name) => name.includes('unfinished')),
      [],
    )
  })

  it('a folder is rid of what a killed process left behind a day ago', async () => {
    const [old, young] = ['x.backup.12.unfinished', 'y.backup.12.unfinished'].map((name) => join(folder, name))
    for (const path of [old, young]) writeFileSync(path ?? '', 'x')
    utimesSync(old ?? '', 0, 0)
    await (await openPlace(folder, {})).save('z.backup', chunks('z'))
    deepEqual([existsSync(old ?? ''), existsSync(young ?? '')], [false, true])
    rmSync(young ?? '')
  })

  it('a full disk is called that', async () => {
    const place = await openPlace(folder, {})
    const full = Object.assign(new RangeError('ENOSPC: no space left on device, write'), { code: 'ENOSPC' })
    await rejects(
      place.save('x', chunks('x', full)),
      (error) => placeFailed.is(error) && /the disk is full/.test(error.message),
    )
  })

  it('a folder that is not there is not made: a share may not be mounted', async () => {
    const place = await openPlace(join(folder, 'missing'), {})
    await rejects(
      place.save('x', chunks('x')),
      (error) => placeFailed.is(error) && /there is no such file or folder/.test(error.message),
    )
    await rejects(place.save('volumes/x', chunks('x')), placeFailed.is)
    await rejects(place.listBelow('volumes'), placeFailed.is)
  })

  it('a folder that does not keep what was written leaves the file that was there', async () => {
    const place = await openPlace(folder, {})
    await place.save('kept', chunks('good'))
    async function* damaged(): AsyncGenerator<Uint8Array> {
      yield Buffer.from('better')
      writeFileSync(join(folder, readdirSync(folder).find((name) => name.endsWith('.unfinished')) ?? ''), 'bitter')
    }
    await rejects(
      place.save('kept', damaged()),
      (error) => placeFailed.is(error) && /other bytes are read back/.test(error.message),
    )
    equal((await buffer(await place.open('kept'))).toString(), 'good')
  })

  it('a bucket takes long files in parts, and forgets those of an upload that failed', async () => {
    const place = new BucketPlace('s3://backups', await bucketAccess('s3://backups', server.environment), 4)
    equal(await place.save('long', chunks('one', 'two', 'three')), 11)
    equal(server.objects.get('long')?.toString(), 'onetwothree')
    await rejects(place.save('long', chunks('one', 'two', 'three', new RangeError('gone'))))
    equal(server.objects.get('long')?.toString(), 'onetwothree')
    equal(server.uploads.size, 0)
  })

  it('a bucket that is busy for a moment is asked again; one that refuses is not', async () => {
    const place = await openPlace('s3://backups', server.environment)
    server.busy = 1
    equal(await place.save('later', chunks('x')), 1)
    const stranger = await openPlace('s3://backups', { ...server.environment, AWS_SECRET_ACCESS_KEY: 'wrong' })
    await rejects(
      stranger.save('x', chunks('x')),
      (error) => placeFailed.is(error) && /access denied/.test(error.message),
    )
    await rejects(
      (await openPlace('s3://others', server.environment)).list(''),
      (error) => placeFailed.is(error) && /no such bucket/.test(error.message),
    )
  })

  it('a busy bucket is not asked again before its Retry-After', async () => {
    const place = await openPlace('s3://backups', server.environment)
    server.busy = 1
    server.retryAfterSeconds = 2
    const startMs = performance.now()
    await place.list('').finally(() => {
      server.retryAfterSeconds = 0
    })
    equal(performance.now() - startMs > 1_900, true)
  })

  it('reads keys from a file of profiles, too', async () => {
    const file = join(folder, 'credentials')
    writeFileSync(
      file,
      '[other]\naws_access_key_id = NO\n[home]\naws_access_key_id = TESTKEY\naws_secret_access_key=test-secret\n',
    )
    const address = `s3://backups?endpoint=${server.endpoint}&region=eu-1`
    const place = await openPlace(address, { AWS_SHARED_CREDENTIALS_FILE: file, AWS_PROFILE: 'home' })
    equal(await place.save('by-profile', chunks('x')), 1)
    await rejects(
      openPlace(address, { AWS_SHARED_CREDENTIALS_FILE: file }),
      (error) => noBucketAccess.is(error) && /no credentials for the profile default/.test(error.message),
    )
    await rejects(openPlace(address, { HOME: join(folder, 'nobody') }), noBucketAccess.is)
  })

  it('refuses what is no place', async () => {
    for (const address of ['backups', './backups', 's3://', 's3://a?key=1', 's3://a?endpoint=ftp://b'])
      await rejects(openPlace(address, server.environment), badPlace.is, address)
    match(badPlace.make({ address: 'x', expected: 'y' }).remedy, /s3:/)
  })

  it('cuts bytes into equal parts', async () => {
    const parts: string[] = []
    for await (const part of inParts(chunks('ab', 'cdefg', 'h'), 3)) parts.push(Buffer.from(part).toString())
    deepEqual(parts, ['abc', 'def', 'gh'])
    equal((await inParts(chunks(), 3).next()).done, true)
  })
})
