// What is in volumes, saved and brought back by the command; the daemon here keeps it in memory.
import { deepEqual, equal, match } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { TestCommand } from '../../../support/cli/command.ts'

describe('cli / verbs / volume backup', () => {
  let command: TestCommand
  let folder: string
  let content: string
  let breaks: boolean
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-volume-backup-'))
    mkdirSync(join(folder, 'nas'))
    command = new TestCommand()
    content = 'what was written'
    breaks = false
    await command.serve({
      'GET /volumes/content': ({ query }) =>
        Promise.resolve(
          Readable.from(
            (function* () {
              yield `${query.get('claim')}: ${content}`
              if (breaks) throw new TypeError('the disk fails')
            })(),
            { objectMode: false },
          ),
        ),
      'POST /volumes/content': async ({ stream }) => {
        content = (await stream.toArray()).map(String).join('')
      },
    })
  })
  afterEach(() => {
    rmSync(folder, { recursive: true })
    return command.end()
  })

  it('saves it under a name of its own, and brings back the newest', async () => {
    const saved = await command.ask('volume', 'backup', 'default/data', join(folder, 'nas'))
    const [name = ''] = readdirSync(join(folder, 'nas'))
    match(name, /^volume-default\.data-.*Z\.tar\.gz$/)
    deepEqual(
      [saved.out, readFileSync(join(folder, 'nas', name), 'utf8')],
      [[`default/data is in ${join(folder, 'nas', name)}`], 'default/data: what was written'],
    )
    writeFileSync(join(folder, 'nas/volume-default.data-2026-01-01T00-00-00Z.tar.gz'), 'older')
    writeFileSync(join(folder, 'nas/volume-default.data-1-2029-01-01T00-00-00Z.tar.gz'), 'of another claim')
    const restored = await command.ask('volume', 'restore', 'default/data', join(folder, 'nas'), '--yes')
    deepEqual([restored.status, content], [0, 'default/data: what was written'])
    match(restored.err.join('\n'), /does not repeat a completed migration.*shoal run/)
  })
  it('leaves nothing half-written, and asks before it replaces anything', async () => {
    breaks = true
    equal((await command.ask('volume', 'backup', 'default/data', join(folder, 'nas'))).status, 1)
    deepEqual(readdirSync(join(folder, 'nas')), [])
    match(
      (await command.ask('volume', 'restore', 'default/data', join(folder, 'nas'), '--yes')).err.join('\n'),
      /there is no archive of the volume of default\/data/,
    )
    writeFileSync(join(folder, 'file'), 'other')
    match(
      (await command.ask('volume', 'restore', 'default/data', join(folder, 'file'))).err.join('\n'),
      /a terminal for confirmation, or --yes/,
    )
    equal(content, 'what was written')
  })
})
