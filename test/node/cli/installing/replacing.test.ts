// One copy takes the place of another while a process writes there, as a daemon does that starts again and again.
import { deepEqual, equal } from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { removeCopy, replaceCopy } from '../../../../node/cli/installing/replacing.ts'

const writer = `const fs = require('node:fs')
console.log('begun')
for (let i = 0; ; i++) {
  // Its folder goes away under it.
  try { fs.mkdirSync(process.argv[1], { recursive: true }); fs.writeFileSync(process.argv[1] + '/' + i % 10, '') } catch {}
}`

describe('cli / installing / replacing', () => {
  let folder: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-replacing-'))
  })
  afterEach(() => rmSync(folder, { recursive: true, force: true }))

  const at = (name: string): string => join(folder, name)
  const versionAt = (name: string): string => readFileSync(join(at(name), 'version'), 'utf8')
  function bring(version: number): void {
    mkdirSync(at('new'))
    writeFileSync(join(at('new'), 'version'), String(version))
    replaceCopy(at('shoal'), at('new'), at('old'))
  }

  it('takes a place that is free', () => {
    bring(0)
    deepEqual(readdirSync(folder), ['shoal'])
  })

  it('leaves the new copy in the place and the old one beside it, whatever a daemon writes meanwhile', async () => {
    bring(0)
    const daemon = spawn(process.execPath, ['-e', writer, at('shoal/.cache/compile')], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    try {
      await once(daemon.stdout, 'data')
      for (let version = 1; version <= 200; version++) {
        bring(version)
        equal(`${versionAt('shoal')} ${versionAt('old')}`, `${version} ${version - 1}`)
      }
      removeCopy(at('old'))
      deepEqual(readdirSync(folder), ['shoal'])
    } finally {
      daemon.kill('SIGKILL')
      await once(daemon, 'exit')
    }
  })
})
