// A local data folder: when it is copied, how it is measured, and what tar makes of it.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chmodSync, readFileSync, rmSync, symlinkSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { readProject } from '../../../../node/deploy/compose/project.ts'
import { dataFolders } from '../../../../node/deploy/convert/storage/binds.ts'
import { measureLocal, packLocal } from '../../../../node/deploy/data/local-files.ts'
import { eventually } from '../../../support/eventually.ts'
import { projectFolder } from '../../../support/projects/folders.ts'

const compose = 'services: { app: { image: a, volumes: ["./data:/data", "./data/logs:/logs"] } }'

function sourceWith(files: Readonly<Record<string, string>>): { claim: string; title: string; path: string } {
  return {
    claim: 'folder-data',
    title: './data',
    path: join(projectFolder({ 'compose.yaml': compose, ...files }), 'data'),
  }
}

describe('deploy / data / local files', () => {
  it('copies all but a few files of a checkout, once for nested mounts', () => {
    const ways = (files: Readonly<Record<string, string>>, change?: (path: string) => void): readonly string[] => {
      const { path } = sourceWith(files)
      change?.(path)
      return dataFolders(readProject({ folder: join(path, '..'), environment: {} }), {}).map(({ way }) => way)
    }
    const seed = { 'data/seed': 'a' }
    deepEqual(ways({}), ['nothing'])
    deepEqual(ways(seed), ['init container'])
    deepEqual(ways({ 'data/large': 'a'.repeat(2 ** 20 + 1) }), ['copy'])
    deepEqual(
      ways(seed, (path) => chmodSync(join(path, 'seed'), 0o600)),
      ['copy'],
    )
    deepEqual(
      ways(seed, (path) => symlinkSync('seed', join(path, 'link'))),
      ['copy'],
    )
  })

  it('counts no holes, and notices a file that was deleted', async () => {
    const source = sourceWith({ 'data/sparse': '', 'data/deep/row': 'a' })
    truncateSync(join(source.path, 'sparse'), 2 ** 30)
    const before = await measureLocal(source)
    ok(before.bytes < 2 ** 20)
    deepEqual(await measureLocal(source), before)
    await eventually('the clock to advance', () => Date.now() > before.changedMs + 20)
    rmSync(join(source.path, 'deep/row'))
    ok((await measureLocal(source)).changedMs > before.changedMs)
  })

  it('packs for a node that lends no tar without holes, and fails with the source', async () => {
    const source = sourceWith({ 'data/sparse': 'begin' })
    truncateSync(join(source.path, 'sparse'), 2 ** 20)
    const plain = await buffer(await packLocal(source, false))
    ok(plain.length > 2 ** 20)
    ok((await buffer(await packLocal(source, true))).length < 2 ** 18)
    const unpacked = execFileSync('tar', ['-xOf', '-', './sparse'], { input: plain, maxBuffer: 2 ** 21 })
    equal(unpacked.compare(readFileSync(join(source.path, 'sparse'))), 0)
    await rejects(async () => buffer(await packLocal({ ...source, path: join(source.path, 'gone') }, true)), /gone/)
  })
})
