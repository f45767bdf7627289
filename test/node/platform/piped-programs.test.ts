// Programs through which long streams pass, and what becomes of both sides when one of them fails.
import { equal, rejects } from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { feed, outputOf } from '../../../node/platform/piped-programs.ts'

const textOf = async (stream: Readable): Promise<string> => (await stream.toArray()).map(String).join('')

describe('platform / piped programs', () => {
  it('pass on what a program writes, and its failure', async () => {
    equal((await textOf(outputOf('sh', ['-c', 'head -c 300000 /dev/zero | tr "\\0" x']))).length, 300_000)
    await rejects(textOf(outputOf('sh', ['-c', 'echo begun; echo full >&2; exit 3'])), /sh: full/)
    await rejects(textOf(outputOf('/no/such/program', [])), /ENOENT/)
    equal(await textOf(outputOf('sh', ['-c', 'echo most; exit 1'], () => undefined)), 'most\n')
  })
  it('give a program its input, and say what it said of it', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-piped-'))
    await feed(
      'sh',
      ['-c', 'cat > "$0"', join(folder, 'file')],
      Readable.from([Buffer.from('one '), Buffer.from('two')]),
    )
    equal(readFileSync(join(folder, 'file'), 'utf8'), 'one two')
    rmSync(folder, { recursive: true })
    const endless = Readable.from(
      (function* () {
        for (;;) yield Buffer.alloc(65_536)
      })(),
    )
    await rejects(feed('sh', ['-c', 'echo wrong >&2; exit 2'], endless), /sh: wrong/)
    await rejects(
      feed(
        'cat',
        [],
        Readable.from(
          (async function* () {
            yield Buffer.from('part')
            throw new TypeError('cut off')
          })(),
        ),
      ),
      /cut off/,
    )
  })
})
