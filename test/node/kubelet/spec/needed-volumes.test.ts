// The kubelet sets up only those volumes of a Pod that one of its containers uses.
import { deepEqual } from 'node:assert/strict'
import { neededVolumes } from '../../../../node/kubelet/spec/needed-volumes.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / spec / needed volumes', () => {
  it('are those that any container mounts, gets as a device, or reads variables from', () => {
    const fileKeyRef = { volumeName: 'variables', path: 'env', key: 'A' }
    const needed = ['device', 'variables', 'debug'].map((name) => ({ name }))
    const pod = makePod({
      volumes: [{ name: 'unused' }, ...needed],
      initContainers: [{ name: 'first', volumeDevices: [{ name: 'device', devicePath: '/dev/x' }] }],
      containers: [{ name: 'main', env: [{ name: 'A', valueFrom: { fileKeyRef } }] }],
      ephemeralContainers: [{ name: 'late', volumeMounts: [{ name: 'debug', mountPath: '/x' }] }],
    })
    deepEqual(neededVolumes(pod), needed)
  })

  it('include the claim that only ties a deployed service to its node', () => {
    const volumes = [{ name: 'machine', persistentVolumeClaim: { claimName: 'machine' } }]
    const pod = makePod({ volumes })
    const labels = { 'app.kubernetes.io/managed-by': 'shoal', 'app.kubernetes.io/part-of': 'shop' }
    deepEqual(neededVolumes({ ...pod, metadata: { ...pod.metadata, labels } }), volumes)
  })
})
