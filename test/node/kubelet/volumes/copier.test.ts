// Volumes that begin as copies, on real folders: filled once, by their own peer, also after a crash between any two
// steps.
import { deepEqual, equal } from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createClient } from '../../../../node/client/client.ts'
import { fillVolume, isToFill } from '../../../../node/kubelet/volumes/copier.ts'
import type { PersistentVolume } from '../../../../node/objects/generated/core-v1.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { InstantBench } from '../../../support/instant/bench.ts'
import { makeVolume, onNode } from '../../../support/volumes/volume-fixtures.ts'

const path = '/api/v1/persistentvolumes'

describe('kubelet / volumes / copier', () => {
  let root: string
  let folder: string
  let bench: InstantBench
  let api: FakeApi
  const copy = (name: string, of: string, more: object = {}): PersistentVolume =>
    makeVolume(
      name,
      { nodeAffinity: onNode('n1') },
      { annotations: { 'pv.kubernetes.io/provisioned-by': 'shoal.dev/local-path', 'shoal.dev/copy-of': of, ...more } },
    )
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'shoal-copier-'))
    bench = new InstantBench(root)
    folder = bench.volumesDirectory
    api = new FakeApi()
    mkdirSync(join(folder, 'v'))
    writeFileSync(join(folder, 'v/data'), 'one')
  })
  afterEach(() => rmSync(root, { recursive: true }))
  const fill = async (name: string, of = 'v'): Promise<string | undefined> => {
    if (api.get(`${path}/${name}`) === undefined) api.put(path, copy(name, of) as never)
    await fillVolume(
      { client: createClient(api), clock: api.clock, instants: bench.instants },
      api.get<PersistentVolume>(`${path}/${name}`) ?? copy(name, of),
      folder,
    )
    return api.get<PersistentVolume>(`${path}/${name}`)?.metadata.annotations?.['shoal.dev/copied-at']
  }

  it('fills those of this peer that are not complete', () => {
    deepEqual(
      [copy('c', 'v'), copy('c', 'v', { 'shoal.dev/copied-at': 'then' }), makeVolume('v')].map((volume) =>
        isToFill(volume, 'n1'),
      ),
      [true, false, false],
    )
    equal(isToFill(copy('c', 'v'), 'n2'), false)
  })
  it('keeps what was there then, and says when that was', async () => {
    equal((await fill('c')) !== undefined, true)
    writeFileSync(join(folder, 'v/data'), 'two')
    await fill('c')
    equal(readFileSync(join(folder, 'c/data'), 'utf8'), 'one')
    deepEqual(readdirSync(folder), ['.instants', 'c', 'v'])
  })
  it('begins again what a daemon left half-done, and takes a volume without a folder for an empty one', async () => {
    mkdirSync(join(folder, '.new-c'))
    writeFileSync(join(folder, '.new-c/half'), '')
    await fill('c')
    deepEqual(readdirSync(join(folder, 'c')), ['data'])
    await fill('d', 'unused')
    deepEqual([existsSync(join(folder, 'd')), readdirSync(join(folder, 'd'))], [true, []])
  })
})
