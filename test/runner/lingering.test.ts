// A run of mocha ends by itself, also if a hook has left something behind.
import { equal, match } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const root = join(import.meta.dirname, '../..')

describe('runner / lingering', () => {
  let folder: string
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-lingering-'))
  })
  after(() => rmSync(folder, { recursive: true }))

  function mocha(source: string, lingerMs: number) {
    const file = join(folder, 'case.cjs')
    writeFileSync(file, source)
    const env = { ...process.env, SHOAL_TEST_LINGER_MS: String(lingerMs) }
    return spawnSync(process.execPath, ['node_modules/mocha/bin/mocha.js', file], {
      cwd: root,
      env,
      encoding: 'utf8',
      timeout: 50_000,
    })
  }

  it('a test that passes and leaves a server behind fails the run, which names it', () => {
    const { status, stdout, stderr } = mocha(
      "it('leaks', (done) => { require('node:net').createServer().listen(0, '127.0.0.1', done) })",
      100,
    )
    match(stdout, /1 passing/)
    match(stderr, /still keep the process alive: .*TCPServerWrap/)
    equal(status, 1)
  })

  it('a run that leaves nothing does not wait', () => {
    equal(mocha("it('passes', () => {})", 3_600_000).status, 0)
  })
})
