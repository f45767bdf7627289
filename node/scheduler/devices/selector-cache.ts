// Remembers what selectors have said of devices: the same few are asked about the same devices for every Pod. A device
// that changes is another object, and is asked about anew.
import type { Compiled } from '../../cel/expression.ts'
import { readSelector, runSelector, selectorInput } from '../../cel/device-selectors.ts'
import type { Device } from '../../objects/generated/resource-v1.ts'
import { selectorsKept } from './limits.ts'
import type { PoolDevice } from './pools.ts'

/** Whether a device is meant, or why that cannot be said. */
export type Match = boolean | { readonly problem: string }

interface Entry {
  readonly selector: Compiled | { readonly problem: string }
  readonly verdicts: WeakMap<Device, Match>
}

/** See the head of this file. */
export class SelectorCache {
  readonly #entries = new Map<string, Entry>()

  /** What the selector says of the device. `spent` is told the cost, unless the answer was known. */
  match(expression: string, { driver, spec }: PoolDevice, spent: (cost: number) => void): Match {
    const { selector, verdicts } = this.#entry(expression)
    if ('problem' in selector) return { problem: `CEL compile error: ${selector.problem}` }
    const verdict = verdicts.getOrInsertComputed(spec, () => runSelector(selector, selectorInput(driver, spec), spent))
    return typeof verdict === 'boolean' ? verdict : { problem: `CEL runtime error: ${verdict.problem}` }
  }

  #entry(expression: string): Entry {
    const known = this.#entries.get(expression)
    if (known !== undefined) return known
    if (this.#entries.size >= selectorsKept) this.#entries.clear()
    const entry = { selector: readSelector(expression), verdicts: new WeakMap<Device, Match>() }
    this.#entries.set(expression, entry)
    return entry
  }
}
