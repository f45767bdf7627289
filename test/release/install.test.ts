// install.sh against a server on loopback, with small archives.
import { deepEqual, equal, match, notEqual, ok } from 'node:assert/strict'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { packFolder } from '../../node/cli/installing/packing.ts'
import { commandIn } from '../../node/cli/uninstalling/removal.ts'
import { runCommand } from '../../node/platform/processes.ts'
import type { CommandResult } from '../../node/platform/standing-shells.ts'
import { installerFor } from '../../.ci/release/texts.ts'

const script = readFileSync(join(import.meta.dirname, '../../install.sh'), 'utf8')
/** All that the script may call. macOS has these too. */
const tools = 'cp curl cut grep gzip ln ls mkdir mktemp mv readlink rm sh shasum tar tr'.split(' ')

describe('release / install.sh', function () {
  this.timeout(120_000)
  const files = new Map<string, string | Buffer>()
  const server = createServer(({ url = '' }, answer) => {
    if (url.startsWith('/moved/')) answer.writeHead(302, { location: url.slice('/moved'.length) }).end()
    else answer.writeHead(files.has(url) ? 200 : 404).end(files.get(url))
  })
  let url: string
  let home: string

  const program = (path: string, text: string): void =>
    writeFileSync(join(home, path), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  const reportSystem = (system: string, machine: string): void =>
    program('tools/uname', `if [ "$1" = -s ]; then echo ${system}; else echo ${machine}; fi`)
  const shell = (input: string, more = {}): Promise<CommandResult> =>
    runCommand('/bin/sh', [], { input, env: { HOME: home, PATH: join(home, 'tools'), ...more } })
  const install = (more = {}): Promise<CommandResult> => shell(`curl -fsSL ${url}/install.sh | sh`, more)
  const installed = async (): Promise<string> => (await shell('"$HOME/.local/bin/shoal"')).stdout.trim()
  const copies = (): string => join(home, '.local/lib/shoal')

  /** Answers the path of the archive on the server. */
  async function publish(version: string, platform = 'linux-amd64', launcher = `echo ${version}`): Promise<string> {
    const name = `shoal-${version}-${platform}.tar.gz`
    program('shoal/shoal', launcher)
    await packFolder(join(home, 'shoal'), join(home, name))
    const bytes = readFileSync(join(home, name))
    files.set(`/${name}`, bytes).set('/SHA256SUMS', `${hash('sha256', bytes)}  ${name}\n`)
    return `/${name}`
  }

  before(async () => {
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const address = server.address()
    ok(typeof address === 'object')
    url = `http://127.0.0.1:${address?.port}`
    files.set('/install.sh', installerFor(script, url))
  })
  after(() => server.close())
  beforeEach(async () => {
    home = mkdtempSync(join(tmpdir(), 'shoal home '))
    for (const folder of ['tools', 'shoal']) mkdirSync(join(home, folder))
    for (const tool of tools) symlinkSync(`/usr/bin/${tool}`, join(home, 'tools', tool))
    program('tools/id', 'echo 1000')
    reportSystem('Linux', 'x86_64')
    await publish('1.0.0')
  })
  afterEach(() => rmSync(home, { recursive: true }))

  it('installs, upgrades, keeps one earlier version, and is uninstalled', async () => {
    for (const version of ['1.0.0', '1.1.0', '1.2.0']) {
      await publish(version)
      match((await install()).stderr, /add it to your PATH/)
      equal(await installed(), version)
    }
    equal((await install()).status, 0)
    deepEqual(
      readdirSync(copies()).map((name) => name.split('-')[0]),
      ['installed', 'release', 'release'],
    )
    equal(commandIn(home), undefined)
    await commandIn(copies())?.remove()
    deepEqual(readdirSync(join(home, '.local'), { recursive: true }), ['bin', 'lib'])
  })

  it('takes the archive of a Mac on a Mac, and no other', async () => {
    reportSystem('Darwin', 'arm64')
    match((await install()).stderr, /lists no archive for darwin-arm64/)
    await publish('2.0.0', 'darwin-arm64')
    await install()
    equal(await installed(), '2.0.0')
  })

  it('leaves the installed version alone if the new one is damaged, missing or does not run', async () => {
    await install()
    const refuses = async (why: RegExp): Promise<void> => {
      const { status, stderr } = await install()
      match(stderr, why)
      deepEqual([status, await installed(), readdirSync(copies()).length], [1, '1.0.0', 2])
    }
    const path = await publish('2.0.0', 'linux-amd64', 'exit 1')
    await refuses(/does not run on this system/)
    files.set(path, 'damaged')
    await refuses(/wrong checksum/)
    files.delete(path)
    await refuses(/could not download/)
    rmSync(join(home, 'tools/shasum'))
    await refuses(/is needed to verify/)
  })

  it('does nothing if the script is cut off', async () => {
    const whole = installerFor(script, url)
    for (const length of [1_000, whole.lastIndexOf(' "$@"'), whole.length - 2])
      notEqual((await shell(whole.slice(0, length))).status, 0)
    equal(existsSync(join(home, '.local')), false)
  })

  it('needs an address, and a safe one', async () => {
    match((await shell(script)).stderr, /set SHOAL_DOWNLOAD_URL/)
    match((await install({ SHOAL_DOWNLOAD_URL: url.replace('//', '//localhost@') })).stderr, /must be an https/)
    match((await install({ SHOAL_DOWNLOAD_URL: `${url}/moved` })).stderr, /could not download/)
  })

  it("does not take over a user's directory", async () => {
    mkdirSync(join(copies(), 'mine'), { recursive: true })
    match((await install()).stderr, /exists\. Remove it/)
    deepEqual(readdirSync(copies()), ['mine'])
  })
})
