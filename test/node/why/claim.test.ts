// What `why` says about a claim that has no volume yet.
import { doesNotMatch, match } from 'node:assert/strict'
import { whyClaimUnusable } from '../../../node/why/claim.ts'
import { makeClaim, makeClass } from '../../support/volumes/volume-fixtures.ts'
import { worldOf } from './availability/clusters.ts'

describe('why / claim', () => {
  function afterWarning(reason: string): string {
    const claim = makeClaim({ storageClassName: 'local-path' })
    const { namespace, name, uid } = claim.metadata
    const event = {
      kind: 'Event',
      metadata: { namespace, name: 'event' },
      involvedObject: { kind: 'PersistentVolumeClaim', namespace, name, uid },
      type: 'Warning',
      reason,
      message: 'the cause',
    }
    const objects = [{ ...makeClass(), kind: 'StorageClass' }, event]
    return JSON.stringify(whyClaimUnusable(claim, worldOf(objects, 0)))
  }

  it('quotes a failure to provision it, but no warning about the volume that it had before a restore', () => {
    match(afterWarning('ProvisioningFailed'), /has not been created: the cause/)
    doesNotMatch(afterWarning('CopyDamaged'), /the cause/)
  })
})
