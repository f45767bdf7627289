// Policies whose rules the kernel has refused. One that it does not take must not hold back the others: it isolates its
// Pods, allows them nothing, and is tried again after a wait that grows, or at once when somebody has changed it.
// Decides nothing about packets.
import { backOffMs } from '../../base/back-off.ts'
import type { Clock } from '../../base/clock.ts'
import type { NetworkPolicy } from '../../objects/generated/networking-v1.ts'
import { refusedRetryMostMs, retryDelayMs } from '../limits.ts'

interface Refusal {
  /** Of the policy that was refused: a changed one is another matter. */
  readonly resourceVersion: string | undefined
  readonly reason: string
  readonly failures: number
  readonly untilMs: number
}

const idOf = ({ metadata }: NetworkPolicy): string => metadata.uid ?? `${metadata.namespace}/${metadata.name}`

/**
 * Which of the items are refused, and why. `objection` answers what speaks against taking these together, or undefined.
 * Whoever comes first is taken first: if only all of them are too much, the last ones are refused.
 */
export async function sift<T>(
  items: readonly T[],
  objection: (some: readonly T[]) => Promise<string | undefined>,
): Promise<ReadonlyMap<T, string>> {
  const refused = new Map<T, string>()
  const taken: T[] = []
  const look = async (group: readonly T[]): Promise<void> => {
    const [first] = group
    if (first === undefined) return
    const reason = await objection([...taken, ...group])
    if (reason === undefined) taken.push(...group)
    else if (group.length === 1) refused.set(first, reason)
    else {
      const half = group.length >> 1
      await look(group.slice(0, half))
      await look(group.slice(half))
    }
  }
  await look(items)
  return refused
}

export class Refusals {
  readonly #clock: Clock
  readonly #known = new Map<string, Refusal>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Why this policy allows nothing now; undefined for one that was never refused, and for one whose turn to be tried
   * has come.
   */
  reason(policy: NetworkPolicy): string | undefined {
    const known = this.#of(policy)
    return known === undefined || known.untilMs <= this.#clock.bootMs() ? undefined : known.reason
  }

  /** Those to try, the ones that were refused before last. */
  due(policies: readonly NetworkPolicy[]): readonly NetworkPolicy[] {
    const due = policies.filter((policy) => this.reason(policy) === undefined)
    return [
      ...due.filter((policy) => this.#of(policy) === undefined),
      ...due.filter((policy) => this.#of(policy) !== undefined),
    ]
  }

  /** They were refused, perhaps again. */
  add(refused: ReadonlyMap<NetworkPolicy, string>): void {
    for (const [policy, reason] of refused) {
      const failures = (this.#of(policy)?.failures ?? 0) + 1
      const untilMs = this.#clock.bootMs() + backOffMs(failures, retryDelayMs, refusedRetryMostMs)
      this.#known.set(idOf(policy), { resourceVersion: policy.metadata.resourceVersion, reason, failures, untilMs })
    }
  }

  /** These are in force, and `all` are those that there are. */
  taken(policies: readonly NetworkPolicy[], all: readonly NetworkPolicy[]): void {
    for (const policy of policies) this.#known.delete(idOf(policy))
    const left = new Set(all.map(idOf))
    for (const id of this.#known.keys()) if (!left.has(id)) this.#known.delete(id)
  }

  /** Time until the next one is to be tried; undefined when none waits. */
  nextInMs(): number | undefined {
    if (this.#known.size === 0) return undefined
    return Math.max(0, Math.min(...[...this.#known.values()].map(({ untilMs }) => untilMs)) - this.#clock.bootMs())
  }

  #of(policy: NetworkPolicy): Refusal | undefined {
    const known = this.#known.get(idOf(policy))
    return known?.resourceVersion === policy.metadata.resourceVersion ? known : undefined
  }
}
