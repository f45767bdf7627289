// Has another full peer send the request of a site check. A visit can outlast a question between peers, so the question
// is repeated until the visit has ended.
import { type Clock, withTimeout } from '../base/clock.ts'
import { isTrue, stringIn } from '../objects/access.ts'
import type { JsonObject } from '../objects/json.ts'
import type { Attempt } from '../why/url.ts'
import { visitAddress } from './visit.ts'

/** What to visit. */
export interface Order {
  readonly url: string
  readonly address: string
  readonly checkKey: string
}

/** Less than a peer waits for an answer. */
const patienceMs = 3_000
const maxQuestions = 10

/** Undefined if the other peer does not tell the outcome. */
export async function visitThrough(
  ask: (question: object) => Promise<JsonObject | undefined>,
  order: Order,
): Promise<Attempt | undefined> {
  for (let asked = 0; asked < maxQuestions; asked++) {
    const answer = (await ask({ visit: order })) ?? {}
    if (!isTrue(answer, 'isPending')) return 'address' in answer ? { ...answer, address: order.address } : undefined
  }
  return undefined
}

/** Makes the function that answers those questions. */
export function visitAnswerer(clock: Clock): (question: JsonObject) => Promise<object> {
  const running = new Map<string, Promise<Attempt>>()
  return (question) => {
    const field = (name: keyof Order): string => stringIn(question, 'visit', name)
    const id = `${field('address')} ${field('url')}`
    const start = (): Promise<Attempt> => visitAddress(new URL(field('url')), field('address'), field('checkKey'))
    const visit = running.getOrInsertComputed(id, () => start().finally(() => running.delete(id)))
    return withTimeout<object>(clock, patienceMs, visit, { isPending: true })
  }
}
