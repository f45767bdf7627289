// A volume's folder gets its name only when it holds the whole copy, and no copy makes a peer touch another folder.
import { mkdir, rm } from 'node:fs/promises'
import { deepEqual, rejects } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { unpack, type Unpacking, type VolumeFolders } from '../../../../node/copies/filling/unpacking.ts'
import type { Copy } from '../../../../node/copies/model/copies.ts'
import { nestedEntry } from '../../../../node/objects/volumes/replacement.ts'
import { makeSnapshot, testKey } from '../../../support/copies/fixtures.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { changesIn } from '../../../../node/copies/filling/changes.ts'

const copy: Copy = { ...makeSnapshot(2), holder: 'b', repository: `${testKey}-1` }
const held: Copy = { ...copy, ...makeSnapshot(1) }
const folders: VolumeFolders = {
  make: mkdir,
  remove: (folder) => rm(folder, { recursive: true, force: true }),
  workshop: String,
}

describe('copies / filling / unpacking', () => {
  let home: string
  const namesIn = (folder: string): string[] => readdirSync(join(home, folder)).sort()

  interface Circumstances extends Partial<Unpacking> {
    /** Restic's modifiers by path. */
    readonly changes?: { readonly [path: string]: string }
    readonly restore?: (folder: string) => void
  }

  function fill({
    changes = {},
    restore = (folder) => writeFileSync(join(folder, 'new'), ''),
    ...work
  }: Circumstances = {}): Promise<void> {
    const diff = [
      ...Object.entries(changes).map(([path, modifier]) => ({ path, modifier })),
      { message_type: 'statistics' },
    ]
    return unpack(folders, new ManualClock(), {
      restic: {
        folderName: async () => 'v',
        run: async () => diff.map((line) => JSON.stringify(line)).join('\n'),
        restore: async (_id, target) => restore(join(target, 'v')),
      },
      copy,
      held: undefined,
      folder: join(home, 'volume'),
      workshop: join(home, 'work'),
      report: () => {},
      signal: new AbortController().signal,
      ...work,
    })
  }

  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), 'shoal-unpacking-'))
    for (const path of ['volume/kept', 'volume/old', 'other/data', 'work/v/left'])
      mkdirSync(join(home, path), { recursive: true })
  })
  afterEach(() => rmSync(home, { recursive: true }))

  it('leaves nothing of the earlier folder or of an earlier attempt', async () => {
    await fill()
    deepEqual([namesIn('.'), namesIn('volume')], [['other', 'volume'], ['new']])
  })

  it('puts a nested copy, which may be a single file, into a folder of its own', async () => {
    await fill({ isNested: true, restore: (file) => writeFileSync(file, '') })
    deepEqual([namesIn('.'), namesIn('volume')], [['other', 'volume'], [nestedEntry]])
  })

  it('applies only the changes to a folder that holds an earlier copy', async () => {
    await fill({ held, changes: { '/v/old/': '-' } })
    deepEqual(namesIn('volume'), ['kept'])
    await fill({ held, changes: { '/v/new': '+' } })
    deepEqual(namesIn('volume'), ['kept', 'new'])
  })

  for (const [when, circumstances] of Object.entries<Circumstances>({
    'the earlier copy is of another holder': { held: { ...held, holder: 'c' } },
    'the earlier copy is of another repository': { held: { ...held, repository: `${testKey}-2` } },
    'a change lies outside the volume': { held, changes: { '/other': '-' } },
  })) {
    it(`restores everything if ${when}`, async () => {
      await fill(circumstances)
      deepEqual(namesIn('volume'), ['new'])
    })
  }

  it('removes nothing behind a link', async () => {
    symlinkSync(join(home, 'other'), join(home, 'volume/link'))
    await rejects(fill({ held, changes: { '/v/link/data': '-' } }), /through a symbolic link/)
    deepEqual(namesIn('other'), ['data'])
  })

  it('refuses a copy that is a link', async () => {
    function restore(folder: string): void {
      rmSync(folder, { recursive: true })
      symlinkSync(join(home, 'other'), folder)
    }
    await rejects(fill({ restore }), /contains no folder/)
    deepEqual(namesIn('.'), ['other'])
  })

  it('refuses a copy for which the disk has no room', () =>
    rejects(fill({ copy: { ...copy, bytes: 2 ** 60 } }), /the disk has only/))

  it('leaves no folder if it was aborted', async () => {
    await rejects(fill({ signal: AbortSignal.abort() }), { name: 'AbortError' })
    deepEqual(namesIn('.'), ['other'])
  })

  for (const folder of ['work/v', 'volume']) {
    it(`fails if ${folder} cannot be written to disk`, async () => {
      const path = process.env['PATH']
      writeFileSync(join(home, 'sync'), `#!/bin/sh\n[ "$3" != '${join(home, folder)}' ]\n`, { mode: 0o755 })
      process.env['PATH'] = `${home}:${path}`
      await rejects(fill(), /cannot be written to disk/).finally(() => (process.env['PATH'] = path))
    })
  }

  it('applies no change with an odd path, and replaces a file of which only the metadata differs', () => {
    const changesOf = (path: string) =>
      changesIn(`${JSON.stringify({ path, modifier: 'U' })}\n{"message_type":"statistics"}`)
    for (const path of ['v/a', '/', '/v/a\0']) deepEqual(changesOf(path), undefined)
    deepEqual(changesOf('/v/a')?.remove, ['/v/a'])
  })
})
