// What is removed from containerd after a boot, and above all what is not.
import { deepEqual } from 'node:assert/strict'
import { incompleteImages, unsyncedSnapshots } from '../../../node/containerd/plan.ts'

describe('containerd / plan', () => {
  const synced = { name: 'app:1', digest: 'sha256:1', mediaType: 'index', created: '1' }
  const checkpoint = { boot: 'last', images: [{ ...synced, name: 'other:1' }, synced], layers: ['1'] }

  it('removes unsynced layers after everything on top of them, and nothing below or beside them', () => {
    const snapshots = [
      { name: 'sha256:base', key: '1', parent: '' },
      { name: 'old-container', key: '2', parent: 'sha256:base' },
      { name: 'sha256:middle', key: '3', parent: 'sha256:base' },
      { name: 'sha256:top', key: '4', parent: 'sha256:middle' },
      { name: 'new-container', key: '5', parent: 'sha256:top' },
    ]
    deepEqual(unsyncedSnapshots(snapshots, checkpoint), ['new-container', 'sha256:top', 'sha256:middle'])
  })

  it('removes an image only if it is both unsynced and incomplete', () => {
    const removed = (created: string, platforms: readonly string[], missing: readonly string[]) =>
      incompleteImages([{ ...synced, created }], checkpoint, ['lost'], () => ({ present: [], missing, platforms }))
    deepEqual(removed('1', [], ['lost']), [])
    deepEqual(removed('2', ['linux/amd64'], []), [])
    deepEqual(removed('2', ['linux/amd64'], ['never pulled']), [])
    deepEqual(removed('2', ['linux/amd64'], ['never pulled', 'lost']), ['app:1'])
    deepEqual(removed('2', [], ['never pulled']), ['app:1'])
  })
})
