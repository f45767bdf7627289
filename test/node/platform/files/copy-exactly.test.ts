// A copy has all that the original has, whichever coreutils the machine has.
import { equal, match } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { copyExactly } from '../../../../node/platform/files/copy-exactly.ts'

const tree = String.raw`
mkdir -p from/empty from/full && cd from && echo one > file && ln file full/hard && ln -s nowhere link
mkfifo pipe && echo odd > "$(printf '\377')" && chmod 751 . && chmod 2775 empty
[ "$(id -u)" != 0 ] || chown -h 7:8 link full file`

describe('platform / files / an exact copy', () => {
  let folder: string
  const sh = (script: string): string => execFileSync('sh', ['-ec', script], { cwd: folder, encoding: 'latin1' })
  const listing = (name: string): string =>
    sh(`find ${name} -printf '%P %M %U %G %n %Ts %l\\n' | LC_ALL=C /usr/bin/sort`)
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-copy-'))
    sh(tree)
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  it('of a folder has its modes, owners, times, links and special files', async () => {
    await using socket = createServer().listen(join(folder, 'from/socket'))
    await once(socket, 'listening')
    sh('find from -exec /usr/bin/touch -h -d @1000000000 {} +; mkdir present')
    for (const name of ['new', 'present']) {
      equal(await copyExactly(join(folder, 'from'), join(folder, name)), undefined)
      equal(listing(name), listing('from'))
    }
  })

  it('of a file replaces one of the same size and time, but no folder', async () => {
    sh('echo two > old; touch -r from/file old')
    equal(await copyExactly(join(folder, 'from/file'), join(folder, 'old')), undefined)
    equal(readFileSync(join(folder, 'old'), 'utf8'), 'one\n')
    match((await copyExactly(join(folder, 'old'), join(folder, 'from'))) ?? '', /is a folder/)
  })

  it('says why it has failed', async () => {
    match((await copyExactly(join(folder, 'none'), join(folder, 'new'))) ?? '', /No such file/)
  })
})
