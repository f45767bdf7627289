// Tells when another program has changed the ruleset of nftables, and whether it has touched Shoal's own tables.
// Source: linux/netfilter/nf_tables.h.
import { type NotificationDeps, type Subject, subscribe } from '../kernel/notifications.ts'
import { hasLegacyFilter } from './legacy.ts'
import { ownTransactions } from './own-transactions.ts'

/** NETLINK_NETFILTER. */
export const netfilterProtocol = 12
const nftablesGroup = 7
/** The upper byte of a type names the subsystem. */
const typeBits = 0xff
const tableCreated = 0
const tableDeleted = 2
/** Higher types are about sets and other objects. */
const ruleDeleted = 8
/** Ends the messages of each transaction. */
const newGeneration = 15
const familyOffset = 16
const families: { readonly [number: number]: string } = { 1: 'inet', 2: 'ip', 7: 'bridge', 10: 'ip6' }
/** The first attribute of every other message is the table's name. */
const tableNameOffset = 24
const tableNameMaxBytes = 32

let foreignEditCount = 0
/** Shoal's tables, as nft names them, whose deletion is the latest news of them. */
const deletedTables = new Set<string>()
/** What the transaction that is being reported has touched so far. */
let touched = { ownTables: false, needsCheck: false }

function noteTable(type: number, table: string): void {
  if (type === tableDeleted) deletedTables.add(table)
  if (type === tableCreated) deletedTables.delete(table)
}

function isRelevant(fullType: number, message: Buffer): boolean {
  const type = fullType & typeBits
  if (type !== newGeneration) {
    const [table = ''] = message.toString('latin1', tableNameOffset, tableNameOffset + tableNameMaxBytes).split('\0')
    const isOwn = /^shoal(?:_\w+)?$/.test(table)
    if (isOwn) noteTable(type, `${families[message.readUInt8(familyOffset)]} ${table}`)
    touched.ownTables ||= isOwn
    touched.needsCheck ||= isOwn ? type === tableDeleted : type <= ruleDeleted
    return false
  }
  const { ownTables, needsCheck } = touched
  touched = { ownTables: false, needsCheck: false }
  const isForeignEdit = ownTables && !ownTransactions.takeOne()
  if (isForeignEdit) foreignEditCount++
  return isForeignEdit || needsCheck
}

/** A large transaction of Shoal's overflows the socket too. Loading the tables again for that would never end. */
function missed(): void {
  touched = { ownTables: false, needsCheck: false }
  if (!ownTransactions.takeAll()) foreignEditCount++
}

const subject: Subject = {
  name: 'nftables',
  protocol: netfilterProtocol,
  groups: [nftablesGroup],
  isRelevant,
  missed,
  needsPolling: () => ['ip', 'ip6'].some(hasLegacyFilter),
}

/** Grows when another program may have changed a table of Shoal's. Tables loaded before must be loaded again. */
export const foreignEdits = (): number => foreignEditCount

/** Whether the table was reported as deleted; true once for each report. It may have been created again since. */
export const takeDeletion = (table: string): boolean => deletedTables.delete(table)

/** Calls `check` when another program changes rules, and slowly besides. Returns a function that unsubscribes. */
export const onRulesetChange = (deps: NotificationDeps, check: () => void): (() => void) =>
  subscribe(deps, subject, check)
