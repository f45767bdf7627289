// Asks daemons of one cluster in turn until one answers. Any full peer can do all; one that starts, or a guest, cannot
// do it for now.
import { guestOnlyCode, memberStartsCode } from '../base/control.ts'
import type { ControlRequest } from '../control/route.ts'
import { controlRequest } from './control-client.ts'
import { daemonUnreachable, requestRefused } from './errors.ts'

/** Refusals that say nothing about what others would answer. */
const ownCodes: readonly (string | undefined)[] = [memberStartsCode, guestOnlyCode]

const refusesForItself = (error: unknown): boolean => requestRefused.is(error) && ownCodes.includes(error.details.code)

/**
 * The first answer, or else what tells most of why there is none. Any other refusal is an answer. A stream that one has
 * begun to read is for nobody else.
 */
export async function askAny<Answer = unknown>(
  sockets: readonly string[],
  request: ControlRequest<Answer>,
): Promise<Answer> {
  let failure: unknown
  for (const socket of sockets) {
    const opened = await request.openStream?.()
    try {
      return await controlRequest(socket, opened === undefined ? request : { ...request, stream: opened })
    } catch (error) {
      opened?.destroy()
      if ((!daemonUnreachable.is(error) && !refusesForItself(error)) || request.stream?.readableDidRead === true)
        throw error
      // What one says tells more than that another is silent.
      if (failure === undefined || refusesForItself(error)) failure = error
    }
  }
  throw failure
}
