// The names by which a volume of a CSI driver is attached, as drivers' attachers and kubelets of Kubernetes have them.
import { deepEqual, equal } from 'node:assert/strict'
import { createHash } from 'node:crypto'
import {
  attachedName,
  attachmentName,
  csiVolumeOf,
  isAttachable,
  volumeOfName,
} from '../../../../node/objects/volumes/attachments.ts'
import { makeVolume } from '../../../support/volumes/volume-fixtures.ts'

describe('objects / volumes / attachments', () => {
  const volume = { driver: 'disk.example.com', volumeHandle: 'vol-1' }

  it('names follow from volume, driver and Node', () => {
    equal(attachmentName(volume, 'n1'), `csi-${createHash('sha256').update('vol-1disk.example.comn1').digest('hex')}`)
    equal(attachedName(volume), 'kubernetes.io/csi/disk.example.com^vol-1')
    deepEqual(volumeOfName(attachedName({ driver: 'd', volumeHandle: 'a^b' })), { driver: 'd', volumeHandle: 'a^b' })
    equal(volumeOfName('kubernetes.io/iscsi/x^y'), undefined)
  })

  it('volumes are attached unless their driver says that it needs none', () => {
    equal(isAttachable(undefined), true)
    equal(isAttachable({ metadata: {}, spec: {} }), true)
    equal(isAttachable({ metadata: {}, spec: { attachRequired: false } }), false)
  })

  it('only volumes of CSI drivers have such names', () => {
    equal(csiVolumeOf(makeVolume('a', { csi: volume })), volume)
    equal(csiVolumeOf(makeVolume('a', { local: { path: '/x' } })), undefined)
  })
})
