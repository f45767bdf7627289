// A transport that outlasts a peer's restart, an election and a line that drops. It repeats writes too, so it is only
// for requests that may be done twice, as all of a deployment's may.
import { BackOff, shortBackOff } from '../../base/back-off.ts'
import { type Clock, delay } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { ApiError } from '../../client/errors.ts'
import type { ApiRequest, Transport } from '../../client/types.ts'
import { clusterSilent } from './errors.ts'
import { answerMs, outageMs, retryEveryMs } from './limits.ts'

/** Too many requests, no quorum, no answer in time. */
const passingCodes = [429, 502, 503, 504]

const mayPass = (error: unknown): boolean => !(error instanceof ApiError) || passingCodes.includes(error.code)

async function sendOnce(transport: Transport, clock: Clock, request: ApiRequest): Promise<unknown> {
  const late = new AbortController()
  const timer = clock.after(answerMs, () => late.abort())
  try {
    return await transport.send(request, late.signal)
  } finally {
    timer.cancel()
  }
}

/** Throws SHOAL_DEPLOY_CUT_OFF when its patience is over. `say` hears once of each outage. */
export function patientTransport(transport: Transport, clock: Clock, say: (line: string) => void): Transport {
  let isOut = false
  const send = async (request: ApiRequest): Promise<unknown> => {
    const untilMs = clock.bootMs() + outageMs
    const backOff = new BackOff(clock, shortBackOff(retryEveryMs))
    for (;;) {
      try {
        const answer = await sendOnce(transport, clock, request)
        isOut = false
        return answer
      } catch (error) {
        if (!mayPass(error)) throw error
        if (clock.bootMs() >= untilMs) throw clusterSilent.make({ reason: messageOf(error) }, error)
        if (!isOut) say(`waiting for the cluster: ${messageOf(error)}`)
        isOut = true
        await delay(clock, Math.min(backOff.nextMs(error), untilMs - clock.bootMs()))
      }
    }
  }
  return { send, watch: (request, signal) => transport.watch(request, signal) }
}
