// Single decisions about snapshots; whole lives of them are in controller.test.ts.
import { deepEqual, equal } from 'node:assert/strict'
import { copyName, planContent } from '../../../../node/controllers/volume-snapshot/plan.ts'
import type { VolumeSnapshotContent } from '../../../../node/objects/volumes/snapshots.ts'
import { makeVolume } from '../../../support/volumes/volume-fixtures.ts'

const content = (more: Partial<VolumeSnapshotContent> = {}, deletionPolicy = 'Delete'): VolumeSnapshotContent => ({
  metadata: { name: 'c', uid: 'u1', finalizers: ['shoal.dev/volume-snapshot'] },
  spec: {
    deletionPolicy,
    driver: 'shoal.dev/local-path',
    source: { volumeHandle: 'v' },
    volumeSnapshotRef: { namespace: 'default', name: 's', uid: 's1' },
  },
  ...more,
})

describe('controllers / volume snapshot / plan', () => {
  it('finds the copy again under the name that it was given', () => {
    equal(copyName(content()), 'snapshot-u1')
    equal(
      copyName(
        content({ metadata: { name: 'c', uid: 'u2' }, status: { snapshotHandle: 'snapshot-u1', readyToUse: true } }),
      ),
      'snapshot-u1',
    )
  })
  it('keeps what is to be retained when its snapshot or the content is deleted', () => {
    const copy = makeVolume('snapshot-u1')
    const plan = (one: VolumeSnapshotContent): string | undefined =>
      planContent({ content: one, hasSnapshot: false, source: undefined, copy })?.kind
    const ending = { metadata: { ...content().metadata, deletionTimestamp: 'now' } }
    deepEqual(
      [plan(content()), plan(content({}, 'Retain')), plan(content(ending)), plan(content(ending, 'Retain'))],
      ['delete', undefined, 'delete copy', 'let go'],
    )
  })
})
