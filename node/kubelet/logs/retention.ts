// Decides which archived logs are removed. Beyond a limit, the largest workload of the largest namespace loses its
// oldest log, so a noisy workload displaces only its own. Pure.
import { required } from '../../../protocol/base/assert.ts'

/** What the decision needs of one archived log. */
export interface RetainedLog {
  readonly archivedMs: number
  readonly namespaceKey: string
  readonly workloadKey: string
  readonly sizeBytes: number
}

/** The limits for all archived logs of a node. */
export interface RetentionLimits {
  readonly ageMs: number
  readonly bytes: number
  readonly files: number
}

interface Group<Member> {
  readonly members: Member[]
  cost: number
}

/** Even the smallest file takes a block of the disk. */
const blockBytes = 4096

const diskBytes = ({ sizeBytes }: RetainedLog): number => Math.ceil(sizeBytes / blockBytes) * blockBytes

const largestIn = <Member extends { readonly cost: number }>({ members }: Group<Member>): Member =>
  members.reduce((largest, other) => (other.cost > largest.cost ? other : largest))

/** The logs that remain when their total cost is brought down to `limit`. */
function fitted<Log extends RetainedLog>(logs: Log[], limit: number, costOf: (log: Log) => number): Log[] {
  const total = (some: readonly Log[]): number => some.reduce((sum, log) => sum + costOf(log), 0)
  if (total(logs) <= limit) return logs

  const split = <Member>(some: Log[], key: keyof RetainedLog, member: (own: Log[]) => Member): Group<Member> => ({
    cost: total(some),
    members: [...Map.groupBy(some, (log) => log[key]).values()].map(member),
  })
  const node = split(logs, 'namespaceKey', (ofNamespace) =>
    split(ofNamespace, 'workloadKey', (members) => ({ members, cost: total(members) })),
  )
  const remaining = new Set(logs)
  while (node.cost > limit) {
    const namespace = largestIn(node)
    const workload = largestIn(namespace)
    const oldest = required(workload.members.shift(), 'a log of the largest workload')
    for (const group of [node, namespace, workload]) group.cost -= costOf(oldest)
    remaining.delete(oldest)
  }
  return [...remaining]
}

/** The logs to remove. `logs` must be sorted oldest first. */
export function planRemovals<Log extends RetainedLog>(
  logs: readonly Log[],
  limits: RetentionLimits,
  nowMs: number,
): readonly Log[] {
  const recent = logs.filter(({ archivedMs }) => nowMs - archivedMs < limits.ageMs)
  const smallEnough = fitted(recent, limits.bytes, diskBytes)
  const fewEnough = fitted(smallEnough, limits.files, () => 1)
  return fewEnough.length === logs.length ? [] : [...new Set(logs).difference(new Set(fewEnough))]
}
