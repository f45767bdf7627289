// What a member of each kind may have agreed. A full peer may write everything: it holds the state and answers for the
// users. A witness keeps nothing but who belongs to the cluster, so whoever has its key must not get further than that.
// The leader puts nothing else into its log for it, and no state would apply it. Another kind of member is another row
// in `rights`.
import {
  assignmentKeyOf,
  assignmentPrefix,
  dataKeysPrefix,
  featureLevelKey,
  levelsPrefix,
  peerNamesPrefix,
  peersPrefix,
  removedPrefix,
  upgradePrefix,
  upgradeReportsPrefix,
} from './rows.ts'
import type { PeerId } from '../base/ids.ts'
import { type Standing, standingOf, storedRole } from '../base/roles.ts'
import { isSamePlace, readTunnelPlace, type TunnelPlace } from '../base/tunnel-place.ts'
import type { Condition, Transaction, Write } from '../message/transaction.ts'

/** A member as the agreed table has it. */
export interface Member extends Standing {
  readonly peer: PeerId
  readonly name: string
  readonly tunnel?: TunnelPlace | undefined
}

/** A JSON object of which nothing is known yet. */
type Fields = { readonly [field: string]: unknown }

/** One kind of write. */
interface Right {
  /** Whether it is for this key. */
  readonly of: (key: string, member: Member) => boolean
  /** What may be put there, nothing when left out. `conditions` are those of the transaction. */
  readonly put?: (value: unknown, member: Member, conditions: readonly Condition[]) => boolean
  readonly delete?: true
  /** Part of what a leader does by itself, which nobody may ask of another. */
  readonly leads?: true
}

interface Rights {
  readonly writes: readonly Right[]
  /** Conditions only on keys that begin so, since the answer tells whether they hold. */
  readonly asks: readonly string[]
}

const under =
  (prefix: string) =>
  (key: string, { peer }: Member): boolean =>
    key === prefix + peer
const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const isSameMember = (value: unknown, member: Member): boolean =>
  isFields(value) &&
  value['peer'] === member.peer &&
  value['name'] === member.name &&
  value['role'] === storedRole(member)

/** What every member that is no full peer says of itself. */
const ownRecords: readonly Right[] = [
  // Its addresses change, and it leaves. Who it is was decided by whoever let it in.
  { of: under(peersPrefix), put: isSameMember, delete: true },
  {
    of: under(removedPrefix),
    put: (value) => isFields(value) && value['lostLog'] === undefined && value['by'] === undefined,
  },
  { of: (key, { name }) => key === peerNamesPrefix + encodeURIComponent(name), delete: true },
  { of: under(dataKeysPrefix), delete: true },
  { of: under(levelsPrefix), put: (value) => typeof value === 'number', delete: true },
  { of: under(upgradeReportsPrefix), put: isFields, delete: true },
]

const rights: { readonly [role in Member['role']]: 'everything' | Rights } = {
  peer: 'everything',
  witness: {
    writes: [
      ...ownRecords,
      {
        of: (key) => key.startsWith(assignmentPrefix),
        put: (value, _member, conditions) => isFields(value) && isNextEpoch(value, conditions),
        leads: true,
      },
    ],
    asks: [peersPrefix, levelsPrefix, upgradePrefix, assignmentPrefix, featureLevelKey],
  },
  // What it writes of Nodes and Pods goes through the API of a full peer.
  guest: { writes: ownRecords, asks: [peersPrefix, levelsPrefix, upgradePrefix, featureLevelKey] },
}

/** Epochs rise by one, or there would soon be none left. */
function isNextEpoch({ work, epoch }: Fields, conditions: readonly Condition[]): boolean {
  return (
    typeof work === 'string' &&
    conditions.some((condition) =>
      condition.kind === 'assignment'
        ? condition.work === work && condition.epoch + 1 === epoch
        : condition.kind === 'absent' && condition.key === assignmentKeyOf(work) && epoch === 1,
    )
  )
}

/**
 * May this member have a transaction agreed? `leads`: also as the leader that it is, or may have been. `read` is only
 * asked if the answer depends on it.
 */
export function mayPropose(member: Member, read: () => Transaction | undefined, leads: boolean): boolean {
  const own = rights[member.role]
  if (own === 'everything') return true
  const { conditions, writes } = read() ?? nothing
  return (
    writes.length > 0 &&
    conditions.every((condition) => mayAsk(own, condition)) &&
    writes.every((write) =>
      own.writes.some((right) => (leads || right.leads !== true) && permits(right, write, member, conditions)),
    )
  )
}

/** Whether a transaction of this member leaves its place in the tunnel as it is; a full peer may change anybody's. */
export function keepsPlace(member: Member, read: () => Transaction | undefined): boolean {
  if (rights[member.role] === 'everything') return true
  return (read() ?? nothing).writes.every((write) => {
    if (write.kind !== 'put' || write.key !== peersPrefix + member.peer) return true
    const record = parsed(write.value)
    return isFields(record) && isSamePlace(readTunnelPlace(record['tunnel']), member.tunnel)
  })
}

/** For bytes that are no transaction. */
const nothing: Transaction = { conditions: [], writes: [] }

function mayAsk({ asks }: Rights, condition: Condition): boolean {
  if (condition.kind === 'assignment' || condition.kind === 'featureLevel') return true
  const key = condition.kind === 'limit' ? condition.prefix : condition.key
  return asks.some((prefix) => key.startsWith(prefix))
}

function permits(right: Right, write: Write, member: Member, conditions: readonly Condition[]): boolean {
  if (!right.of(write.key, member)) return false
  if (write.kind === 'delete') return right.delete === true
  return right.put !== undefined && !write.terminating && right.put(parsed(write.value), member, conditions)
}

const decoder = new TextDecoder()

function parsed(value: Uint8Array): unknown {
  try {
    return JSON.parse(decoder.decode(value))
  } catch {
    // Bytes that are no JSON are nobody's record.
    return undefined
  }
}

/** The member of a record of the agreed table; undefined for one that names nobody. */
export function memberIn(record: Uint8Array): Member | undefined {
  const value = parsed(record)
  if (!isFields(value) || typeof value['peer'] !== 'string' || typeof value['name'] !== 'string') return undefined
  const tunnel = readTunnelPlace(value['tunnel'])
  return {
    peer: value['peer'],
    name: value['name'],
    ...standingOf(value['role']),
    ...(tunnel === undefined ? {} : { tunnel }),
  }
}
