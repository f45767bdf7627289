// What instrumented code calls (operators.ts): switches one mutant on, and notes which mutants would have changed a
// run.

let active: string | undefined
let covered = new Set<string>()

/**
 * Switches this mutant on and all others off. The set that it returns collects the mutants that would change a value or
 * skip a statement from now on: only a test that covers a mutant in this sense can kill it.
 */
export function activate(id: string | undefined): ReadonlySet<string> {
  active = id
  covered = new Set()
  return covered
}

function isActive(id: string): boolean {
  covered.add(id)
  return id === active
}

/** Whether a statement is run. */
export const keeps = (id: string): boolean => !isActive(id)

/** A condition or an operand, which the mutant makes `forced`. */
export function force(id: string, forced: boolean, value: unknown): unknown {
  // Not every truthy value is as good as true: some guards return true or the reason for a refusal.
  const differs = forced ? value !== true : Boolean(value)
  return differs && isActive(id) ? forced : value
}

/** A comparison, in which the mutant exchanges `<` and `<=`, or `>` and `>=`. */
export function compare(id: string, left: number, operator: '<' | '<=' | '>' | '>=', right: number): boolean {
  const results = { '<': left < right, '<=': left <= right, '>': left > right, '>=': left >= right }
  return results['<='] && results['>='] && isActive(id) ? !results[operator] : results[operator]
}

/** The name of a method of lists, in which the mutant exchanges `some` and `every`. */
export function quantifier(id: string, name: 'some' | 'every'): 'some' | 'every' {
  if (!isActive(id)) return name
  return name === 'some' ? 'every' : 'some'
}
