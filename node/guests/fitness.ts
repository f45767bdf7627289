// What a Node says of whether its machine could hold the state. Pure.
import type { Node } from '../objects/generated/core-v1.ts'
import { parseQuantity, quantityUnits } from '../objects/quantity.ts'
import type { Candidate } from '../peer/holders/plan.ts'

/** One without a Node is not well. */
export function fitnessOf(node: Node | undefined): Pick<Candidate, 'isWell' | 'memoryBytes'> {
  const holding = (node?.status?.conditions ?? []).filter(({ status }) => status === 'True').map(({ type }) => type)
  const memory = parseQuantity(String(node?.status?.capacity?.['memory'] ?? '0'))
  return {
    isWell: holding.includes('Ready') && !holding.some((type) => type.endsWith('Pressure')),
    memoryBytes: typeof memory === 'string' ? 0 : quantityUnits(memory),
  }
}
