// What changes for people when a cluster has many machines: they are counted and no longer listed. Pure.

/**
 * Up to this many machines, commands and the dashboard show and ask each one, and upgrades and reboots take one at a
 * time.
 */
export const fewMachines = 50

const namesMost = 5

/** `a, b, c, d, e and 95 more`. */
export function someOf(names: readonly string[]): string {
  if (names.length <= namesMost + 1) return names.join(', ')
  return `${names.slice(0, namesMost).join(', ')} and ${names.length - namesMost} more`
}

/**
 * The names of machines by what is said of them, the largest group first. Those of which nothing is said are left out.
 */
export function namesByText<T extends { readonly name: string }>(
  machines: readonly T[],
  textOf: (machine: T) => string | undefined,
): readonly (readonly [text: string, names: readonly string[]])[] {
  return [...Map.groupBy(machines, textOf)]
    .flatMap(([text, some]) => (text === undefined ? [] : [[text, some.map(({ name }) => name)] as const]))
    .sort(([, a], [, b]) => b.length - a.length)
}
