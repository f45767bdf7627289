// Atomic writes on a real file system: what is there after success and after failure.
import { deepEqual, equal, rejects, throws } from 'node:assert/strict'
import { linkSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  replaceFile,
  writeFileAtomic,
  writeFileAtomicSync,
  writeFilesAtomicSync,
} from '../../../../node/platform/files/atomic-write.ts'

describe('platform / atomic writes', () => {
  let folder: string
  let path: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-atomic-'))
    path = join(folder, 'file')
    writeFileSync(path, 'old')
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  const contents = (): Record<string, string> =>
    Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]))

  for (const write of [writeFileAtomic, writeFileAtomicSync]) {
    it(`${write.name} puts a new file with the given mode in place of the old one`, async () => {
      linkSync(path, join(folder, 'link'))
      await write(path, 'new', { mode: 0o600, flush: true })
      deepEqual(contents(), { file: 'new', link: 'old' })
      equal(statSync(path).mode & 0o777, 0o600)
    })

    it(`${write.name} reports why the temporary file cannot be written`, async () => {
      const temporary = join(folder, 'part')
      mkdirSync(temporary)
      await rejects(async () => write(path, 'new', { temporary }), { code: 'EISDIR', syscall: 'open' })
      equal(readFileSync(path, 'utf8'), 'old')
    })
  }

  it('leaves only the old file if the new one is not finished', async () => {
    const failing = (temporary: string): Promise<void> => {
      writeFileSync(temporary, 'half')
      return Promise.reject(new RangeError('cut off'))
    }
    await rejects(replaceFile(path, `${path}.part`, failing), /cut off/)
    deepEqual(contents(), { file: 'old' })
  })

  it('replaces several files only if all can be written', () => {
    const good = { path, data: 'new' }
    const bad = { path: join(folder, 'missing/file'), data: '' }
    throws(() => writeFilesAtomicSync([good, bad]), { code: 'ENOENT' })
    throws(() => writeFilesAtomicSync([bad, good]), { code: 'ENOENT' })
    deepEqual(contents(), { file: 'old' })
    writeFilesAtomicSync([good, { path: join(folder, 'other'), data: 'too' }])
    deepEqual(contents(), { file: 'new', other: 'too' })
  })
})
