// How explanations write numbers, names and times. Pure.
import { shortDuration, timeMs } from '../objects/times.ts'
import { mostListed } from './limits.ts'

/** `1 Pod`, `3 Pods`. */
export const counted = (count: number, one: string, many = `${one}s`): string => `${count} ${count === 1 ? one : many}`

/** `a, b and c`, each once; of a long list the first ones, and how many more. */
export function listed(all: readonly (string | number)[]): string {
  const items = [...new Set(all)]
  if (items.length > mostListed) return `${items.slice(0, mostListed).join(', ')} and ${items.length - mostListed} more`
  return items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1)}`
}

/** The first lines, and a last one that counts the others. */
export const firstLines = (lines: readonly string[]): readonly string[] =>
  lines.length > mostListed ? [...lines.slice(0, mostListed), `and ${lines.length - mostListed} more`] : lines

/** `app=web, tier=front`. */
export const labelsText = (labels: { readonly [key: string]: string }): string =>
  Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(', ')

/** ` for 5m`; empty if the beginning is not known. */
export function forHowLong(since: string | null | undefined, nowMs: number): string {
  const sinceMs = timeMs(since)
  return sinceMs === undefined ? '' : ` for ${shortDuration(Math.max(0, nowMs - sinceMs))}`
}

/** `2026-03-01`. */
export const dayText = (ms: number): string => new Date(ms).toISOString().slice(0, 10)

const binaryUnits = [
  ['Ti', 2 ** 40],
  ['Gi', 2 ** 30],
  ['Mi', 2 ** 20],
  ['Ki', 2 ** 10],
] as const

/** An amount of pods/requests.ts as people write it in `resources`: `250m`, `2`, `1.5Gi`. */
export function amountText(resource: string, amount: number): string {
  if (resource === 'cpu') return amount % 1000 === 0 ? String(amount / 1000) : `${amount}m`
  const isBytes = /^(memory|ephemeral-storage|hugepages-)/.test(resource)
  const [suffix, size] = binaryUnits.find(([, bytes]) => isBytes && amount >= bytes) ?? ['', 1]
  return `${Number((amount / size).toFixed(2))}${suffix}`
}
