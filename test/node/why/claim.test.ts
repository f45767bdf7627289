// What `why` says about a claim that has no volume yet.
import { doesNotMatch, match } from 'node:assert/strict'
import type { PersistentVolume } from '../../../node/objects/generated/core-v1.ts'
import { whyClaimUnusable } from '../../../node/why/claim.ts'
import { importedVolume, makeClaim, makeClass } from '../../support/volumes/volume-fixtures.ts'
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

  it('says what an exported claim lacks', () => {
    function answer(phase: string, ...volumes: readonly PersistentVolume[]): string {
      const annotations = { 'pv.kubernetes.io/bind-completed': 'yes' }
      const world = worldOf(volumes.map((volume) => ({ ...volume, kind: 'PersistentVolume' })))
      return JSON.stringify(whyClaimUnusable(makeClaim({ volumeName: 'pv' }, { annotations }, { phase }), world))
    }
    const of = (name: string): PersistentVolume =>
      importedVolume({ claimRef: { namespace: 'default', name, uid: 'x' } })
    match(answer('Pending'), /waits for its PersistentVolume pv.*kubectl get pv pv -o yaml/)
    match(answer('Lost'), /pv is gone/)
    match(answer('Lost', of('data')), /uid of an earlier claim.*kubectl patch pv pv/)
    match(answer('Pending', of('other')), /belongs to the claim default\/other/)
    match(answer('Bound', importedVolume()), /Node n1, which is not in this cluster.*spec\.nodeAffinity/)
  })
})
