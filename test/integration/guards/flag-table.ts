// What a file named `*.flags.ts` declares about the flags of some commands. Every such file under test/ is loaded, so
// it can lie in flags/ or beside the other tests of its feature.
import { globSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeBench } from './benches/node.ts'
import type { Guard } from './guard.ts'
import type { ProjectBench } from './table/projects.ts'

/**
 * A row whose `unless` has flags that make the command safer or narrower, as they are typed: `--namespace=shop`. The
 * command runs with each of them and must not have the `effect`. Then it runs without them, and must have it.
 */
export type FlagRow<Bench> = Guard<Bench> & Required<Pick<Guard, 'unless'>>

/** Each such file exports one as `flagTable`. */
export interface FlagTable {
  /** Each row gets a new project, with the real API server and controllers. */
  readonly onProject?: readonly FlagRow<ProjectBench>[]
  /** The rows share one node with its control routes, and run in this order. */
  readonly onNode?: readonly FlagRow<NodeBench>[]
  /** Flags that make nothing safer or narrower, by the reason. A line is like `ls --all --quiet`. */
  readonly ordinary?: { readonly [reason: string]: readonly string[] }
}

/** The tables by the paths of their files. */
export async function loadFlagTables(): Promise<ReadonlyMap<string, FlagTable>> {
  const folder = join(import.meta.dirname, '../..')
  const tables = new Map<string, FlagTable>()
  for (const file of globSync('**/*.flags.ts', { cwd: folder }).toSorted()) {
    const loaded: { readonly flagTable: FlagTable } = await import(join(folder, file))
    tables.set(file, loaded.flagTable)
  }
  return tables
}
