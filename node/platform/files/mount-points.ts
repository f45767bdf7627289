// Reads the kernel's table of mounts, to find what is mounted where.
import { readFile } from 'node:fs/promises'

/** A path of a mount table, in which the kernel writes spaces and the like in octal. */
export const unescaped = (path: string): string =>
  path.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)))

/** The real paths of all mounts that this process sees. */
export async function mountPoints(): Promise<readonly string[]> {
  const table = await readFile('/proc/self/mounts', 'utf8')
  return table.split('\n').map((line) => unescaped(line.split(' ')[1] ?? ''))
}
