// Control groups of Pods by driver; systemd's as every kubelet names them (systemd.slice(5)).
import { deepEqual } from 'node:assert/strict'
import { cgroupPath } from '../../../../node/kubelet/spec/cgroup-names.ts'

describe('kubelet / spec / cgroup names', () => {
  it('are paths, or slices inside of each other', () => {
    const below = ['burstable', 'pod12ab-34']
    deepEqual(
      [
        cgroupPath('cgroupfs', '/kubepods', below),
        cgroupPath('systemd', '/kubepods', below),
        cgroupPath('systemd', '/shoal-1/p2', []),
      ],
      [
        '/kubepods/burstable/pod12ab-34',
        '/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod12ab_34.slice',
        '/shoal_1.slice/shoal_1-p2.slice',
      ],
    )
  })
})
