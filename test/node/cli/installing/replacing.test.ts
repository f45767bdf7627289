// One copy takes the place of another while a process writes there, as a daemon does that starts again and again.
import { deepEqual, equal, rejects } from 'node:assert/strict'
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
  async function bring(version: number): Promise<void> {
    mkdirSync(at('new'))
    writeFileSync(join(at('new'), 'version'), String(version))
    await replaceCopy(at('shoal'), at('new'), at('old'))
  }

  it('takes a place that is free', async () => {
    await bring(0)
    deepEqual(readdirSync(folder), ['shoal'])
  })

  it('has a copy in the place even if it gets no further than the first step', async () => {
    await bring(0)
    mkdirSync(at('new'))
    writeFileSync(join(at('new'), 'version'), '1')
    await rejects(replaceCopy(at('shoal'), at('new'), at('missing/old')), { code: 'ENOENT' })
    deepEqual([versionAt('shoal'), versionAt('new')], ['1', '0'])
  })

  it('leaves the new copy in the place and the old one beside it, whatever a daemon writes meanwhile', async () => {
    await bring(0)
    const daemon = spawn(process.execPath, ['-e', writer, at('shoal/.cache/compile')], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    try {
      await once(daemon.stdout, 'data')
      for (let version = 1; version <= 200; version++) {
        await bring(version)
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
