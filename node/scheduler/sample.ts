// The order in which a decision looks at the nodes. Of a large cluster it compares only the first that can take the
// Pod, so the order is another one each time, and mixes the names: neighbours by name often stand in one zone. Pure but
// for chance.
// Source: Kubernetes concepts, Scheduler Performance Tuning.
import type { Random } from '../../protocol/base/random.ts'

const commonDivisor = (a: number, b: number): number => (b === 0 ? a : commonDivisor(b, a % b))

/** Steps of this share of the whole cover it most evenly, however few are taken (the three-distance theorem). */
const goldenShare = (Math.sqrt(5) - 1) / 2

/** Every item once, from anywhere on, in steps that share no divisor with their number. */
export function* shuffled<Item>(items: readonly Item[], random: Random): Generator<Item> {
  let step = Math.max(1, Math.round(items.length * goldenShare))
  while (commonDivisor(items.length, step) > 1) step++
  const first = random.integer(items.length)
  for (let taken = 0; taken < items.length; taken++) {
    const item = items[(first + taken * step) % items.length]
    if (item !== undefined) yield item
  }
}
