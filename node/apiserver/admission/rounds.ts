// Who is asked a second time about one request. If a webhook or a policy has changed the object, the built-in plug-ins
// see it again, and so do those webhooks and policies that want to. Source: Kubernetes documentation, "Dynamic
// Admission Control", reinvocation policy.
import { isEqual } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'

/** The one or two rounds of mutating admission of a request. */
export class Rounds {
  #round = 0
  /** Those that want to be asked again, and the object as they left it if only a change makes that needful. */
  #waiting: Map<string, JsonObject | undefined> | undefined

  /** 0 in the first round, 1 in the second. */
  get round(): number {
    return this.#round
  }

  /** Whether this webhook or policy is to be asked now. */
  isDue(key: string, object: JsonObject): boolean {
    if (this.#round === 0) return true
    return this.#waiting?.has(key) === true && !isEqual(this.#waiting.get(key), object)
  }

  /** It is asked in the second round, unless the object is still `left` then. */
  askAgain(key: string, left?: JsonObject): void {
    this.#waiting ??= new Map()
    this.#waiting.set(key, left)
  }

  /**
   * Begins the second round, if the first has left something for it. `before` is the object as webhooks and policies
   * got it.
   */
  next(before: JsonObject, after: JsonObject): boolean {
    if (this.#round > 0) return false
    this.#round = 1
    const isAwaited = this.#waiting?.values().some((left) => left === undefined) === true
    return isAwaited || (before !== after && !isEqual(before, after))
  }
}
