// The local side of `shoal cp`: where a copy lands, and that an archive cannot reach beyond its target.
import { deepEqual, equal, ok, rejects, throws } from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, realpathSync, statSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { create, WriteEntry } from 'tar'
import { unpackFile, unpackFolder } from '../../../../node/cli/running/archives.ts'
import { targetOf } from '../../../../node/cli/running/copy.ts'
import { projectFolder } from '../../../support/projects/folders.ts'

const file = (path: string): WriteEntry => new WriteEntry({ path, mode: 0o4755 }, 'new')
const link = (path: string, linkpath: string): WriteEntry => new WriteEntry({ path, linkpath, type: 'SymbolicLink' })
const archiveOf = (entries: WriteEntry[]): AsyncIterable<Uint8Array> => create({ preservePaths: true }, entries)

describe('cli / running / copy', () => {
  let root: string
  let skipped: string[]
  const options = { keepsOwners: false, onSkipped: (problem: string) => void skipped.push(problem) }
  const textOf = (path: string): string => readFileSync(join(root, path), 'utf8')
  beforeEach(() => {
    root = projectFolder({ 'target/': '', other: 'old' })
    skipped = []
  })

  it('reads paths as docker cp does', () => {
    equal(targetOf({ path: '/a/f', kind: 'file' }, { path: 'd', kind: 'folder' }), 'd/f')
    equal(targetOf({ path: '/a/', kind: 'folder' }, { path: 'd', kind: 'folder' }), 'd/a')
    equal(targetOf({ path: '/a', kind: 'folder' }, { path: 'd', kind: 'missing' }), 'd')
    for (const path of ['/a/.', '/a/..', '/'])
      equal(targetOf({ path, kind: 'folder' }, { path: 'd', kind: 'folder' }), 'd')
    throws(() => targetOf({ path: 'f', kind: 'file' }, { path: 'd/', kind: 'missing' }), /not a folder/)
    throws(() => targetOf({ path: 'a', kind: 'folder' }, { path: 'f', kind: 'file' }), /not a folder/)
  })

  const escapes: Record<string, () => WriteEntry[]> = {
    'a path with ..': () => [file('../other')],
    'an absolute path': () => [file(join(root, 'other'))],
    'a relative link': () => [link('up', '..'), file('up/other')],
    'an absolute link': () => [link('up', root), file('up/other')],
    'a chain of links': () => [link('here', '.'), link('up', 'here/..'), file('up/other')],
    'a chain of links in reverse order': () => [link('up', 'here/..'), link('here', '.'), file('up/other')],
    'a hard link': () => [new WriteEntry({ path: 'hard', linkpath: '../other', type: 'Link' }), file('hard')],
    'a link below a link that was there': () => [link('existing/other', 'target')],
    'a link that was there': () => [file('existing/other')],
  }
  for (const [title, entries] of Object.entries(escapes)) {
    it(`stays in the target despite ${title}`, async () => {
      symlinkSync(root, join(root, 'target/existing'))
      await unpackFolder(join(root, 'target'), { ...options, input: archiveOf(entries()) })
      deepEqual([readdirSync(root).sort(), textOf('other')], [['other', 'target'], 'old'])
      const up = join(root, 'target/up')
      ok(!existsSync(up) || realpathSync(up) !== realpathSync(root))
      ok(skipped.length > 0)
    })
  }

  it('keeps links within the target, and drops setuid', async () => {
    const input = archiveOf([file('f'), file('d/g'), link('first', 'f'), link('d/l', '../first')])
    await unpackFolder(join(root, 'target'), { ...options, input })
    deepEqual([textOf('target/d/l'), statSync(join(root, 'target/f')).mode & 0o7100, skipped], ['new', 0o100, []])
  })

  it('gives a new folder the mode of its source', async () => {
    const input = archiveOf([new WriteEntry({ path: './', type: 'Directory', mode: 0o750 })])
    await unpackFolder(join(root, 'new'), { ...options, input })
    equal(statSync(join(root, 'new')).mode & 0o777, 0o750)
  })

  it('takes only the file that was asked for', async () => {
    await unpackFile(join(root, 'copy'), 'wanted', { ...options, input: archiveOf([file('wanted'), file('other')]) })
    deepEqual([textOf('copy'), textOf('other')], ['new', 'old'])
  })

  it('keeps the old file if tar fails after it has ended the archive', async () => {
    async function* failing(): AsyncGenerator<Uint8Array> {
      yield* archiveOf([file('other')])
      yield Buffer.alloc(8192)
      throw new Error('read error')
    }
    await rejects(unpackFile(join(root, 'other'), 'other', { ...options, input: failing() }), /read error/)
    deepEqual([readdirSync(root).sort(), textOf('other')], [['other', 'target'], 'old'])
  })
})
