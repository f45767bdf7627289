// The launcher in a fresh clone, with a stand-in for npm: commands that start together install once, and a failure ends
// the command.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { eventually } from '../support/eventually.ts'

const lock = '{\n  "packages": {\n    "node_modules/one": {\n      "version": "1.0.0"\n    }\n  }\n}\n'
/** It ends when the test lets it, and fails if the test says so. */
const npm = `#!/usr/bin/env node
const fs = require('node:fs')
fs.appendFileSync('runs', process.argv[2])
const waiting = setInterval(() => {
  if (fs.existsSync('fail')) process.exit(3)
  if (!fs.existsSync('go')) return
  clearInterval(waiting)
  fs.mkdirSync('node_modules', { recursive: true })
  fs.copyFileSync('package-lock.json', 'node_modules/.package-lock.json')
}, 10)
`

describe('the launcher', () => {
  let clone: string
  const put = (name: string, text = ''): void => writeFileSync(join(clone, name), text, { mode: 0o755 })
  const launch = () =>
    promisify(execFile)(join(clone, 'shoal'), ['--version'], {
      env: { PATH: process.env['PATH'], SHOAL_HOME: clone, TMPDIR: clone },
    })

  beforeEach(() => {
    clone = mkdtempSync(join(tmpdir(), 'shoal-launcher-'))
    const bin = `.cache/node/node_modules/node-linux-${process.arch}/bin`
    for (const folder of [bin, 'node', 'debian/usr/bin']) mkdirSync(join(clone, folder), { recursive: true })
    symlinkSync(process.execPath, join(clone, bin, 'node'))
    copyFileSync(join(import.meta.dirname, '../../shoal'), join(clone, 'shoal'))
    // The launcher looks there first.
    put('debian/usr/bin/npm', npm)
    put('package.json', '{}')
    put('package-lock.json', lock)
    put('node/main.ts', "console.log('ran')")
  })
  afterEach(() => rmSync(clone, { recursive: true, force: true }))

  it('installs once if two commands start together, and the second says what it waits for', async () => {
    const both = [launch(), launch()]
    let said = ''
    for (const { child } of both) child.stderr?.on('data', (text: string) => (said += text))
    try {
      await eventually('one command waits', () => said.includes('waiting for another shoal command'))
    } finally {
      put('go')
    }
    deepEqual(
      (await Promise.all(both)).map(({ stdout }) => stdout),
      ['ran\n', 'ran\n'],
    )
    equal(readFileSync(join(clone, 'runs'), 'utf8'), 'ci')
  })

  it('has npm check the first Node against the hash in the lock file', async () => {
    const real = readFileSync(join(import.meta.dirname, '../../package-lock.json'), 'utf8')
    rmSync(join(clone, '.cache/node'), { recursive: true })
    put('package-lock.json', real)
    put('debian/usr/bin/npm', '#!/bin/sh\necho "$1"\nexit 3\n')
    await rejects(launch(), { code: 3, stderr: /^ci$/m })
    const name = `node-linux-${process.arch}`
    const entry = JSON.parse(real).packages[`node_modules/${name}`]
    deepEqual(JSON.parse(readFileSync(join(clone, '.cache/node/package-lock.json'), 'utf8')).packages, {
      '': { dependencies: { [name]: entry.version } },
      [`node_modules/${name}`]: { ...entry, optional: false },
    })
  })

  it('has a lock file with the packages of every platform, without which npm ci refuses it', () => {
    const { packages } = JSON.parse(readFileSync(join(import.meta.dirname, '../../package-lock.json'), 'utf8'))
    const locked = new Set(Object.keys(packages).map((folder) => folder.split('node_modules/').at(-1)))
    const optional = Object.keys(packages).flatMap((folder) => Object.keys(packages[folder].optionalDependencies ?? {}))
    deepEqual(
      optional.filter((name) => !locked.has(name)),
      [],
    )
  })

  it("runs an npm whose modules only the distribution's Node finds", async () => {
    put('debian/usr/bin/node', `#!/bin/sh\nNODE_PATH=${clone}/debian exec ${process.execPath} "$@"\n`)
    put('debian/of-debian.js')
    put('debian/usr/bin/npm', `${npm}require('of-debian')\n`)
    put('go')
    match((await launch()).stdout, /ran/)
  })

  it('ends if npm fails, and tries again the next time', async () => {
    put('fail')
    await rejects(launch(), { code: 3, stdout: '' })
    rmSync(join(clone, 'fail'))
    put('go')
    match((await launch()).stdout, /ran/)
  })
})
