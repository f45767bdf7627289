// Sizes of files as people read them. Pure.

const units = [
  ['TB', 1e12],
  ['GB', 1e9],
  ['MB', 1e6],
] as const

/** `12 kB`, `3.4 MB`, `1.2 GB`. */
export function sizeText(bytes: number): string {
  const [unit, size] = units.find(([, least]) => bytes >= least) ?? []
  return size === undefined ? `${Math.ceil(bytes / 1000)} kB` : `${(bytes / size).toFixed(1)} ${unit}`
}
