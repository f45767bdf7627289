// Filling a folder from a copy with restic itself: the last pass of a move rewrites only what has changed, and leaves
// the same tree as the source has; a copy that is damaged leaves no folder.
import { deepEqual, equal, notEqual, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { unpack } from '../../../node/copies/filling/unpacking.ts'
import { FolderFiles } from '../../../node/copies/repository/folder-files.ts'
import { Restic } from '../../../node/copies/restic/restic.ts'
import { makeVolumeFolder, removeVolumeFolder } from '../../../node/kubelet/volumes/instant/subvolumes.ts'
import type { Copy } from '../../../node/copies/model/copies.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const repository = '0123456789abcdef-1'
const { signal } = new AbortController()

describe('e2e / unattended / the last pass of a move', function () {
  this.timeout(300_000)
  let home: string
  let restic: Restic
  let held: Copy | undefined
  const inFolder = (name: string, script: string): string =>
    execFileSync('sh', ['-ec', script], { cwd: join(home, name), encoding: 'latin1' })
  const tree = (name: string): string =>
    inFolder(
      name,
      `find . -printf '%p %y %m %U %n %T@ %l\\n' | sed 's/^\\([^ ]* d [^ ]* [^ ]*\\) [^ ]*/\\1/' | sort; find . -type f -exec md5sum {} + | sort`,
    )
  const fill = (copy: Copy): Promise<void> => {
    const folders = { make: makeVolumeFolder, remove: removeVolumeFolder, workshop: () => join(home, 'workshop') }
    return unpack(folders, new ManualClock(), {
      restic,
      copy,
      held,
      folder: join(home, 'target'),
      workshop: folders.workshop(),
      report: () => undefined,
      signal,
    })
  }

  /** Changes the source, copies it, and brings the target up to that. */
  async function pass(script: string): Promise<Copy> {
    inFolder('source', script)
    const copy = {
      ...(await restic.backup({ folder: join(home, 'source'), atMs: 0 }, held?.id)),
      round: 1,
      at: '',
      holder: 'here',
      repository,
    }
    await fill(copy)
    deepEqual(tree('target').split('\n'), tree('source').split('\n'))
    return (held = copy)
  }

  before(async () => {
    home = mkdtempSync(join(tmpdir(), 'shoal-last-pass-'))
    mkdirSync(join(home, 'source'))
    restic = new Restic({
      files: new FolderFiles(join(home, 'held')),
      repository,
      password: 'p',
      cacheDirectory: join(home, 'cache'),
      signal,
    })
    await restic.init()
    await pass(`mkdir -p d/e gone modes turns outside; for f in d/a d/same d/e/b gone/x modes/x turns/x outside/x h1 file 'a*' ab '!c'; do echo "$f" > "$f"; done
      head -c 300000 /dev/urandom > large; ln h1 h2; ln -s d/a link; ln -s outside way`)
  })
  after(() => rmSync(home, { recursive: true }))

  it('every kind of change arrives, and other files are not written again', async () => {
    const untouched = (): readonly number[] =>
      ['large', 'd/same', 'ab', 'modes/x', 'outside/x'].map((name) => statSync(join(home, 'target', name)).ctimeMs)
    const before = untouched()
    await pass(`echo more | tee -a d/a h1 'a*' '!c'; rm -r gone turns file link way d/e/b; chmod 700 modes .; ln -s outside turns; ln -s elsewhere link
      mkdir -p file new/empty way; echo y > file/y; echo other > way/x; mkfifo pipe; echo z > 'two
lines'`)
    deepEqual(untouched(), before)
  })

  it('a name that is not UTF-8 arrives too, with everything else', async () => {
    const before = statSync(join(home, 'target/large')).ctimeMs
    await pass(String.raw`echo odd > "$(printf 'odd\377')"`)
    notEqual(statSync(join(home, 'target/large')).ctimeMs, before)
  })

  it('a copy with a damaged file leaves no folder', async () => {
    const copy = await pass('true')
    held = undefined
    inFolder(
      'held',
      `printf damage | dd of="$(find . -path '*/data/*' -size +200k)" bs=1 seek=100000 conv=notrunc status=none`,
    )
    await rejects(fill(copy), /restic says/)
    equal(existsSync(join(home, 'target')), false)
    deepEqual(readdirSync(home).sort(), ['cache', 'held', 'source'])
  })
})
