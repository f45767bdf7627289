// Small files in which the kubelet keeps what the next daemon must know. Each is replaced as a whole, so that a crash
// or a loss of power leaves the old text or the new one.
import { mkdir, readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { ifMissing } from '../platform/failures.ts'
import { writeFileAtomic } from '../platform/files/atomic-write.ts'
import { syncFolder } from '../platform/files/sync.ts'

/** The value that was kept last; undefined if there is none. The caller knows what it has put there. */
export async function readKept<T>(path: string): Promise<T | undefined> {
  const text = await readFile(path, 'utf8').catch(ifMissing(undefined))
  return text === undefined ? undefined : JSON.parse(text)
}

/** Resolves when the value is on the disk. Calls for one path must not overlap. */
export async function keep(path: string, value: unknown): Promise<void> {
  const made = await mkdir(dirname(path), { recursive: true })
  await writeFileAtomic(path, JSON.stringify(value), { mode: 0o600, flush: true })
  await syncFolder(dirname(path))
  if (made !== undefined) await syncFolder(dirname(made))
}
