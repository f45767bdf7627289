// An image for all peers: sent whole, with an answer for each peer.
import { deepEqual, equal, match } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { runCli } from '../../../../node/cli/program.ts'
import { TestCommand } from '../../../support/cli/command.ts'

describe('cli / verbs / image', () => {
  let command: TestCommand
  beforeEach(() => { command = new TestCommand() })
  afterEach(() => command.end())

  it('sends the archive and tells which peers took it; a failure of one is a failure', async () => {
    const archive = join(command.directory, 'nginx.tar')
    writeFileSync(archive, 'ARCHIVE')
    let got = ''
    let failed: readonly object[] = []
    await command.serve({
      'POST /images': async ({ stream }) => {
        got = await text(stream)
        return { loaded: [{ peer: 'alpha', images: ['nginx:latest'] }], failed }
      },
    })
    deepEqual(await command.ask('image', 'load', archive), { status: 0, out: ['alpha: nginx:latest'], err: [] })
    equal(got, 'ARCHIVE')
    failed = [{ peer: 'beta', error: 'no space' }]
    deepEqual(await command.ask('image', 'load', archive), { status: 1, out: ['alpha: nginx:latest'], err: ['beta: not loaded: no space'] })
  })

  it('says how far it is where a person watches', async () => {
    const archive = join(command.directory, 'nginx.tar')
    writeFileSync(archive, Buffer.alloc(2_500_000))
    let bytes = 0
    await command.serve({
      'POST /images': async ({ stream }) => {
        for await (const chunk of stream) bytes += chunk.length
        return { loaded: [{ peer: 'alpha', images: ['nginx:latest'] }], failed: [] }
      },
    })
    const err: string[] = []
    equal(await runCli(['image', 'load', archive, '--data-dir', command.directory], { ...command.context, err: (line) => void err.push(line), isWatched: true }), 0)
    equal(bytes, 2_500_000)
    match(err.at(-1) ?? '', /^ +\d+\.\d s {2}3 MB sent; all nodes load the image$/)
  })

  it('says in a sentence that an archive is cut off, whether a person watches or not', async () => {
    const archive = join(command.directory, 'half.tar.gz')
    writeFileSync(archive, gzipSync(randomBytes(100_000)).subarray(0, 50_000))
    await command.serve({ 'POST /images': async ({ stream }) => text(stream).then(() => ({ loaded: [], failed: [] })) })
    for (const ask of [command.ask('image', 'load', archive), command.watched('image', 'load', archive)]) {
      const { status, err } = await ask
      deepEqual([status, /half\.tar\.gz: expected a complete archive; this one is damaged or truncated: unexpected end of file/.test(err.join('\n'))], [2, true], err.join('\n'))
    }
  })

  it('refuses an archive that is not there before it asks anybody', async () => {
    const { status, err } = await command.ask('image', 'load', '/none.tar')
    equal(status, 2)
    match(err[0] ?? '', /\/none\.tar: expected an existing archive/)
  })
})
