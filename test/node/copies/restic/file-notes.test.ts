// Links that are not UTF-8 and sparse files are repaired after a restore, and nothing outside of it is touched.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readlinkSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { noteFiles, repairFiles } from '../../../../node/copies/restic/file-notes.ts'

describe('copies / restic / file notes', () => {
  const { signal } = new AbortController()
  let home: string
  const sh = (script: string): unknown => execFileSync('sh', ['-ec', script], { cwd: home })
  const targetOf = (path: string): string => readlinkSync(join(home, path), 'latin1')
  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), 'shoal-notes-'))
    sh('mkdir -p v to/v')
  })
  afterEach(() => rmSync(home, { recursive: true }))

  it('notes nothing of ordinary files', async () => {
    sh('ln -s café v/link; head -c 2M /dev/urandom > v/full; sync v/full')
    deepEqual(await noteFiles(join(home, 'v'), signal), [])
  })

  it('gives back the bytes of a link, and holes without changing the time', async () => {
    sh(String.raw`odd=$(printf 'caf\351'); ln -s "$odd" v/link; truncate -s 4M "v/$odd" v/unrestored
      ln -s wrong to/v/link; head -c 4M /dev/zero > to/v/same; ln to/v/same "to/v/$odd"`)
    const before = statSync(join(home, 'to/v/same'), { bigint: true })
    await repairFiles(join(home, 'to'), await noteFiles(join(home, 'v'), signal), signal)
    const { size, mtimeNs, blocks } = statSync(join(home, 'to/v/same'), { bigint: true })
    deepEqual([targetOf('to/v/link'), size, mtimeNs], ['caf\u00E9', before.size, before.mtimeNs])
    ok(blocks < 100n)
  })

  it('reads version 1 of the notes, and follows no path out of the target', async () => {
    sh('ln -s kept v/link; ln -s ../../v to/v/out; ln -s wrong to/v/link')
    const links = ['v/link', '../v/link', 'v/out/link', 'v/out\u012Flink'].map((path) => ({ path, target: 'new' }))
    const encoded = gzipSync(JSON.stringify({ links })).toString('base64url')
    await repairFiles(
      join(home, 'to'),
      [`shoal-files-1:${encoded.slice(0, 9)}`, 'other', `shoal-files-1:${encoded.slice(9)}`],
      signal,
    )
    equal(targetOf('to/v/link'), 'new')
    equal(targetOf('v/link'), 'kept')
  })
})
