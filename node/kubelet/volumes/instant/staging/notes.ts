// What is known of a staging folder from one instant to the next, in a file that is there as long as the folder is to
// be kept. It only saves work: without it every file is compared. Nothing of the folder is forced to the disk, so it
// counts for one boot of the machine.
import { readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { unlessMoved } from './listing.ts'
import type { Staged } from './plan.ts'

const version = 1
const lastField = 'end'

const firstField = (): string => `${version} ${readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim()}`

/** Undefined if there are no notes, or they are cut off, or of another boot or version. */
export function readNotes(file: string): Staged | undefined {
  const fields = unlessMoved(() => readFileSync(file, 'latin1'))?.split('\0') ?? []
  const [first, last, count] = [fields.shift(), fields.pop(), fields.pop()]
  if (first !== firstField() || last !== lastField || count !== String(fields.length / 2)) return undefined
  const staged = new Map<string, string>()
  for (let at = 0; at < fields.length; at += 2) staged.set(fields[at] ?? '', fields[at + 1] ?? '')
  return staged
}

/** To be done before the folder is changed. */
export function voidNotes(file: string): void {
  unlessMoved(() => truncateSync(file))
}

export function writeNotes(file: string, staged: Staged): void {
  const fields = [firstField(), ...[...staged].flat(), String(staged.size), lastField]
  writeFileSync(file, fields.join('\0'), 'latin1')
}
