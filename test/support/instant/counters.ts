// Reads what writer.ts has written, and tells whether it is of one instant.
import { ok } from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export const counterBytes = 8
export const largeBytes = 4 * 1024 * 1024

export const textOf = (count: number): string => String(count).padStart(counterBytes, '0')

/** The command that starts the writer. */
export const writer = [process.execPath, join(import.meta.dirname, 'writer.ts')] as const

/** The number that the writer had finished at the folder's instant. Throws if its files are of different ones. */
export function agreedCount(folder: string): number {
  const large = readFileSync(join(folder, 'large'))
  const small = ['mapped', 'backdated', 'replaced'].map((name) => Number(readFileSync(join(folder, name), 'latin1')))
  const folders = readdirSync(folder)
    .filter((name) => name.startsWith('folder-'))
    .map((name) => Number(name.slice(-counterBytes)))
    .sort((a, b) => b - a)
  const first = Number(large.toString('latin1', 0, counterBytes))
  const last = Number(large.toString('latin1', largeBytes - counterBytes))
  const inOrder = [first, ...small, ...folders, last]
  const isFalling = inOrder.every((count, at) => count <= (inOrder[at - 1] ?? count))
  ok(isFalling && folders.length > 0 && first - last <= 1, `not of one instant: ${inOrder.join(' ')}`)
  return last
}
