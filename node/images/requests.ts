// What the requests about images have in common: a JSON body, and an answer within a short time.
import { badRequest } from '../apiserver/status.ts'
import type { Clock } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import type { Json } from '../objects/json.ts'

/** Throws 400, naming the request as `what`. */
export function parseRequest(bytes: Uint8Array, what: string): Json {
  try {
    const value: Json = JSON.parse(new TextDecoder().decode(bytes))
    return value
  } catch (error) {
    throw badRequest(`${what} of an image must be JSON: ${messageOf(error)}`)
  }
}

/** The outcome, or the interim answer if the outcome takes longer. */
export async function answerWithin<T>(clock: Clock, waitMs: number, outcome: Promise<T>, interim: () => T): Promise<T> {
  const late = Promise.withResolvers<T>()
  const timer = clock.after(waitMs, () => late.resolve(interim()))
  try {
    return await Promise.race([outcome, late.promise])
  } finally {
    timer.cancel()
  }
}
