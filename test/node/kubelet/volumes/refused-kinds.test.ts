// Kinds of volumes that nothing here mounts, and the CSI drivers that people are sent to.
import { equal } from 'node:assert/strict'
import { refusedKind } from '../../../../node/kubelet/volumes/refused-kinds.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'
import { makeVolume } from '../../../support/volumes/volume-fixtures.ts'

describe('kubelet / volumes / refused kinds', () => {
  const pod = makePod()
  it('name the driver to take', () => {
    equal(
      refusedKind({ pod, volume: { name: 'v', awsElasticBlockStore: { volumeID: 'vol-1' } } }),
      'volumes of kind awsElasticBlockStore are not supported on this node: install the CSI driver ebs.csi.aws.com, and make the volume one of kind csi',
    )
    const persistent = makeVolume('pv', { rbd: { image: 'i', monitors: [] } })
    equal(
      refusedKind({ pod, volume: { name: 'v', persistentVolumeClaim: { claimName: 'c' } }, persistent }),
      'persistent volumes of kind rbd are not supported on this node: install the CSI driver rbd.csi.ceph.com, and make the volume one of kind csi',
    )
  })
  it('or what else helps', () => {
    equal(
      refusedKind({ pod, volume: { name: 'v', gitRepo: { repository: 'r' } } }),
      'volumes of kind gitRepo are not supported on this node: clone into an emptyDir in an init container',
    )
    equal(
      refusedKind({ pod, volume: { name: 'v', flocker: {} } }),
      'volumes of kind flocker are not supported on this node: install a CSI driver, and make the volume one of kind csi',
    )
  })
})
