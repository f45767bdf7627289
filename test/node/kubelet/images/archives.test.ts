// Archives in and out by a program that stands in for ctr, on a runtime that hears of images late.
import { deepEqual, equal, rejects, throws } from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { imageLoadFailed, kubeletRefused } from '../../../../node/kubelet/errors.ts'
import { Archives } from '../../../../node/kubelet/images/archives.ts'
import { eventually } from '../../../support/eventually.ts'
import { FakeRuntime } from '../../../support/kubelet/fake-runtime.ts'
import { dockerManifest, writeImageArchive } from '../../../support/images/image-archive.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('kubelet / images / archives', () => {
  let folder: string
  let clock: ManualClock
  let runtime: FakeRuntime
  let freeOnDisk: number
  /** A ctr that notes its arguments and what it was given to import. */
  const make = (help: string, importStatus = 0): Archives => {
    writeFileSync(
      join(folder, 'ctr'),
      `#!/bin/sh
shift 4
[ "$3" = --help ] && { echo '${help}'; exit; }
echo "$@" >> ${folder}/calls
case $2 in
import) for last; do :; done; cp "$last" ${folder}/imported; [ ${importStatus} = 0 ] || echo 'no manifest' >&2; exit ${importStatus};;
export) [ "$3" != --local ] || shift; echo "archive of $4" > "$3";;
list) printf 'REF TYPE DIGEST\\ndocker.io/library/app:1 application/x sha256:11\\nweb:2 application/x sha256:12\\n';;
esac
`,
      { mode: 0o755 },
    )
    return new Archives(
      { runtime, clock, freeBytes: () => Promise.resolve(freeOnDisk) },
      { ctrPath: join(folder, 'ctr'), endpoint: '/c.sock', archivesDirectory: join(folder, 'archives') },
    )
  }
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-archives-'))
    clock = new ManualClock()
    runtime = new FakeRuntime(clock)
    freeOnDisk = 1_000_000_000
  })
  afterEach(() => rmSync(folder, { recursive: true, force: true }))
  const left = (): readonly string[] => readdirSync(join(folder, 'archives'))

  it('resolves when the runtime knows the images', async () => {
    let isDone = false
    const archive = readFileSync(writeImageArchive(folder, dockerManifest('app:1')))
    const loading = make('')
      .loadStream(Readable.from([archive.subarray(0, 99), archive.subarray(99)]))
      .then(() => {
        isDone = true
      })
    await eventually('the import', () => existsSync(join(folder, 'imported')) && clock.pending > 0)
    clock.advance(100)
    await eventually('another look', () => clock.pending > 0)
    equal(isDone, false)
    runtime.addImage('docker.io/library/app:1')
    clock.advance(100)
    await loading
    deepEqual([readFileSync(join(folder, 'imported')).equals(archive), left()], [true, []])
  })
  it('completes the names that the program keeps as they are in the archive', async () => {
    const loading = make('').load(writeImageArchive(folder, dockerManifest('app:1', 'web:2')))
    await eventually('the import', () => clock.pending > 0)
    for (const name of ['docker.io/library/app:1', 'docker.io/library/web:2']) runtime.addImage(name)
    clock.advance(100)
    await loading
    deepEqual(readFileSync(join(folder, 'calls'), 'utf8').match(/tag.*/g), [
      'tag --force web:2 docker.io/library/web:2',
    ])
  })
  it('does not wait for ever for images that were there before', async () => {
    runtime.addImage('docker.io/library/app:1')
    const beganMs = clock.bootMs()
    const loading = make('').load(writeImageArchive(folder, dockerManifest('docker.io/library/app:1')))
    await eventually('the import', () => clock.pending > 0)
    clock.advance(1_000)
    await loading
    equal(clock.bootMs() - beganMs, 1_000)
  })
  it("imports so that Kubernetes' side of the runtime hears of it, where ctr has the choice", async () => {
    const archive = writeImageArchive(folder, dockerManifest('app:1'))
    for (const help of ['--local  run import locally', '--all-platforms'])
      await rejects(make(help, 1).load(archive), imageLoadFailed.is)
    equal(readFileSync(join(folder, 'calls'), 'utf8'), `images import --local ${archive}\nimages import ${archive}\n`)
  })
  it('exports without the transfer service, which can truncate the archive, where ctr has the choice', async () => {
    for (const help of ['--local  run import locally', '--all-platforms'])
      equal(await text(await make(help).export('app:1')), 'archive of app:1\n')
    const calls = readFileSync(join(folder, 'calls'), 'utf8')
    deepEqual(calls.match(/export[^/]*/g), ['export --local ', 'export '])
    await eventually('no archive', () => left().length === 0)
  })
  it('what was loaded is found by its digest too', async () => {
    const archives = make('')
    runtime.addImage('docker.io/library/app:1')
    for (const name of ['docker.io/library/app@sha256:11', 'docker.io/library/app:1@sha256:11'])
      equal((await archives.status(name))?.id, 'sha256:docker.io/library/app:1')
    for (const name of [
      'docker.io/library/app@sha256:12',
      'docker.io/library/other@sha256:11',
      'docker.io/library/app:2',
    ])
      equal(await archives.status(name), undefined)
    equal(await text(await archives.export('docker.io/library/app@sha256:11')), 'archive of docker.io/library/app:1\n')
  })
  it('takes no archive that the disk has no room for, and says so over the same connection', async () => {
    freeOnDisk = 3_000_000
    const archives = make('')
    const server = createServer((request, response) => {
      archives.loadStream(request).catch((error: unknown) => {
        const refusal = kubeletRefused.is(error) ? error.details : { httpStatus: 500, reason: String(error) }
        response.writeHead(refusal.httpStatus).end(refusal.reason)
      })
    }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const answer = await fetch(`http://127.0.0.1:${Object(server.address()).port}`, {
      method: 'POST',
      body: Buffer.alloc(1_200_000),
    })
    deepEqual([answer.status, await answer.text()], [413, 'the archive exceeds the 1 MB available on the disk'])
    server.close()
    deepEqual(left(), [])
  })
  it('takes four at a time, and makes four', async () => {
    const archives = make('', 1)
    const streams = Array.from({ length: 4 }, () => new PassThrough())
    const loads = streams.map((stream) => archives.loadStream(stream))
    const settled = Promise.allSettled(loads)
    await rejects(
      archives.loadStream(Readable.from([])),
      (error) => kubeletRefused.is(error) && error.details.httpStatus === 429,
    )
    for (const stream of streams) stream.end()
    await settled
    await rejects(archives.loadStream(Readable.from([])), (error) => !kubeletRefused.is(error))
    const made = await Promise.all(Array.from({ length: 4 }, () => archives.export('app:1')))
    throws(() => archives.checkExport(), kubeletRefused.is)
    await Promise.all(made.map(text))
    await eventually('the end of one', () => left().length === 0)
    archives.checkExport()
  })
  it('exports, and leaves nothing behind', async () => {
    const archives = make('')
    equal(await text(await archives.export('app:1')), 'archive of app:1\n')
    await eventually('the folder is empty', () => left().length === 0)
    mkdirSync(join(folder, 'archives/of-a-killed-daemon'))
    await archives.clear()
    equal(existsSync(join(folder, 'archives')), false)
  })
})
