// The size of a host folder leaves out exactly what its backup leaves out.
import { equal } from 'node:assert/strict'
import { linkSync, lstatSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { surveyPath } from '../../../../node/copies/folders/survey.ts'
import { diskUseOf } from '../../../../node/copies/folders/trees.ts'

describe('copies / folders / size', () => {
  let top: string
  before(() => {
    top = mkdtempSync(join(tmpdir(), 'shoal-size-'))
  })
  after(() => rmSync(top, { recursive: true }))

  it('counts what no pattern matches, and a file with two names once', async () => {
    // The folder's own name is matched by a pattern, and has characters that mean something in one.
    const folder = join(top, '[a]*.tmp')
    const kept = ['data', 'deep/cache/kept', 'deep/kept.log']
    for (const name of [...kept, 'cache/a', 'top.log', 'deep/b.tmp', 'deep/node_modules/c']) {
      mkdirSync(dirname(join(folder, name)), { recursive: true })
      writeFileSync(join(folder, name), Buffer.alloc(100_000, 1))
    }
    linkSync(join(folder, 'data'), join(folder, 'deep/same'))
    symlinkSync('cache', join(folder, 'link'))
    const counted = [...kept, '.', 'deep', 'deep/cache', 'link']
    const bytes = counted.reduce((sum, name) => sum + lstatSync(join(folder, name)).blocks * 512, 0)
    const question = { path: folder, exclude: ['/cache', '/*.log', '*.tmp', 'node_modules'], wantsSize: true }
    equal((await surveyPath(question, join(top, 'shoal/volumes'))).sizeBytes, bytes)
  })

  it('is unknown once the time is over', async () => {
    equal(await diskUseOf(Buffer.from(top), () => false, AbortSignal.abort()), undefined)
  })
})
