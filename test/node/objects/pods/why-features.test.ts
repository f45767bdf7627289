// What is said of Pods that use the newer features: where no Node has one, and where a volume's image or a restart rule
// holds them up.
import { deepEqual, match } from 'node:assert/strict'
import type { ContainerStateWaiting } from '../../../../node/objects/generated/core-v1.ts'
import { placingRemedy } from '../../../../node/objects/pods/placing-remedies.ts'
import { whyPod } from '../../../../node/objects/pods/why.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'

function told(waiting: ContainerStateWaiting): readonly string[] {
  const containerStatuses = [
    { name: 'main', image: 'busybox', imageID: '', ready: false, restartCount: 0, state: { waiting } },
  ]
  return whyPod(makePod({}, {}, { containerStatuses }), []).map(
    ({ level, what }) => `${level}: ${what.split(':', 1)[0]}`,
  )
}

describe('objects / pods / why / features', () => {
  it('names what a Node needs for a feature that none has', () => {
    for (const feature of ['user namespaces', 'image volumes', 'supplementalGroupsPolicy Strict'])
      match(placingRemedy(`node(s) didn't support ${feature}`), /containerd 2\./)
  })
  it("blames the image of a volume, and not the container's", () => {
    deepEqual(told({ reason: 'ErrImagePull', message: 'image "site" of volume "pages": not found' }), [
      'broken: The image site of volume "pages" cannot be had',
    ])
  })
  it('takes a restart of all containers for something that passes', () => {
    deepEqual(told({ reason: 'RestartingAllContainers' }), [
      'waiting: All its containers are started anew, as a restart rule says',
    ])
  })
})
