// An optional init container is passed over only if its image lacks the program.
import { deepEqual } from 'node:assert/strict'
import { passedOver } from '../../../../node/kubelet/pod/passed-over.ts'
import type { RuntimeContainerStatus } from '../../../../node/kubelet/runtime/types.ts'
import type { Pod } from '../../../../node/objects/generated/core-v1.ts'

const pod = (optional: string): Pod => ({
  metadata: { annotations: { 'shoal.dev/optional-init-container': optional } },
  spec: { initContainers: [{ name: 'fill' }], containers: [{ name: 'main' }] },
})

const lacking =
  'runc create failed: unable to start container process: exec: "/bin/sh": stat /bin/sh: no such file or directory: unknown'

function exitCode(optional: string, name: string, reason: string, message: string): number {
  const status = { name, reason, message, exitCode: 128 } as RuntimeContainerStatus
  return passedOver(pod(optional), status).exitCode
}

describe('kubelet / pod / passed over', () => {
  it('counts as done without its program', () => deepEqual(exitCode('fill', 'fill', 'StartError', lacking), 0))

  it('fails for any other reason, and so does every other container', () => {
    const mounting = 'error mounting "/a" to rootfs: no such file or directory'
    deepEqual(
      [
        exitCode('fill', 'fill', 'StartError', mounting),
        exitCode('fill', 'fill', 'Error', lacking),
        exitCode('other', 'fill', 'StartError', lacking),
        exitCode('main', 'main', 'StartError', lacking),
      ],
      [128, 128, 128, 128],
    )
  })
})
