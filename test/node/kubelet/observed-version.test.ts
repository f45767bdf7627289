// The version that a kubelet waits for at its start must be one that the state on disk has.
import { equal, rejects } from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ObservedVersion } from '../../../node/kubelet/observed-version.ts'

describe('kubelet / observed version', () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'shoal-observed-'))
  })
  after(() => rm(folder, { recursive: true }))

  it('is saved only after the state', async () => {
    let flush = (): Promise<void> => Promise.resolve()
    const version = new ObservedVersion(folder, () => flush())
    version.observe(5)
    await version.save()
    flush = () => Promise.reject(new Error('not written'))
    version.observe(9)
    await rejects(version.save(), /not written/)
    const next = new ObservedVersion(folder, () => flush())
    await next.read()
    equal(next.saved, 5)
  })
})
