// What calls cost, in the reference's units: one for anything simple, a tenth for each character that is walked
// through. Estimates for definitions (estimate.ts) use the same numbers. Source: the reference's published cost model.
import type { Cost } from './functions.ts'
import { CelMap, Opaque, isList, keyOf, sizeOf } from './values.ts'
import type { Value } from './values.ts'
import { countItems } from './work.ts'

export const perCharacter = 0.1
export const perPatternCharacter = 0.25
/** Estimates take a named format for a pattern of this length. */
export const formatPatternLength = 128
/** Estimates take a named format for a text of this length when two are compared. */
export const formatLength = 64
/** A call that makes a list, without its items. */
export const newListCost = 11
/** Two items are compared, as for a sort. */
export const pairCost = (isText: boolean): number => (isText ? 2 + perCharacter : 2)
/** Two checks of the authorizer fit into one rule. */
export const checkCost = 350_000
/**
 * A selector makes a list, and a structure and a list for each of its requirements, the shortest of which has two
 * characters.
 */
export const selectorCost = (length: number): number =>
  10 + Math.ceil(length * perCharacter) + Math.ceil(Math.ceil(length * 0.5) * 50)

const walk = (size: number): number => Math.ceil(size * perCharacter)

const holdsText = (list: Value = null): boolean =>
  isList(list) && (typeof list[0] === 'string' || list[0] instanceof Uint8Array)

/** The part of a call's cost that is known before it runs. */
export function costOf(cost: Cost, args: readonly Value[]): number {
  const [first = 0, second = 0] = args.map(sizeOf)
  switch (cost) {
    case 'one':
      return 1
    case 'result':
      return newListCost
    case 'levels':
      return newListCost + first * Math.max(0, Number(args[1] ?? 1))
    case 'pairs':
      return newListCost + Math.floor(first * first * pairCost(holdsText(args.at(-1))))
    case 'walk':
    case 'prefix':
      return walk(first)
    case 'walkTwice':
      return walk(first * 2)
    case 'walkBoth':
      return walk(first + second)
    case 'walkSmaller':
      return args[0] instanceof Opaque ? 1 : walk(Math.min(first, second))
    case 'search':
      return walk(first) * walk(second)
    case 'pattern':
      return walk(first + 1) * Math.ceil(second * perPatternCharacter)
    case 'format':
      return walk(second + 1) * Math.ceil(first * perPatternCharacter)
    case 'items':
      return traversal(args[0] ?? null)
    case 'contains':
      return second
    case 'joined':
      return 0
    case 'product':
      return 1 + first * second
    case 'productTwice':
      return 1 + 2 * first * second
    case 'check':
      return checkCost
    case 'selector':
      return selectorCost(second)
    case 'containsIp':
      return walk(first * 2) + (typeof args[1] === 'string' ? walk(second) : 0)
    case 'containsCidr':
      return walk(first * 2) + walk(first) + 1 + (typeof args[1] === 'string' ? walk(second) : 0)
  }
}

/** The rest of it. */
export function costOfResult(cost: Cost, result: Value): number {
  if (cost === 'joined') return walk(sizeOf(result) * 2)
  return cost === 'result' ? sizeOf(result) : 0
}

function traversal(value: Value): number {
  countItems(1)
  if (typeof value === 'string') return Math.floor(sizeOf(value) * perCharacter)
  if (isList(value)) return value.reduce<number>((sum, item) => sum + traversal(item), 0)
  if (!(value instanceof CelMap)) return 1
  let sum = 0
  for (const [key, inner] of value.entries()) sum += (keyOf(key) === undefined ? 0 : traversal(key)) + traversal(inner)
  return sum
}
