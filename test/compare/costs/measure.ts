// Reads estimated costs out of a server's refusals. A server names no cost, but it says by which factor a rule exceeds
// the budget, with six decimals up to 1.5. So each rule begins with a part that uses up the budget exactly.
import { ruleEstimateMost } from '../../../node/resources/custom/limits.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { subjects } from './expressions.ts'

/** Exact below 500,000, and to 100,000 above. `endless` is more than 100 million, and `refused` does not compile. */
export type Figure = number | 'endless' | 'refused'

/** What rules about an expression cost. Each figure includes the few units of the rule around the expression. */
export interface Measured {
  readonly subject: string
  readonly expression: string
  /** The expression's cost; that and its size; that and the size of its first item. */
  readonly figures: readonly Figure[]
}

/** What a server says against the rules of a schema, by their place in its only list of rules. */
export type Judge = (schema: JsonObject) => Promise<ReadonlyMap<number, string>>

/** A rule is asked in so many places, which makes the last decimal of the factor one unit of cost. */
const places = 10
const budget = ruleEstimateMost / places
/** A search costs the length of the list, and the limit of a split counts as that. */
const wholeBudget = `'' in ''.split('', ${budget})`
const expressionsPerRequest = 100

const probesOf = (expression: string): readonly string[] => [
  `size([${expression}]) > 0`,
  `sets.contains(dyn(${expression}), [0])`,
  `sets.contains(dyn(${expression})[0], [0])`,
]

function figureOf(said: string): Figure {
  if (said.includes('compilation failed')) return 'refused'
  if (said.includes('factor of more than')) return 'endless'
  const factor = /factor of ([\d.]+)x/.exec(said)?.[1]
  if (factor === undefined) throw new Error(`the rule was not refused for its cost: ${said}`)
  return Math.round((Number(factor) - 1) * budget)
}

/** The figures of all expressions. */
export async function measure(judge: Judge): Promise<readonly Measured[]> {
  const measured: Measured[] = []
  for (const { name, schema, expressions } of subjects) {
    for (let from = 0; from < expressions.length; from += expressionsPerRequest) {
      const some = expressions.slice(from, from + expressionsPerRequest)
      const probes = some.flatMap(probesOf)
      const rules = probes.map((probe) => ({ rule: `${wholeBudget} && ${probe}` }))
      const items = { ...schema, 'x-kubernetes-validations': rules }
      const said = await judge({ type: 'object', properties: { all: { type: 'array', maxItems: places, items } } })
      for (const expression of some) {
        const figures = probesOf(expression).map((probe) => figureOf(said.get(probes.indexOf(probe)) ?? ''))
        measured.push({ subject: name, expression, figures })
      }
    }
  }
  return measured
}
