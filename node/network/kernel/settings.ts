// The kernel settings that this process has set and depends on. `sysctl --system`, which package upgrades run, resets
// them to what the machine's image says, so they are remembered here and restored.
import { readFileSync, writeFileSync } from 'node:fs'
import { expecting } from '../../platform/failures.ts'

interface Wanted {
  readonly value: string
  readonly replaces: string | undefined
}

/** Values by file. A process has one kernel, so it has one such table. */
const kept = new Map<string, Wanted>()

/** Writes only a value that differs: some writes flush caches, or overwrite the settings of every interface. */
function write(file: string, { value, replaces }: Wanted): boolean {
  const current = readFileSync(file, 'utf8').trim()
  if (current === value || (replaces !== undefined && current !== replaces)) return false
  writeFileSync(file, value)
  return true
}

/**
 * Sets a file below /proc/sys, now and at each `restoreSettings`. With `replaces`, only that value is overwritten.
 * Throws if the kernel refuses.
 */
export function keepSetting(file: string, value: string, replaces?: string): void {
  write(file, { value, replaces })
  kept.set(file, { value, replaces })
}

/** Restores the settings that another program has changed, and returns their files. */
export function restoreSettings(): readonly string[] {
  const restored: string[] = []
  for (const [file, wanted] of kept) {
    try {
      if (write(file, wanted)) restored.push(file)
    } catch (error) {
      // The setting's interface is gone, and may come back.
      expecting(['ENOENT'], undefined)(error)
    }
  }
  return restored
}
