// What is said of Pods that use the newer features: where no Node has one, and where a volume's image or a restart rule
// holds them up.
import { deepEqual, doesNotMatch, match, ok } from 'node:assert/strict'
import { cluster, problemOf } from '../../../../node/notify/model/problem.ts'
import type { ContainerStateWaiting } from '../../../../node/objects/generated/core-v1.ts'
import { placingRemedy } from '../../../../node/objects/pods/placing-remedies.ts'
import { whyPod } from '../../../../node/objects/pods/why.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'

function told(waiting: ContainerStateWaiting): readonly string[] {
  const containerStatuses = [
    { name: 'main', image: 'busybox', imageID: '', ready: false, restartCount: 0, state: { waiting } },
  ]
  return whyPod(
    makePod({ volumes: [{ name: 'pages', image: { reference: 'site' } }] }, {}, { containerStatuses }),
    [],
  ).map(({ severity, cause }) => `${severity}: ${cause.split(':', 1)[0]}`)
}

describe('objects / pods / why / features', () => {
  it('names what a Node needs for a feature that none has', () => {
    for (const feature of ['user namespaces', 'image volumes', 'supplementalGroupsPolicy Strict'])
      match(placingRemedy(`node(s) didn't support ${feature}`), /containerd 2\./)
  })
  it("blames the image of a volume, and not the container's", () => {
    deepEqual(told({ reason: 'ErrImagePull', message: 'image "site" of volume "pages": not found' }), [
      'broken: The image site of volume "pages" cannot be pulled',
    ])
  })
  it('keeps the output of programs and their commands out of what may leave the cluster', () => {
    const messages = ['hunter2', 'exec: "db -p hunter2": not found', 'exec: "db -p hunter2": permission denied']
    const reasons = ['CrashLoopBackOff', 'ErrImagePull', 'RunContainerError', 'PostStartHookError', 'ContainerCreating']
    const states = messages.flatMap((message) => reasons.map((reason) => ({ waiting: { reason, message } })))
    const lastState = { terminated: { exitCode: 137, message: 'hunter2' } }
    for (const state of [...states, { running: {} }]) {
      for (const probe of ['Liveness', 'Readiness', 'No']) {
        const containerStatuses = [
          { name: 'main', image: 'busybox', imageID: '', ready: false, restartCount: 1, state, lastState },
        ]
        const events = [{ reason: 'Unhealthy', message: `${probe} probe failed: hunter2` }]
        const [found] = whyPod(makePod({}, {}, { containerStatuses }), events)
        ok(found !== undefined)
        match(found.cause, /hunter2/)
        doesNotMatch(JSON.stringify(problemOf(cluster, found)), /hunter2/)
      }
    }
  })
  it('takes a restart of all containers for something that passes', () => {
    deepEqual(told({ reason: 'RestartingAllContainers' }), [
      'waiting: All its containers are being restarted by a restart rule',
    ])
  })
})
