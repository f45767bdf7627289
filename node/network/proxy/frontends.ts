// The rules by frontend, over time, and what of them goes and comes with a change. Pure. A rule that is the same object has not
// changed, so of ten thousand rules only those that are others are looked at; if one of these is for a frontend that several rules
// want, which is rare, everything is compared.
import type { Rule } from './model.ts'
import { changedRules, keyOf } from './rules.ts'

/** Rules that are in force no more, and those that are from now on. */
export interface RulesChange {
  readonly gone: readonly Rule[]
  readonly come: readonly Rule[]
}

export class Frontends {
  /** The first rule of each frontend. */
  #first = new Map<string, Rule>()
  /** Frontends that have further rules. */
  #contested = new Set<string>()

  constructor(rules: Iterable<Rule>) {
    this.#fill(rules)
  }

  /**
   * These rules take the place of those of before. Of two for one frontend the first counts. If `change` says how they differ from those,
   * they are seldom gone through.
   */
  replace(rules: Iterable<Rule>, change?: RulesChange): RulesChange {
    if (change !== undefined && this.#exchange(change)) return change
    const before = this.#first
    this.#fill(rules)
    return { gone: changedRules(before, this.#first), come: changedRules(this.#first, before) }
  }

  /** False, and nothing is done, where a frontend has or gets two rules. */
  #exchange({ gone, come }: RulesChange): boolean {
    const left = new Set(gone.map(({ frontend }) => keyOf(frontend)))
    const coming = new Map(come.map((rule) => [keyOf(rule.frontend), rule]))
    const meetsAnother = coming.size < come.length || coming.keys().some((key) => this.#first.has(key) && !left.has(key))
    if (meetsAnother || !left.isDisjointFrom(this.#contested)) return false
    for (const key of left) if (!coming.has(key)) this.#first.delete(key)
    for (const [key, rule] of coming) this.#first.set(key, rule)
    return true
  }

  #fill(rules: Iterable<Rule>): void {
    this.#first = new Map()
    this.#contested = new Set()
    for (const rule of rules) {
      const key = keyOf(rule.frontend)
      if (this.#first.has(key)) this.#contested.add(key)
      else this.#first.set(key, rule)
    }
  }
}
