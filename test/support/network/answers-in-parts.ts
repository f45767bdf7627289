// Shows whether a server lets Nagle's algorithm hold back the second part of an answer until the client has
// acknowledged the first.
import { once } from 'node:events'
import { Agent, get, type RequestOptions } from 'node:https'

/** Linux acknowledges after 40 ms at the earliest, unless it has something to send. */
export const delayedAckMs = 40

/**
 * The least time between the start and the end of an answer, on a kept connection that is no longer new: new ones
 * acknowledge at once.
 */
export async function leastGapMs(options: RequestOptions): Promise<number> {
  const agent = new Agent({ keepAlive: true, rejectUnauthorized: false })
  const gaps: number[] = []
  for (let round = 0; round < 40; round++) {
    const [answer] = await once(get({ ...options, agent }), 'response')
    const startMs = performance.now()
    await once(answer.resume(), 'end')
    gaps.push(performance.now() - startMs)
  }
  agent.destroy()
  return Math.min(...gaps.slice(20))
}
