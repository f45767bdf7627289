// The files that a node stores for others are durable once confirmed, and leave the disk's reserve free.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import disk from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { Readable } from 'node:stream'
import { mock } from 'node:test'
import { holderFull } from '../../../../node/copies/errors.ts'
import { reserveShare } from '../../../../node/copies/limits.ts'
import type { FileKind } from '../../../../node/copies/repository/files.ts'
import { FolderFiles } from '../../../../node/copies/repository/folder-files.ts'
import { testKey } from '../../../support/copies/fixtures.ts'

const repository = `${testKey}-1`
const name = 'a'.repeat(64)
const diskBytes = 1000
const reserveBytes = diskBytes * reserveShare

describe('copies / repository / folder files', () => {
  let home: string
  let files: FolderFiles
  let freeBytes: number
  let removableBytes: number
  let synced: Set<string>
  const save = (kind: FileKind) => files.save(repository, { kind, name }, Readable.from([Buffer.from('x')]), 1)
  const unfinished = (): string[] => readdirSync(join(home, 'held/.passing'))

  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), 'shoal-folder-files-'))
    freeBytes = diskBytes
    removableBytes = 0
    synced = new Set()
    files = new FolderFiles(join(home, 'held'), async () => {
      if (removableBytes === 0) return false
      removableBytes--
      freeBytes++
      return true
    })
    const { open } = disk
    mock.method(disk, 'open', async (path: string) => {
      const sync = async () => void synced.add(relative(home, path).replace(repository, 'r'))
      return Object.assign(await open(path), { sync })
    })
    mock.method(disk, 'statfs', async () => ({ bsize: 1, blocks: diskBytes, bavail: freeBytes }))
    syncBuiltinESMExports()
  })
  afterEach(() => {
    mock.restoreAll()
    syncBuiltinESMExports()
    rmSync(home, { recursive: true })
  })

  it('syncs every folder that leads to a new file, and the folder of a removed one', async () => {
    await save('index')
    deepEqual(synced, new Set(['', 'held', 'held/r', 'held/r/index']))
    synced.clear()
    await files.remove(repository, { kind: 'index', name })
    deepEqual([[...synced], await files.list(repository, 'index')], [['held/r/index'], []])
  })

  it('lists what is stored, but no file that is removed meanwhile', async () => {
    for (const kind of ['data', 'index'] as const) {
      await save(kind)
      deepEqual(await files.list(repository, kind), [{ name, size: 1 }])
    }
    files.size = async () => undefined
    deepEqual(await files.list(repository, 'index'), [])
  })

  it('removes one repository, and leaves nothing of it', async () => {
    for (const each of [repository, `${testKey}-2`]) mkdirSync(join(home, 'held', each), { recursive: true })
    await files.removeAll(repository)
    deepEqual([await files.repositories(), unfinished()], [[`${testKey}-2`], []])
  })

  it('removes the unfinished files of a killed daemon before it lists or saves', async () => {
    mkdirSync(join(home, 'held/.passing/left'), { recursive: true })
    await new FolderFiles(join(home, 'held')).repositories()
    deepEqual(readdirSync(join(home, 'held')), [])
    mkdirSync(join(home, 'held/.passing/left'), { recursive: true })
    await save('index')
    deepEqual(unfinished(), [])
  })

  it('keeps the reserve from data but not from indexes, and makes room if it can', async () => {
    freeBytes = reserveBytes - 1
    await rejects(save('data'), holderFull.is)
    await save('index')
    removableBytes = 3
    await save('data')
    equal(removableBytes, 1)
  })

  it('keeps nothing of a failed upload, and tells a full disk from other failures', async () => {
    async function* failing(code: string): AsyncGenerator<Buffer> {
      yield Buffer.from('x')
      throw Object.assign(new Error(code), { code })
    }
    await rejects(files.save(repository, { kind: 'data', name }, failing('ENOSPC'), 2), holderFull.is)
    await rejects(files.save(repository, { kind: 'data', name }, failing('EIO'), 2), { code: 'EIO' })
    deepEqual([await files.list(repository, 'data'), unfinished()], [[], []])
  })
})
