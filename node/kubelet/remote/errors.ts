// Errors of requests to the kubelets of other machines.
import { defineError } from '../../base/errors.ts'

export const otherPeerFailed = defineError<{ peer: string; reason: string; hasAnswered?: boolean }>({
  code: 'SHOAL_OTHER_PEER_FAILED',
  message: ({ peer, reason, hasAnswered = false }) =>
    `${peer} ${hasAnswered ? 'reports' : 'did not respond'}: ${reason}`,
  remedy: 'If the cause is unclear, see `shoal status` and the log of that node.',
})
