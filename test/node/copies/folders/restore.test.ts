// A host folder gets the contents of a copy, and nothing that was there is lost. `cp` stands in for restic.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { type FolderRestore, forgetRestore, restoreFolder } from '../../../../node/copies/folders/restore.ts'
import { hostSource } from '../../../../node/copies/folders/source.ts'
import { surveyPath } from '../../../../node/copies/folders/survey.ts'
import { excluding } from '../../../../node/objects/volumes/exclusions.ts'
import { makeSnapshot } from '../../../support/copies/fixtures.ts'

describe('copies / folders / restore', () => {
  let home: string
  const at = (path: string): string => join(home, path)

  function write(files: { readonly [path: string]: string }): void {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(at(path)), { recursive: true })
      writeFileSync(at(path), text)
    }
  }

  function filesIn(folder: string): { readonly [path: string]: string } {
    const files = readdirSync(at(folder), { recursive: true, withFileTypes: true }).filter((one) => one.isFile())
    const paths = files.map(({ parentPath, name }) => join(parentPath, name))
    return Object.fromEntries(paths.map((path) => [relative(at(folder), path), readFileSync(path, 'utf8')]))
  }

  const restore = (more: Partial<FolderRestore> = {}, meanwhile?: () => void): Promise<string> =>
    restoreFolder({
      volume: 'v',
      id: '1',
      mode: 'if-empty',
      exclude: [],
      path: at('srv/app'),
      copy: { ...makeSnapshot(1), holder: 'h', repository: 'r' },
      volumesDirectory: at('lib/shoal/volumes'),
      signal: new AbortController().signal,
      whenUnused: async () => {},
      open: async () => ({
        folderName: async () => 'copy',
        restore: async (_id, target) => {
          execFileSync('/bin/cp', ['-a', at('copy'), target])
          meanwhile?.()
        },
      }),
      ...more,
    })
  const restored = { 'app/a': 'saved', 'app/sub/b': 'saved' }

  beforeEach(() => {
    // Each step syncs the whole file system, which takes seconds on a busy disk.
    home = mkdtempSync('/dev/shm/shoal-folder-')
    write({ 'copy/a': 'saved', 'copy/sub/b': 'saved', 'lib/shoal/key': 'secret' })
  })
  afterEach(() => rmSync(home, { recursive: true }))

  it('creates a missing folder', async () => {
    await restore()
    deepEqual([filesIn('srv'), readdirSync(at('srv'))], [restored, ['app']])
  })

  it('fills the folder behind a link in place, with its mode, around a nested folder', async () => {
    write({ 'srv/app/sub/db/rows': 'nested' })
    symlinkSync(at('srv/app'), at('link'))
    chmodSync(at('copy'), 0o750)
    const { ino } = statSync(at('srv/app'))
    await restore({ path: at('link'), exclude: ['/sub/db'] })
    deepEqual(filesIn('srv'), { ...restored, 'app/sub/db/rows': 'nested' })
    deepEqual([statSync(at('link')).ino, statSync(at('link')).mode & 0o777], [ino, 0o750])
  })

  it('leaves a folder with contents alone, also if they come while it unpacks', async () => {
    await rejects(
      restore({}, () => write({ 'srv/app/sub/.mine': '' })),
      /was changed during the restore/,
    )
    match(await restore(), /keeps its contents/)
    deepEqual(filesIn('srv'), { 'app/sub/.mine': '' })
  })

  it('replaces in two steps, sets the contents aside once, and keeps excluded files', async () => {
    write({ 'srv/app/a': 'new', 'srv/app/sub/c': 'new', 'srv/app/sub/x.mkv': 'film' })
    const before = filesIn('srv/app')
    await restore({ mode: 'prepare' })
    await rejects(restore({ mode: 'replace', whenUnused: () => Promise.reject(new Error('in use')) }), /in use/)
    deepEqual(filesIn('srv/app'), before)
    rmSync(at('copy'), { recursive: true })
    for (let run = 0; run < 2; run++) await restore({ mode: 'replace', exclude: ['*.mkv'] })
    const aside = { 'app.shoal-before-1/app/a': 'new', 'app.shoal-before-1/app/sub/c': 'new' }
    deepEqual(filesIn('srv'), { ...restored, ...aside, 'app/sub/x.mkv': 'film' })
  })

  it('goes on after it was killed while moving files in', async () => {
    mkdirSync(at('srv/app'), { recursive: true })
    await restore({ mode: 'prepare' })
    const note = at('lib/shoal/volumes-seen/restores/v')
    writeFileSync(note, readFileSync(note, 'utf8').replace('unpacked', 'cleared'))
    renameSync(at('srv/app.shoal-restore-1/copy/a'), at('srv/app/a'))
    await restore()
    deepEqual(filesIn('srv'), restored)
  })

  it('changes nothing if it is cancelled, or if the unpacked copy is gone', async () => {
    write({ 'srv/app/a': 'new' })
    await restore({ mode: 'prepare' })
    rmSync(at('srv/app.shoal-restore-1'), { recursive: true })
    await rejects(restore({ mode: 'replace' }), /keeps its contents/)
    await restore({ mode: 'prepare' })
    await forgetRestore({ volume: 'v', volumesDirectory: at('lib/shoal/volumes') })
    deepEqual(filesIn('srv'), { 'app/a': 'new' })
  })

  it('follows no link in the folder, and moves names that are not UTF-8', async () => {
    write({ 'outside/b': 'theirs', 'srv/app/a': 'new' })
    symlinkSync(at('outside'), at('srv/app/sub'))
    writeFileSync(Buffer.from(`${at('srv/app')}/\u00FF`, 'latin1'), '')
    await restore({ mode: 'replace', exclude: ['*.tmp'] })
    deepEqual([filesIn('outside'), readdirSync(at('srv/app'))], [{ b: 'theirs' }, ['a', 'sub']])
    equal(readlinkSync(at('srv/app.shoal-before-1/app/sub')), at('outside'))
  })

  it('restores a single file over the empty folder that a Pod has left, and refuses a link', async () => {
    rmSync(at('copy'), { recursive: true })
    symlinkSync(at('lib'), at('copy'))
    await rejects(restore(), /no folder or file/)
    rmSync(at('copy'))
    write({ copy: 'one' })
    mkdirSync(at('srv/app'))
    await restore()
    write({ copy: 'two' })
    await restore({ id: '2', mode: 'replace' })
    deepEqual(filesIn('srv'), { app: 'two', 'app.shoal-before-2/app': 'one' })
  })

  it("neither reads nor writes the node's own data", async () => {
    const volumes = at('lib/shoal/volumes')
    symlinkSync(at('lib/shoal'), at('link'))
    await rejects(restore({ path: at('link/new') }), /Shoal's own data/)
    await rejects(hostSource(at('link'), volumes), /Shoal's own data/)
    equal(excluding((await hostSource(at('lib'), volumes)).exclude)('shoal/key'), true)
    equal((await surveyPath({ path: at('lib'), exclude: [] }, volumes)).kind, 'empty')
    write({ 'copy/shoal/key': 'forged' })
    await restore({ path: at('lib'), mode: 'replace' })
    equal(readFileSync(at('lib/shoal/key'), 'utf8'), 'secret')
  })
})
