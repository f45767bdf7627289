// Makes sure that a repository still has all that its snapshots need. Restic trusts its index, and would build a new
// snapshot on data that is gone. Its own check costs as much as a round; so it runs once, and after that only if a file
// that it has seen is missing or has another size.
import { copyDamaged } from '../errors.ts'
import type { OpenRepository } from '../repositories.ts'

/** The sizes of the files of a repository that was whole, by their names. */
export type Inventory = ReadonlyMap<string, number>

/** What the repository has now. */
export async function inventoryOf({ files, repository }: OpenRepository): Promise<Inventory> {
  const lists = await Promise.all(
    (['data', 'index', 'keys', 'snapshots'] as const).map((kind) => files.list(repository, kind)),
  )
  return new Map(lists.flat().map(({ name, size }) => [name, size]))
}

/** Whether the repository has the snapshot whose id begins so. */
export const hasSnapshot = (inventory: Inventory, id: string): boolean =>
  inventory.keys().some((name) => name.startsWith(id))

/** Checks what the repository has now against what it had; `snapshots` must be there. Rejects with copyDamaged. */
export async function verify(
  open: OpenRepository,
  now: Inventory,
  before: Inventory | undefined,
  snapshots: readonly string[],
): Promise<void> {
  const lost = snapshots.find((id) => !hasSnapshot(now, id))
  if (lost !== undefined) throw copyDamaged.make({ reason: `the snapshot ${lost} is gone` })
  const isIntact = before?.entries().every(([name, size]) => now.get(name) === size) === true
  if (!isIntact) await open.restic.check()
}

/** The size of the files that are new. */
export function addedBytes(before: Inventory | undefined, now: Inventory = new Map()): number {
  return now.entries().reduce((sum, [name, size]) => sum + (before?.has(name) === true ? 0 : size), 0)
}
