// The advice of a rollout's errors fits their cause.
import { match } from 'node:assert/strict'
import { successorBlocked } from '../../../../node/deploy/rollout/errors.ts'

const remedyOf = (reason: string): string => successorBlocked.make({ service: 'vpn', reason }).remedy

describe('deploy / rollout / errors', () => {
  it('advises on a missing device, and on room otherwise', () => {
    match(remedyOf('this node has no device at /dev/net/tnu; plug it in'), /^Correct the path.*attach the device/)
    match(remedyOf('the kernel has no device named /dev/net/tnu; load its driver'), /^Correct the path/)
    match(remedyOf('1 Insufficient memory'), /free disk space or memory/)
  })
})
