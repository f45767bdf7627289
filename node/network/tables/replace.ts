// Replaces tables of nftables without deleting them. A transaction that deletes a table and creates it again is not
// atomic for packets: one that is between the new hook and the old one at the commit passes neither's rules.
import { commandFailed } from '../errors.ts'
import { listTable, transact } from '../nft.ts'
import { takeDeletion } from './monitor.ts'

/** The part of a script, or of nft's listing, that defines the table. */
const definitionOf = (table: string, text: string): string =>
  text.split(/^(?=table )/m).find((part) => part.startsWith(`table ${table} {`)) ?? ''

/** Each as `chain NAME`, `set NAME` or `map NAME`. */
function objectsIn(definition: string): readonly string[] {
  const inBlocks = definition.match(/(?<=^[ \t]+)(?:chain|set|map) \S+(?= \{)/gm) ?? []
  const added = definition.matchAll(/^add (chain|map) \S+ \S+ (\S+)/gm).map(([, kind, name]) => `${kind} ${name}`)
  return [...inBlocks, ...added]
}

/** The commands that empty a table, and delete what its next definition does not have. */
function emptying(table: string, present: readonly string[], wanted: ReadonlySet<string>): string {
  const command = (verb: string) => (object: string) => `${verb} ${object.replace(' ', ` ${table} `)}`
  const sets = present.filter((object) => !object.startsWith('chain '))
  const unwanted = present.filter((object) => !wanted.has(object))
  return [`flush table ${table}`, ...sets.map(command('flush')), ...unwanted.map(command('delete'))].join('\n')
}

/**
 * Runs a script that deletes tables and defines them again, but refills those that exist. `previous` is the script that
 * is in force, if known, which saves asking the kernel. Throws SHOAL_NETWORK_COMMAND_FAILED.
 */
export async function replaceTables(script: string, previous?: string): Promise<void> {
  let refilling = script
  let expectsMissing = false
  for (const [deletion, table = ''] of script.matchAll(/^delete table (.+)\n/gm)) {
    const wanted = new Set(objectsIn(definitionOf(table, script)))
    if (wanted.size === 0) continue
    if (takeDeletion(table)) {
      // Pods wait after a flush, so the kernel is not asked first. It refuses to create a table that exists.
      refilling = refilling.replace(`add table ${table}\n${deletion}`, `create table ${table}\n`)
      expectsMissing = true
      continue
    }
    const present = objectsIn(definitionOf(table, previous ?? (await listTable(table))))
    if (present.length > 0) refilling = refilling.replace(deletion, `${emptying(table, present, wanted)}\n`)
  }
  try {
    await transact(refilling)
  } catch (error) {
    if (refilling === script || !commandFailed.is(error)) throw error
    if (expectsMissing) return replaceTables(script)
    // The table has just been removed, or another version has given one of its sets another type.
    await transact(script)
  }
}
