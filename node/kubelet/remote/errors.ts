// Errors of requests to the kubelets of other machines.
import { defineError } from '../../base/errors.ts'

export const otherPeerFailed = defineError<{ peer: string; reason: string }>({
  code: 'SHOAL_OTHER_PEER_FAILED',
  message: ({ peer, reason }) => `${peer} did not answer: ${reason}`,
  remedy: 'See `shoal status` for whether it is alive; its log names the cause otherwise.',
})
